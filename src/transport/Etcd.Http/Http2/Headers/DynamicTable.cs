namespace Etcd.Http.Http2.Headers;

/// <summary>The fields that a client has entered into its table, newest first (RFC 7541 §2.3.2).</summary>
internal sealed class DynamicTable
{
    /// <summary>The size that a client may use unless our settings say otherwise, and they do not.</summary>
    public const int MaxBytes = 4096;

    // A ring: the newest entry is at _newest, older ones follow.
    private HeaderField[] _entries = new HeaderField[8];
    private int _newest;
    private int _bytes;
    private int _limit = MaxBytes;

    public int Count { get; private set; }

    /// <summary>Grows with every change, after which an index may mean another field.</summary>
    public int Changes { get; private set; }

    /// <param name="age">0 for the newest, below <see cref="Count"/>.</param>
    public HeaderField Get(int age) => _entries[(_newest + age) % _entries.Length];

    public void Add(HeaderField field)
    {
        Changes++;
        MakeRoom(field.TableBytes);
        // A field larger than the table empties it and is not kept (RFC 7541 §4.4).
        if (field.TableBytes > _limit)
            return;
        if (Count == _entries.Length)
            (_entries, _newest) = ([.. _entries.AsSpan(_newest), .. _entries.AsSpan(0, _newest), .. new HeaderField[Count]], 0);
        _newest = (_newest + _entries.Length - 1) % _entries.Length;
        _entries[_newest] = field;
        _bytes += field.TableBytes;
        Count++;
    }

    /// <returns>False if the size is above our limit.</returns>
    public bool TryResize(int bytes)
    {
        if (bytes > MaxBytes)
            return false;
        Changes++;
        _limit = bytes;
        MakeRoom(0);
        return true;
    }

    private void MakeRoom(int bytes)
    {
        while (Count > 0 && _bytes + bytes > _limit)
        {
            Count--;
            ref HeaderField oldest = ref _entries[(_newest + Count) % _entries.Length];
            _bytes -= oldest.TableBytes;
            oldest = default;
        }
    }
}

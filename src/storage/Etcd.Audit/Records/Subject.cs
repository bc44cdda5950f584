using System.Buffers.Binary;
using System.Text;

namespace Etcd.Audit.Records;

/// <summary>What a request is about: copies of its keys, ranges and details, in bounded memory. Reused; not thread-safe.</summary>
public sealed class Subject
{
    /// <summary>Longer keys and names are cut.</summary>
    public const int MaxKeyBytes = 1024;

    private const int KeptBytes = 16 << 10;

    private byte[] _bytes = new byte[256], _firstUnlisted = [], _lastUnlisted = [];
    private int _length, _maxBytes;

    public SubjectItems Items => new(Encoded);

    /// <summary>Keys and ranges of the request that did not fit.</summary>
    public int Omitted { get; private set; }

    /// <summary>Keys that were deleted, listed or not.</summary>
    public long Deleted { get; private set; }

    internal ReadOnlySpan<byte> Encoded => _bytes.AsSpan(0, _length);

    /// <summary>Makes it empty, for the next request.</summary>
    /// <param name="maxBytes">Of keys. Details are few, and always fit.</param>
    public void Begin(int maxBytes)
    {
        (_length, _maxBytes, Omitted, Deleted) = (0, maxBytes, 0, 0);
        if (_firstUnlisted.Length > 0)
            _firstUnlisted = _lastUnlisted = [];
        if (_bytes.Length > KeptBytes)
            _bytes = new byte[KeptBytes];
    }

    public void Add(KeyUse use, ReadOnlySpan<byte> key, ReadOnlySpan<byte> rangeEnd = default, bool isSkipped = false)
    {
        if (_length < _maxBytes)
            Append(use, default, key, rangeEnd, isSkipped);
        else
            Omitted++;
    }

    public void Add(Detail detail, ReadOnlySpan<byte> text) => Append(KeyUse.None, detail, text, default, isSkipped: false);

    public void Add(Detail detail, string text) => Add(detail, Encoding.UTF8.GetBytes(text));

    /// <summary>Call <see cref="EndDeleted"/> after the last one.</summary>
    public void AddDeleted(ReadOnlySpan<byte> key)
    {
        Deleted++;
        // The other half is for the keys of the request, which are added later.
        if (_length < _maxBytes / 2)
        {
            Append(KeyUse.Deleted, default, key, default, isSkipped: false);
            return;
        }
        if (_firstUnlisted.Length == 0 || key.SequenceCompareTo(_firstUnlisted) < 0)
            _firstUnlisted = key.ToArray();
        if (key.SequenceCompareTo(_lastUnlisted) <= 0)
            return;
        Array.Resize(ref _lastUnlisted, key.Length);
        key.CopyTo(_lastUnlisted);
    }

    public void EndDeleted()
    {
        if (_firstUnlisted.Length > 0)
            Append(KeyUse.DeletedBetween, default, _firstUnlisted, _lastUnlisted, isSkipped: false);
    }

    private void Append(KeyUse use, Detail detail, ReadOnlySpan<byte> key, ReadOnlySpan<byte> end, bool isSkipped)
    {
        bool isCut = key.Length > MaxKeyBytes || end.Length > MaxKeyBytes;
        key = key[..Math.Min(key.Length, MaxKeyBytes)];
        end = end[..Math.Min(end.Length, MaxKeyBytes)];
        int bytes = SubjectItem.HeadBytes + key.Length + end.Length;
        if (_bytes.Length - _length < bytes)
            Array.Resize(ref _bytes, Math.Max(2 * _bytes.Length, _length + bytes));
        Span<byte> item = _bytes.AsSpan(_length, bytes);
        item[0] = (byte)use;
        item[1] = (byte)((isSkipped ? SubjectItem.SkippedFlag : 0) | (isCut ? SubjectItem.CutFlag : 0));
        item[2] = (byte)detail;
        BinaryPrimitives.WriteUInt16LittleEndian(item[3..], (ushort)key.Length);
        BinaryPrimitives.WriteUInt16LittleEndian(item[5..], (ushort)end.Length);
        key.CopyTo(item[SubjectItem.HeadBytes..]);
        end.CopyTo(item[(SubjectItem.HeadBytes + key.Length)..]);
        _length += bytes;
    }
}

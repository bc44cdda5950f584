using System.Buffers;
using System.Text;

namespace Etcd.Http.Http2.Headers;

/// <summary>Writes the header blocks of one connection, in the order in which they are sent.</summary>
/// <remarks>The client's table gets lists that repeat, and names of other fields together with their first value if that is short. Nothing ever
/// leaves the table: there are few such fields, and if it is full, later ones are written out. Huffman code is not used: what is written out is
/// short or rare.</remarks>
internal sealed class HeaderEncoder
{
    private const int StatusIndex = 8;

    /// <summary>Longest value that enters the table with a name: only the name will be used again.</summary>
    private const int MostCharsWithName = 32;

    // In the order in which they entered the client's table.
    private readonly List<HeaderField> _sent = [];
    private readonly List<(HeaderList List, byte[] Block)> _known = [];
    private readonly ArrayBufferWriter<byte> _block = new(64);
    private int _tableBytes;
    private int _tableLimit = DynamicTable.MaxBytes;
    private bool _mustEmptyTable;

    /// <summary>The client limits the size of its table.</summary>
    public void LimitTable(int bytes)
    {
        if (bytes >= _tableLimit)
            return;
        // So rare that the table is simply not used from here on.
        _tableLimit = 0;
        _mustEmptyTable = true;
        _sent.Clear();
        _known.Clear();
    }

    /// <returns>The block, until the next call.</returns>
    public ReadOnlySpan<byte> Encode(HeaderList list)
    {
        if (list.Repeats && Recall(list) is { } known)
            return known;
        _block.ResetWrittenCount();
        if (_mustEmptyTable)
            WriteNumber(0, 5, 0x20);
        _mustEmptyTable = false;
        if (list.Common is { } common)
            WriteRepeating(common);
        if (list.Repeats)
            WriteRepeating(list);
        else
            WriteAll(list);
        return _block.WrittenSpan;
    }

    private byte[]? Recall(HeaderList list)
    {
        foreach ((HeaderList known, byte[] bytes) in _known)
        {
            if (ReferenceEquals(known, list))
                return bytes;
        }
        return null;
    }

    private void WriteRepeating(HeaderList list)
    {
        if (Recall(list) is { } known)
        {
            _block.Write(known);
            return;
        }
        int start = _block.WrittenCount, sentBefore = _sent.Count;
        WriteAll(list);
        if (_sent.Count == sentBefore && _tableLimit > 0)
            _known.Add((list, _block.WrittenSpan[start..].ToArray()));
    }

    private void WriteAll(HeaderList list)
    {
        if (list.Status != 0)
            WriteStatus(list.Status);
        foreach (HeaderField field in list.Fields)
            Write(field, list.Repeats);
    }

    private void WriteStatus(int status)
    {
        string text = status.ToString();
        for (int index = StatusIndex; index < StatusIndex + 7; index++)
        {
            if (StaticTable.Get(index).Value == text)
            {
                WriteNumber(index, 7, 0x80);
                return;
            }
        }
        WriteNumber(StatusIndex, 4, 0);
        WriteText(text);
    }

    private void Write(HeaderField field, bool repeats)
    {
        int position = repeats ? _sent.IndexOf(field) : -1;
        if (position >= 0)
        {
            WriteNumber(IndexOf(position), 7, 0x80);
            return;
        }
        int name = FindName(field.Name);
        bool isWorthAPlace = repeats || (name == 0 && field.Value.Length <= MostCharsWithName);
        bool entersTable = isWorthAPlace && _tableBytes + field.TableBytes <= _tableLimit;
        WriteNumber(name, entersTable ? 6 : 4, entersTable ? 0x40 : 0);
        if (name == 0)
            WriteText(field.Name);
        WriteText(field.Value);
        if (!entersTable)
            return;
        _sent.Add(field);
        _tableBytes += field.TableBytes;
        _known.Clear(); // Their indexes have changed.
    }

    private int FindName(string name)
    {
        int index = StaticTable.Find(name);
        for (int position = 0; index == 0 && position < _sent.Count; position++)
        {
            if (_sent[position].Name == name)
                index = IndexOf(position);
        }
        return index;
    }

    /// <summary>The index of a field in the client's table, which counts from the newest.</summary>
    private int IndexOf(int position) => StaticTable.Count + _sent.Count - position;

    private void WriteNumber(int number, int prefixBits, int kind)
    {
        int most = (1 << prefixBits) - 1;
        Span<byte> bytes = _block.GetSpan(6);
        int length = 1;
        bytes[0] = (byte)(kind | Math.Min(number, most));
        if (number >= most)
        {
            for (number -= most; number >= 0x80; number >>= 7)
                bytes[length++] = (byte)(number | 0x80);
            bytes[length++] = (byte)number;
        }
        _block.Advance(length);
    }

    private void WriteText(string text)
    {
        WriteNumber(text.Length, 7, 0);
        Encoding.Latin1.GetBytes(text, _block);
    }
}

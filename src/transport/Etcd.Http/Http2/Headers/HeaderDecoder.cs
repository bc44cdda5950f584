using System.Buffers.Binary;
using System.Text;

namespace Etcd.Http.Http2.Headers;

/// <summary>Reads the header blocks of one connection, in order: each may change the meaning of later ones (RFC 7541).</summary>
/// <remarks><code>
/// 1xxxxxxx  field at index (§6.1)                 01xxxxxx  field that enters the table (§6.2.1)
/// 001xxxxx  new size of the table (§6.3)          0000xxxx, 0001xxxx  field that does not (§6.2.2, §6.2.3)
/// </code>
/// Clients that make one kind of call send the same few bytes again and again; such blocks are recognised and not read twice.</remarks>
internal sealed class HeaderDecoder(int maxListBytes)
{
    private const int KnownBlocks = 8, LongestKnownBlock = 256;

    private readonly DynamicTable _table = new();
    private readonly Known[] _known = new Known[KnownBlocks];
    private readonly List<HeaderField> _fields = [];
    private byte[] _text = new byte[256];
    private int _listBytes;

    /// <summary>Reads the block of a request.</summary>
    /// <returns>Null if the headers are not those of a request, or are too many.</returns>
    /// <exception cref="ConnectionError">The block cannot be read, so no later one can.</exception>
    public RequestHead? ReadRequest(ReadOnlySpan<byte> block)
    {
        int mark = block.Length >= sizeof(int) ? BinaryPrimitives.ReadInt32LittleEndian(block[^sizeof(int)..]) ^ block.Length : 0;
        ref Known known = ref _known[(mark ^ (mark >> 8)) & (KnownBlocks - 1)];
        if (known.Changes == _table.Changes && block.SequenceEqual(known.Block))
            return known.Head;
        int changesBefore = _table.Changes;
        Read(block);
        RequestHead? head = _listBytes <= maxListBytes ? RequestHead.Create(_fields) : null;
        // Kept when it arrives for the second time: most blocks that differ from earlier ones, for example by a time limit, never come again.
        if (_table.Changes == changesBefore && head is not null && block.Length <= LongestKnownBlock)
            known = known.Mark == mark ? new Known(mark, _table.Changes, block.ToArray(), head) : new Known(mark, -1, null, null);
        return head;
    }

    /// <summary>Reads a block of trailers, whose values nobody here needs.</summary>
    /// <returns>False if the fields must not be in trailers.</returns>
    /// <exception cref="ConnectionError">As for <see cref="ReadRequest"/>.</exception>
    public bool SkipTrailers(ReadOnlySpan<byte> block)
    {
        Read(block);
        return _listBytes <= maxListBytes && _fields.TrueForAll(RequestHead.IsAllowed);
    }

    /// <summary>Fills <see cref="_fields"/>; beyond the limit only <see cref="_listBytes"/> still counts.</summary>
    private void Read(ReadOnlySpan<byte> block)
    {
        _fields.Clear();
        _listBytes = 0;
        bool isFirst = true;
        while (!block.IsEmpty)
        {
            byte kind = block[0];
            if ((kind & 0x80) != 0)
            {
                Take(FieldAt(ReadNumber(ref block, 7)));
                isFirst = false;
                continue;
            }
            if ((kind & 0xe0) == 0x20)
            {
                // RFC 7541 §4.2: only at the beginning of a block; §6.3: not above our limit.
                if (!isFirst || !_table.TryResize(ReadNumber(ref block, 5)))
                    throw Broken("a new table size is too large or comes too late");
                continue;
            }
            bool entersTable = (kind & 0x40) != 0;
            int index = ReadNumber(ref block, entersTable ? 6 : 4);
            var field = new HeaderField(index > 0 ? FieldAt(index).Name : ReadText(ref block), ReadText(ref block));
            if (entersTable)
                _table.Add(field);
            Take(field);
            isFirst = false;
        }
    }

    private void Take(HeaderField field)
    {
        // A table entry of 4 KB costs its sender one byte: the limit counts the decoded fields, and nothing is kept beyond it.
        _listBytes = (int)Math.Min((long)_listBytes + field.TableBytes, int.MaxValue);
        if (_listBytes <= maxListBytes)
            _fields.Add(field);
    }

    /// <summary>RFC 7541 §2.3.3.</summary>
    private HeaderField FieldAt(int index) => index switch
    {
        0 => throw Broken("index 0 is not allowed"), // RFC 7541 §6.1.
        <= StaticTable.Count => StaticTable.Get(index),
        _ when index - StaticTable.Count <= _table.Count => _table.Get(index - StaticTable.Count - 1),
        _ => throw Broken($"index {index} is beyond the table"),
    };

    /// <summary>An integer of RFC 7541 §5.1: in the low bits of the first byte or, if those are all set, also in the bytes after it, seven bits each.</summary>
    private static int ReadNumber(ref ReadOnlySpan<byte> block, int prefixBits)
    {
        int most = (1 << prefixBits) - 1;
        long number = block[0] & most;
        block = block[1..];
        if (number < most)
            return (int)number;
        for (int shift = 0; shift <= 28; shift += 7)
        {
            if (block.IsEmpty)
                break;
            byte next = block[0];
            block = block[1..];
            number += (long)(next & 0x7f) << shift;
            if ((next & 0x80) == 0 && number <= int.MaxValue)
                return (int)number;
        }
        throw Broken("a number is too large or does not end");
    }

    /// <summary>A string of RFC 7541 §5.2.</summary>
    private string ReadText(ref ReadOnlySpan<byte> block)
    {
        if (block.IsEmpty)
            throw Broken("a string is missing");
        bool isHuffman = (block[0] & 0x80) != 0;
        int length = ReadNumber(ref block, 7);
        if (length > block.Length)
            throw Broken("a string is longer than its block");
        ReadOnlySpan<byte> text = block[..length];
        block = block[length..];
        if (!isHuffman)
            return Encoding.Latin1.GetString(text);
        if (_text.Length < Huffman.MaxDecodedBytes(length))
            _text = new byte[Huffman.MaxDecodedBytes(length)];
        length = Huffman.Decode(text, _text);
        return length < 0 ? throw Broken("a string is not valid Huffman code") : Encoding.Latin1.GetString(_text, 0, length);
    }

    private static ConnectionError Broken(string problem) => new(ErrorCode.CompressionError, "header block: " + problem);

    /// <param name="Mark">A cheap hash of the block.</param>
    private readonly record struct Known(int Mark, int Changes, byte[]? Block, RequestHead? Head);
}

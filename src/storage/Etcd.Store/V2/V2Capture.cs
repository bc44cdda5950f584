using System.Buffers;
using Etcd.Foundation.GoText;

namespace Etcd.Store.V2;

/// <summary>The saved document of a v2 store at one moment. It refers to large values instead of copying them, so it takes little
/// memory and can be written out on another thread while the store changes.</summary>
public sealed class V2Capture : IBufferWriter<byte>
{
    private const int ChunkBytes = 32 << 10;

    // In order: finished JSON, each followed by a large value unless a chunk ends there.
    private readonly List<(ReadOnlyMemory<byte> Json, ReadOnlyMemory<byte> Value)> _parts = [];
    private byte[] _chunk = [];
    private int _start, _used;

    internal V2Capture(V2StoreState state)
    {
        V2Document.Write(this, state);
        EndPart(value: default);
    }

    /// <summary>Bytes of the document.</summary>
    public long Length { get; private set; }

    /// <summary>The document, piece by piece. A piece is valid until the next one is taken.</summary>
    public IEnumerable<ReadOnlyMemory<byte>> Pieces()
    {
        const int PieceBytes = 256 << 10;
        var piece = new ArrayBufferWriter<byte>();
        foreach ((ReadOnlyMemory<byte> json, ReadOnlyMemory<byte> value) in _parts)
        {
            piece.Write(json.Span);
            if (!value.IsEmpty)
                GoJson.WriteUtf8(piece, value.Span);
            if (piece.WrittenCount < PieceBytes)
                continue;
            yield return piece.WrittenMemory;
            piece.ResetWrittenCount();
        }
        yield return piece.WrittenMemory;
    }

    /// <summary>The whole document in one array.</summary>
    public byte[] ToArray()
    {
        byte[] document = GC.AllocateUninitializedArray<byte>(checked((int)Length));
        Memory<byte> rest = document;
        foreach (ReadOnlyMemory<byte> piece in Pieces())
        {
            piece.CopyTo(rest);
            rest = rest[piece.Length..];
        }
        return document;
    }

    /// <summary>Writes a value as a JSON string; a capture keeps a reference to a large one.</summary>
    internal static void WriteValue(IBufferWriter<byte> output, V2Text value)
    {
        if (value.IsLarge && output is V2Capture capture)
        {
            capture.EndPart(value.Utf8);
            capture.Length += value.JsonBytes + "\"\"".Length;
        }
        else
        {
            GoJson.WriteUtf8(output, value.Utf8.Span);
        }
    }

    void IBufferWriter<byte>.Advance(int count) => _used += count;

    Memory<byte> IBufferWriter<byte>.GetMemory(int sizeHint) => Reserve(sizeHint);

    Span<byte> IBufferWriter<byte>.GetSpan(int sizeHint) => Reserve(sizeHint).Span;

    private Memory<byte> Reserve(int bytes)
    {
        if (_chunk.Length - _used < Math.Max(bytes, 1))
        {
            EndPart(value: default);
            (_chunk, _start, _used) = (new byte[Math.Max(bytes, ChunkBytes)], 0, 0);
        }
        return _chunk.AsMemory(_used);
    }

    private void EndPart(ReadOnlyMemory<byte> value)
    {
        _parts.Add((_chunk.AsMemory(_start.._used), value));
        Length += _used - _start;
        _start = _used;
    }
}

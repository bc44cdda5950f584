using System.Buffers;

namespace Etcd.Store.Mvcc;

/// <summary>Writes many small things into whatever blocks an <see cref="IBufferWriter{T}"/> has: asks for each block once and fills it to
/// its end. What was written belongs to the output after <see cref="Flush"/>.</summary>
internal ref struct BlockWriter(IBufferWriter<byte> output)
{
    private Span<byte> _block;
    private int _used;

    public long BytesWritten { get; private set; }

    /// <summary>What is left of the present block. Bytes that are made at its beginning are not copied by <see cref="Write"/>.</summary>
    public readonly Span<byte> Room => _block[_used..];

    /// <summary>Bytes in one piece; the caller fills all of them before the next call.</summary>
    public Span<byte> Take(int bytes)
    {
        if (_block.Length - _used < bytes)
        {
            Flush();
            _block = output.GetSpan(bytes);
        }
        _used += bytes;
        BytesWritten += bytes;
        return _block.Slice(_used - bytes, bytes);
    }

    public void Write(ReadOnlySpan<byte> bytes)
    {
        BytesWritten += bytes.Length;
        while (bytes.Length > _block.Length - _used)
        {
            int fits = _block.Length - _used;
            bytes[..fits].CopyTo(_block[_used..]);
            bytes = bytes[fits..];
            _used += fits;
            Flush();
            _block = output.GetSpan();
        }
        bytes.CopyTo(_block[_used..]);
        _used += bytes.Length;
    }

    public void Flush()
    {
        if (_used > 0)
            output.Advance(_used);
        _block = default;
        _used = 0;
    }
}

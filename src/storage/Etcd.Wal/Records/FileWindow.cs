using Etcd.Foundation.FailPoints;
using Etcd.Foundation.Files;

namespace Etcd.Wal.Records;

/// <summary>Reads a segment through one buffer.</summary>
internal sealed class FileWindow(IFile file)
{
    private static int WindowBytes => Limit.Of(256 * 1024, least: 256);

    private byte[] _bytes = [];
    private long _start;
    private int _count;

    /// <summary>Size of the file when reading began.</summary>
    public long Length { get; } = file.Length;

    /// <summary>The bytes at <paramref name="offset"/>, valid until the next call.</summary>
    /// <param name="offset">In the file.</param>
    /// <param name="count">The caller makes sure that they are inside <see cref="Length"/>.</param>
    public ReadOnlyMemory<byte> Slice(long offset, int count)
    {
        if (offset < _start || offset + count > _start + _count)
            Load(offset, count);
        return _bytes.AsMemory((int)(offset - _start), count);
    }

    private void Load(long offset, int count)
    {
        int size = (int)Math.Min(Math.Max(WindowBytes, count), Length - offset);
        if (_bytes.Length < size)
            _bytes = GC.AllocateUninitializedArray<byte>(size);
        _start = offset;
        _count = file.Read(offset, _bytes.AsSpan(0, size));
        if (_count < count)
            throw new EndOfStreamException($"{file.Path} shrank while it was read: {_count} of {count} bytes at offset {offset}");
    }
}

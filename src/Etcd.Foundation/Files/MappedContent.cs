using System.Buffers;

namespace Etcd.Foundation.Files;

/// <summary>The content of one file at a time, in the kernel's cache instead of the heap. Not thread-safe.</summary>
public sealed unsafe class MappedContent : MemoryManager<byte>
{
    /// <summary>Smaller files are as well read into an array.</summary>
    public const int WorthwhileBytes = 1 << 20;

    private IFileMapping? _mapping;
    private int _length;

    /// <summary>The first bytes of a file, valid until the next call or until this is disposed.</summary>
    /// <param name="file">May be closed afterwards.</param>
    /// <param name="length">At most the length of the file.</param>
    public ReadOnlyMemory<byte> Map(IFile file, int length)
    {
        Dispose(disposing: true);
        _mapping = file.Map(length);
        _length = length;
        _mapping.Prefetch(0, length);
        return Memory;
    }

    // Bounds: the map and the file are at least _length bytes long.
    public override Span<byte> GetSpan() => _mapping is null ? [] : new Span<byte>(_mapping.Pointer, _length);

    public override MemoryHandle Pin(int elementIndex = 0) =>
        _mapping is null ? default : new MemoryHandle(_mapping.Pointer + elementIndex);

    public override void Unpin()
    {
    }

    protected override void Dispose(bool disposing)
    {
        _mapping?.Dispose();
        _mapping = null;
    }
}

using System.Buffers;
using System.Runtime.InteropServices;

namespace Etcd.Foundation.Files;

/// <summary>The content of one file at a time, in the kernel's cache instead of the heap. Not thread-safe.</summary>
public sealed unsafe class MappedContent : MemoryManager<byte>
{
    /// <summary>Smaller files are as well read into an array.</summary>
    public const int WorthwhileBytes = 1 << 20;

    private IFileMapping? _mapping;
    private byte* _made;
    private int _length;

    public delegate void Filler(Span<byte> bytes);

    private byte* Start => _mapping is null ? _made : _mapping.Pointer;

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

    /// <summary>Replaces the content by bytes that are made from it, outside the heap, too.</summary>
    public ReadOnlyMemory<byte> Replace(int length, Filler fill)
    {
        byte* made = (byte*)NativeMemory.Alloc((nuint)length);
        try
        {
            fill(new Span<byte>(made, length)); // As many bytes as were allocated.
        }
        catch
        {
            NativeMemory.Free(made);
            throw;
        }
        Dispose(disposing: true);
        _made = made;
        _length = length;
        return Memory;
    }

    // Bounds: the map and the file, or the allocation, are at least _length bytes long.
    public override Span<byte> GetSpan() => Start is null ? [] : new Span<byte>(Start, _length);

    public override MemoryHandle Pin(int elementIndex = 0) => Start is null ? default : new MemoryHandle(Start + elementIndex);

    public override void Unpin()
    {
    }

    protected override void Dispose(bool disposing)
    {
        _mapping?.Dispose();
        _mapping = null;
        NativeMemory.Free(_made);
        _made = null;
    }
}

using System.IO.MemoryMappedFiles;
using Etcd.Foundation.Files;
using Microsoft.Win32.SafeHandles;

namespace Etcd.Foundation.Platform;

/// <summary>A memory map on Windows, which ends where the file ended when it was mapped. It may outlive the handle.</summary>
internal sealed unsafe class WindowsMapping : IFileMapping
{
    private readonly MemoryMappedViewAccessor? _view;

    public WindowsMapping(SafeFileHandle file, long length)
    {
        Length = Math.Min(length, RandomAccess.GetLength(file));
        if (Length == 0)
            return;
        using var section = MemoryMappedFile.CreateFromFile(
            file, mapName: null, capacity: 0, MemoryMappedFileAccess.Read, HandleInheritability.None, leaveOpen: true);
        _view = section.CreateViewAccessor(0, Length, MemoryMappedFileAccess.Read);
        byte* pointer = null;
        // This also keeps the finalizer from unmapping what a span still reads.
        _view.SafeMemoryMappedViewHandle.AcquirePointer(ref pointer);
        Pointer = pointer;
    }

    public byte* Pointer { get; private set; }

    public long Length { get; }

    public void Dispose()
    {
        if (Pointer is null)
            return;
        Pointer = null;
        _view!.SafeMemoryMappedViewHandle.ReleasePointer();
        _view.Dispose();
    }
}

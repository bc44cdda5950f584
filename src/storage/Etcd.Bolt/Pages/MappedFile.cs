using Etcd.Foundation.Files;

namespace Etcd.Bolt.Pages;

/// <summary>A memory map shared by the views that read through it; gone when the last of them is.</summary>
/// <remarks>A file that outgrows its map is mapped a second time. Open readers keep the first map and their spans.</remarks>
internal sealed unsafe class MappedFile(IFileMapping mapping)
{
    private int _owners = 1;

    public byte* Pointer => mapping.Pointer;

    public long Length => mapping.Length;

    /// <inheritdoc cref="IFileMapping.CacheBytes"/>
    public long CacheBytes => mapping.CacheBytes;

    /// <summary>Brings a part of the file into memory in large reads.</summary>
    public void Prefetch(long offset, long length) => mapping.Prefetch(offset, length);

    /// <summary>As <see cref="Prefetch"/>, for a pass over a file of some length. One that exceeds the cache is not kept there.</summary>
    public void PrefetchForPass(long offset, long length, long fileBytes)
    {
        if (fileBytes > CacheBytes)
            mapping.PrefetchOnce(offset, Math.Min(length, fileBytes - offset));
        else
            mapping.Prefetch(offset, length);
    }

    public void ReleasePages(long length) => mapping.ReleasePages(length);

    public MappedFile Share()
    {
        Interlocked.Increment(ref _owners);
        return this;
    }

    public void Release()
    {
        if (Interlocked.Decrement(ref _owners) == 0)
            mapping.Dispose();
    }
}

using System.Runtime.CompilerServices;
using Etcd.Bolt.Pages;
using Etcd.Foundation;

namespace Etcd.Bolt;

/// <summary>The state of one commit, unchanged for as long as this is open.</summary>
/// <remarks>Thread-safe except for <see cref="Dispose"/>, which must come last. Spans handed out point into the memory map and
/// are valid until then. An open transaction keeps the pages it sees from being reused.</remarks>
public sealed class BoltReadTransaction : IDisposable
{
    private const int MetaPages = 2;
    private DatabaseView? _view;

    internal BoltReadTransaction(DatabaseView view) => _view = view;

    /// <summary>Id of the commit that is seen.</summary>
    public ulong TransactionId => View.Meta.TransactionId;

    /// <summary>Length of a copy of this state, in bytes.</summary>
    public long SizeBytes => View.Meta.SizeBytes;

    /// <summary>The file is larger than the kernel's cache, so asking for pages ahead of their use pays.</summary>
    public bool ExceedsCache => View.ExceedsCache;

    /// <summary>Whether any transaction has found damage since the file was opened; false for a file without checksums.</summary>
    public bool HasFoundDamage => View.HasFoundDamage;

    internal DatabaseView View
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => _view ?? throw new BoltException(BoltError.TransactionClosed);
    }

    private BoltBucket Root => new(this, View.RootBucket);

    /// <summary>A top-level bucket.</summary>
    /// <exception cref="BoltException">There is none of that name.</exception>
    public BoltBucket Bucket(ReadOnlySpan<byte> name) => Root.Bucket(name);

    public bool TryGetBucket(ReadOnlySpan<byte> name, out BoltBucket bucket) => Root.TryGetBucket(name, out bucket);

    /// <summary>A cursor over the names of the top-level buckets.</summary>
    public BoltCursor Cursor() => Root.Cursor();

    /// <summary>The value at a place that <see cref="BoltCursor.Place"/> gave in this transaction.</summary>
    public ReadOnlySpan<byte> ValueAt(BoltPlace place) => View.Bytes(place.Offset, place.Bytes);

    /// <summary>Asks the disk for a value that will be read soon. A hint.</summary>
    public void Prefetch(BoltPlace place) => View.Mapping.Prefetch(place.Offset, place.Bytes);

    /// <summary>Asks the processor for the beginning of a value that will be read next. A hint.</summary>
    public void PrefetchInMemory(BoltPlace place) => View.PrefetchInMemory(place.Offset, place.Bytes);

    /// <summary>Compares a part of a value from <see cref="BoltBucket.TryGetUnverified"/> with its checksums.</summary>
    /// <exception cref="CorruptException">It does not match.</exception>
    public unsafe void Verify(ReadOnlySpan<byte> part)
    {
        fixed (byte* start = part)
            View.Verify(start, part.Length);
    }

    /// <summary>Reads part of the database copy that is a snapshot of this state, as if it were a file of
    /// <see cref="SizeBytes"/> bytes. The caller reads ahead itself.</summary>
    /// <returns>Bytes read; less than the buffer only at the end.</returns>
    internal int ReadPrefetched(long offset, Span<byte> buffer)
    {
        DatabaseView view = View;
        int total = (int)Math.Clamp(view.Meta.SizeBytes - offset, 0, buffer.Length);
        int metaBytes = MetaPages * view.Meta.PageSizeBytes;
        int done = 0;
        if (offset < metaBytes && total > 0)
        {
            ReadOnlySpan<byte> metas = CopiedMetaPages(view)[(int)offset..];
            done = Math.Min(metas.Length, total);
            metas[..done].CopyTo(buffer);
        }
        view.Bytes(offset + done, total - done).CopyTo(buffer[done..]);
        return total;
    }

    /// <summary>After a walk over the whole file: its pages stay in the kernel's cache, but stop counting as memory of this process until they
    /// are read again. Spans stay valid.</summary>
    public void ReleasePages() => View.Mapping.ReleasePages(SizeBytes);

    public void Dispose() => Interlocked.Exchange(ref _view, null)?.Leave();

    /// <summary>Both meta pages, made from the state that is seen: the ones in the file may be newer.</summary>
    private static ReadOnlySpan<byte> CopiedMetaPages(DatabaseView view)
    {
        int pageSize = view.Meta.PageSizeBytes;
        byte[] pages = new byte[MetaPages * pageSize];
        // Compat: page 0 gets the id whatever its parity, and page 1 the one before, over the same tree (bbolt, Tx.WriteTo).
        Format.Meta meta = view.Meta with { Tag = 0 }; // The checksums are not copied.
        meta.Write(pages.AsSpan(0, pageSize), slot: 0);
        (meta with { TransactionId = meta.TransactionId - 1 }).Write(pages.AsSpan(pageSize), slot: 1);
        return pages;
    }
}

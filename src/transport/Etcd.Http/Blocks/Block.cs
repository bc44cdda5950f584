using System.Buffers;
using System.Collections.Concurrent;
using Etcd.Foundation;
using Etcd.Http.Http2.Frames;

namespace Etcd.Http.Blocks;

/// <summary>Some bytes that a client sent or will get, perhaps in a chain. Has room for one HTTP/2 frame of the largest size, header included.</summary>
/// <remarks>All connections share one pool, and an idle connection or stream holds nothing of it. Thread-safe are <see cref="Rent"/> and
/// <see cref="Release"/>; a block in use belongs to one owner.</remarks>
internal sealed class Block : IMemoryOwner<byte>
{
    public const int Capacity = FrameHeader.Size + FrameHeader.MaxPayloadBytes;

    /// <summary>Blocks kept: 24 MB, or what the memory accountant's spare parts can bear.</summary>
    private static readonly long s_maxKept = Math.Min(1536, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 48 / Capacity);

    private static readonly ConcurrentQueue<Block> s_kept = new();

    private readonly bool _isPooled;
    // Volatile: the owner of a block outside the pool looks at it while another thread may be releasing the block.
    private volatile bool _isInUse = true;

    private Block(int bytes, bool isPooled)
    {
        // Not pinned: after a peak, those that are kept would leave holes that no collection can close.
        Bytes = GC.AllocateUninitializedArray<byte>(bytes);
        _isPooled = isPooled;
    }

    public byte[] Bytes { get; }

    /// <summary>All <see cref="Bytes"/>.</summary>
    public Memory<byte> Memory => Bytes;

    /// <summary>Where the content begins.</summary>
    public int Start { get; set; }

    /// <summary>Where the content ends, and free space begins.</summary>
    public int End { get; set; }

    public Block? Next { get; set; }

    /// <summary>The connection for which it counts until its release.</summary>
    public ConnectionMemory? Holder { get; set; }

    /// <summary>False from its release until its next use.</summary>
    public bool IsInUse => _isInUse;

    public int Length => End - Start;

    public int FreeBytes => Bytes.Length - End;

    public Memory<byte> Content => Memory.Slice(Start, Length);

    /// <summary>A block of the pool.</summary>
    public static Block Rent() => s_kept.TryDequeue(out Block? block) ? block.Reuse() : new Block(Capacity, isPooled: true);

    /// <summary>A block outside the pool, for its one owner or for one use.</summary>
    public static Block Create(int bytes) => new(bytes, isPooled: false);

    public static void DropHalfOfPool()
    {
        for (int left = s_kept.Count / 2; left > 0; left--)
            s_kept.TryDequeue(out _);
    }

    /// <summary>Takes a released block into use again, empty.</summary>
    public Block Reuse()
    {
        Invariant.Holds(!_isInUse && Holder is null, "a block has one owner");
        _isInUse = true;
        return this;
    }

    /// <summary>Gives the block back. A second call does nothing: it would give one block to two owners.</summary>
    public void Release()
    {
        if (!_isInUse)
            return;
        Holder?.Add(-Bytes.Length);
        (Start, End, Next, Holder) = (0, 0, null, null);
        _isInUse = false; // Last, because from here on the block may have another owner.
        if (_isPooled && s_kept.Count < s_maxKept)
            s_kept.Enqueue(this);
    }

    void IDisposable.Dispose() => Release();
}

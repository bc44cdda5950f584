using Etcd.Foundation.Logging;
using Etcd.Foundation.Sharing;

namespace Etcd.Foundation.Memory;

/// <summary>Divides a member's heap among the uses of memory, in bytes (docs/internals/memory.md). Thread-safe.</summary>
/// <remarks>It has no clock: its owner calls <see cref="Tick"/> every second.</remarks>
public sealed class MemoryAccountant
{
    /// <summary>What helps when a limit is reached.</summary>
    public const string Fix = "give the member more memory: raise the container's limit or --memory-limit";

    /// <summary>A heap that no machine has.</summary>
    public const long Unlimited = 1L << 50;

    // The heap is cut into parts. Those that are not given out are for the runtime and for garbage.
    private const int Parts = 24, GivenParts = 21;

    /// <summary>Of <see cref="MemoryUse.Work"/>, what several large requests may take together. One alone may take the rest.</summary>
    private const int SharedWorkParts = 4;

    /// <summary>With a window of its size each, so many clients can wait to send a large request.</summary>
    private const int WaitingClients = 250;

    private readonly Account[] _accounts =
    [
        new(floorParts: 1, ceilingParts: 12), // State
        new(floorParts: 4, ceilingParts: 4), // Log
        new(floorParts: 1, ceilingParts: 8), // Sessions
        new(floorParts: 2, ceilingParts: 11), // Work
        new(floorParts: 2, ceilingParts: 6), // Backlog
    ];

    private long _partBytes;

    /// <param name="log">Is told of evictions.</param>
    public MemoryAccountant(long heapBytes = Unlimited, Logger? log = null)
    {
        int spareParts = GivenParts - _accounts.Sum(static account => account.FloorParts);
        Invariant.Holds(
            GivenParts < Parts && _accounts.All(account => account.CeilingParts - account.FloorParts <= spareParts) && spareParts >= 0,
            "each use's ceiling and the floors of the others fit the heap");
        _partBytes = heapBytes / Parts;
        RequestWindowBytes = (int)Math.Clamp(FloorOf(MemoryUse.Backlog) / WaitingClients, 64 << 10, 1 << 20);
        SmallQueue = new WorkQueue(this, () => SmallWorkBytes, isSmallestFirst: true);
        LargeQueue = new WorkQueue(this, () => Math.Min(MostWorkBytes, SharedWorkBytes), isSmallestFirst: false);
        Evictor = new Evictor(this, log ?? Logger.None);
    }

    /// <summary>May change while the member runs.</summary>
    public long HeapBytes
    {
        get => _partBytes * Parts;
        set => _partBytes = value / Parts;
    }

    /// <summary>What <see cref="MemoryUse.Log"/> needs for large entries, whatever its floor. Large requests get so much less as it
    /// exceeds that floor, because each of them becomes such an entry.</summary>
    public long LeastLogBytes { get; set; }

    /// <summary>Bytes of a request that its client may send before anybody reads them.</summary>
    public int RequestWindowBytes { get; }

    /// <summary>The most that one request can reserve at this moment.</summary>
    public long MostWorkBytes => LimitOf(MemoryUse.Work) - SmallWorkBytes;

    /// <summary>Whether responses may be sent in large parts. Small ones need no memory besides that of their calls.</summary>
    public bool HasBacklogRoom => Fits(MemoryUse.Backlog, BytesOf(MemoryUse.Backlog), eighths: 4);

    public WorkQueue SmallQueue { get; }

    public WorkQueue LargeQueue { get; }

    internal Evictor Evictor { get; }

    private long SharedWorkBytes =>
        Math.Max((SharedWorkParts * _partBytes) - Math.Max(LeastLogBytes - FloorOf(MemoryUse.Log), 0), _partBytes);

    private long SmallWorkBytes => _partBytes / 2;

    public long BytesOf(MemoryUse use) => _accounts[(int)use].Bytes;

    /// <summary>What the use may hold whatever the others take.</summary>
    public long FloorOf(MemoryUse use) => _accounts[(int)use].FloorParts * _partBytes;

    /// <summary>What the use may hold at this moment.</summary>
    public long LimitOf(MemoryUse use)
    {
        long left = GivenParts * _partBytes;
        for (MemoryUse other = MemoryUse.State; other <= MemoryUse.Backlog; other++)
        {
            // Work ends and backlog can be evicted, so the uses before them count only their floors.
            long held = other <= MemoryUse.Sessions || other < use ? BytesOf(other) : 0;
            if (other == MemoryUse.State && use == MemoryUse.Sessions)
                held += FloorOf(other); // Clients are rejected before writes are.
            if (other == MemoryUse.Work && use == MemoryUse.Sessions && BytesOf(other) > (SharedWorkParts * _partBytes) + SmallWorkBytes)
                held = BytesOf(other); // One request has taken what the sessions left, so they cannot have it too.
            left -= other == use ? 0 : Math.Max(held, FloorOf(other));
        }
        return Math.Clamp(left, FloorOf(use), _accounts[(int)use].CeilingParts * _partBytes);
    }

    /// <summary>Whether the use may hold so much, within that part of its limit. Below its floor, it need not look at the others.</summary>
    public bool Fits(MemoryUse use, long bytes, int eighths = 8) => bytes <= FloorOf(use) / 8 * eighths || bytes <= LimitOf(use) / 8 * eighths;

    /// <summary>What is left for the sessions of users who have shares. The margin is all beyond five eighths of the limit, so that a
    /// second careless user still leaves room for the streams of root.</summary>
    public Room RoomFor(SessionKind kind)
    {
        const int SharedEighths = 5;
        (long eighth, int eighths) = (LimitOf(MemoryUse.Sessions) / 8, Math.Max((int)kind, (int)SessionKind.Connection));
        return new Room((eighth * eighths) - BytesOf(MemoryUse.Sessions), eighth * (eighths - SharedEighths));
    }

    /// <summary>What is left for a state of this size. Its margin includes what it can only take from streams and watches.</summary>
    public Room RoomForState(long bytes)
    {
        long limit = LimitOf(MemoryUse.State), sessions = BytesOf(MemoryUse.Sessions) * 8 / (int)SessionKind.Bulk;
        long besideSessions = (GivenParts * _partBytes) - Math.Max(sessions, FloorOf(MemoryUse.Sessions))
            - FloorOf(MemoryUse.State) - FloorOf(MemoryUse.Log) - FloorOf(MemoryUse.Work) - FloorOf(MemoryUse.Backlog);
        return new Room(limit - bytes, Math.Max(limit - besideSessions, 0) + (limit / Room.SpareParts));
    }

    public bool IsOverLimit(MemoryUse use) => !Fits(use, BytesOf(use));

    /// <summary>Requests that were rejected, and holders that were evicted, for lack of this kind of memory.</summary>
    public long RejectionsOf(MemoryUse use) => Volatile.Read(ref _accounts[(int)use].Rejections);

    public void CountRejection(MemoryUse use) => Interlocked.Increment(ref _accounts[(int)use].Rejections);

    /// <summary>Counts memory that cannot be rejected.</summary>
    /// <param name="bytes">Negative for memory that is given back.</param>
    public void Charge(MemoryUse use, long bytes) => Interlocked.Add(ref _accounts[(int)use].Charged, bytes);

    /// <summary>Charges <see cref="MemoryUse.Sessions"/>, if there is room. Otherwise it counts a rejection.</summary>
    public bool TryChargeSession(SessionKind kind, long bytes)
    {
        if (TryChargeOptional(kind, bytes))
            return true;
        CountRejection(MemoryUse.Sessions);
        return false;
    }

    /// <summary>As <see cref="TryChargeSession"/>, for a caller that rejects nothing if there is no room.</summary>
    public bool TryChargeOptional(SessionKind kind, long bytes)
    {
        Account sessions = _accounts[(int)MemoryUse.Sessions];
        if (Fits(MemoryUse.Sessions, Interlocked.Add(ref sessions.Charged, bytes) + sessions.Measured, (int)kind))
            return true;
        Charge(MemoryUse.Sessions, -bytes);
        return false;
    }

    /// <summary>Counts memory whose owner knows its size. Only before the first <see cref="Tick"/>.</summary>
    /// <param name="bytes">Called at each tick.</param>
    public void Follow(MemoryUse use, Func<long> bytes) => _accounts[(int)use].Meters.Add(bytes);

    /// <summary>A second has passed: measures, evicts clients that stall others, and follows limits that have grown.</summary>
    public void Tick()
    {
        foreach (Account account in _accounts)
            account.Measured = account.Meters.Sum(static meter => meter());
        Evictor.Tick();
        SmallQueue.LetIn();
        LargeQueue.LetIn();
    }

    private sealed class Account(int floorParts, int ceilingParts)
    {
        public long Charged, Rejections;

        public int FloorParts => floorParts;

        public int CeilingParts => ceilingParts;

        public List<Func<long>> Meters { get; } = [];

        public long Measured { get; set; }

        public long Bytes => Math.Max(Volatile.Read(ref Charged) + Measured, 0);
    }
}

using Etcd.Foundation.Memory;

namespace Etcd.Foundation.Sharing;

/// <summary>The part of <see cref="MemoryUse.Sessions"/> that one user holds. Thread-safe.</summary>
/// <param name="hasNeighbours">Whether the user has a share at present, or may take everything.</param>
/// <param name="rejected">Is told of each rejection.</param>
public sealed class SessionAccount(string user, MemoryAccountant memory, Func<bool> hasNeighbours, Action<ShareUse> rejected)
{
    /// <summary>Streams and watches stop earlier, so that their user can still connect and read.</summary>
    private const int BulkTenths = Room.Tenths - 1;

    private readonly CalmShare _calmForBulk = new(), _calmForOthers = new();
    private long _bytes, _connections;

    public string User => user;

    public bool IsEmpty => Volatile.Read(ref _bytes) == 0;

    /// <summary>Counts what the accountant has been charged for this user. Negative amounts give back.</summary>
    public void Add(long bytes, int connections = 0)
    {
        Interlocked.Add(ref _bytes, bytes);
        Interlocked.Add(ref _connections, connections);
    }

    /// <summary>The step of the accountant's limit that applies. A share leaves room for connections already, so the streams and watches
    /// of a user who has one may go as far as those.</summary>
    public SessionKind StepFor(SessionKind kind, long bytes) =>
        kind == SessionKind.Bulk && !memory.Fits(MemoryUse.Sessions, memory.BytesOf(MemoryUse.Sessions) + bytes, (int)kind) && hasNeighbours()
            ? SessionKind.Connection
            : kind;

    public ShareUse UseOfMemory(SessionKind kind)
    {
        (long held, Room room) = (Volatile.Read(ref _bytes), memory.RoomFor(kind));
        (CalmShare calm, int tenths) = kind == SessionKind.Bulk ? (_calmForBulk, BulkTenths) : (_calmForOthers, Room.Tenths);
        // Short calls end by themselves, so they leave nothing to remember.
        long share = room.ShareOf(held, tenths);
        return new(user, Resource.Sessions, held, kind == SessionKind.Call ? Math.Max(share, calm.Recall(held, room)) : calm.Raise(held, share, room));
    }

    public ShareUse UseOfConnections(Room descriptors)
    {
        long held = Volatile.Read(ref _connections);
        return new(user, Resource.Connections, held, descriptors.ShareOf(held));
    }

    /// <returns>Null if the user may take so much more.</returns>
    public ShareUse? FindExcess(ShareUse use, long more) => use.Held + more > use.Share && hasNeighbours() ? use : null;

    /// <summary>As <see cref="FindExcess"/>, for a caller that rejects a request if there is one.</summary>
    public ShareUse? Reject(ShareUse use, long more)
    {
        if (FindExcess(use, more) is null)
            return null;
        rejected(use);
        return use;
    }
}

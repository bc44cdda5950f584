using System.Runtime.CompilerServices;
using Etcd.Foundation.FailPoints;
using Etcd.Foundation.Sharing;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Wire;
using Etcd.Server;
using Etcd.Store.Apply;
using Etcd.Store.Lease;
using Etcd.Store.Mvcc;
using Etcd.Store.Sharing;

namespace Etcd.Api.Sharing;

/// <summary>Keeps each user's keys and leases within its share of the database, the disk and the memory. Thread-safe.</summary>
internal sealed class UserShares(IMember member, Rejections rejections)
{
    /// <summary>The memory that a new key or lease takes, about.</summary>
    private const int ItemBytes = Lessor.LeaseBytes;

    /// <summary>The memory that the deletion of a key takes until it is compacted.</summary>
    private const int DeletionBytes = 20;

    /// <summary>How full the pages of the database are, at least, when records are appended.</summary>
    private const double PageFill = 0.8;

    private static readonly Resource[] s_resources = [Resource.Database, Resource.Disk, Resource.State];

    private readonly ConditionalWeakTable<Author, UserState> _users = [];

    /// <summary>Judges a write or a new lease.</summary>
    /// <param name="kind">Null for a lease.</param>
    /// <param name="costBytes">From <see cref="RequestCost"/>.</param>
    /// <param name="claim">Null if the user has no share, or is rejected.</param>
    public EtcdError? Check(string user, RequestOpKind? kind, ReadOnlySpan<byte> request, long costBytes, out Claim? claim)
    {
        claim = null;
        if (member.Holdings is not { } holdings || !holdings.HasNeighbours(user))
            return null;
        InFlight inFlight = StateOf(user).InFlight;
        // The other members may have admitted as much.
        int members = member.Cluster.Current.Members.Count;
        (long comingBytes, long comingMemory) = (costBytes + (members * inFlight.Bytes), members * inFlight.Keys * ItemBytes);
        if (!IsPlenty(comingBytes, comingMemory + costBytes))
        {
            List<PlannedPut> puts = kind is { } writes ? PlannedPut.AllOf(writes, request, member.Kv) : [];
            KeySizes held = holdings.Of(user, puts.Select(static put => put.Key));
            // The list of a key's revisions doubles when it is full.
            comingMemory += ItemBytes + puts.Sum(put => ItemBytes + put.Key.Length + member.Kv.SizeOf(put.Key, []).MemoryBytes);
            foreach (Resource resource in s_resources)
            {
                ShareUse use = Measure(user, resource, held);
                if (use.Held + (resource == Resource.State ? comingMemory : comingBytes) <= use.Share)
                    continue;
                rejections.Count(use);
                return Rejections.ErrorOf(use);
            }
        }
        // The cost of a transaction is its bytes and an overhead for each put.
        claim = new Claim(inFlight, costBytes, Math.Max((costBytes - request.Length) / RequestCost.PutOverhead, 0) + 1);
        return null;
    }

    /// <summary>What each user holds who has a share.</summary>
    public IEnumerable<ShareUse> Measure() => member.Holdings is not { } holdings ? [] : member.Auth.Current.Users.Keys
        .Where(user => holdings.HasNeighbours(user))
        .SelectMany(user => holdings.Of(user) is var held ? s_resources.Select(resource => Measure(user, resource, held)) : []);

    /// <summary>Whether a user that held everything would still be far from its share, so that nothing needs to be counted.</summary>
    private bool IsPlenty(long comingBytes, long comingMemory)
    {
        long bytes = member.Backend.NeededBytes + comingBytes;
        return IsAbove(member.RoomOf(Resource.Database), bytes) && IsAbove(member.RoomOf(Resource.Disk), bytes)
            && IsAbove(member.RoomOf(Resource.State), member.StateBytes + comingMemory);

        static bool IsAbove(Room room, long used) => room.Free - room.Margin - room.Unseen > 2 * (used + room.Unseen);
    }

    /// <summary>The share must also hold the deletion of all the user's keys, which takes room until it is compacted.</summary>
    private ShareUse Measure(string user, Resource resource, in KeySizes keys)
    {
        (long held, long deletion) = resource == Resource.State
            ? (Math.Min(keys.MemoryBytes, member.StateBytes), keys.Keys * DeletionBytes)
            : (keys.Bytes, (long)(Math.Min(keys.MemoryBytes, keys.LiveBytes + (2 * keys.Keys * DeletionBytes)) / PageFill));
        Room room = member.RoomOf(resource).SeenBy(held);
        long share = StateOf(user).Calm[(int)resource].Raise(held + deletion, room.ShareOf(held), room);
        Planted.Bug("ShareIsZero", ref share, wrong: 0);
        return new ShareUse(user, resource, held, Math.Max(share - deletion, 0));
    }

    private UserState StateOf(string user) => _users.GetOrAdd(member.Holdings!.AuthorOf(user), static _ => new UserState());

    private sealed class UserState
    {
        public InFlight InFlight { get; } = new();

        public CalmShare[] Calm { get; } = [.. s_resources.Select(static _ => new CalmShare())];
    }
}

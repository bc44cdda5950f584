using Etcd.Protocol.Auth;
using Etcd.Protocol.Certificates;
using Etcd.Protocol.Elections;
using Etcd.Protocol.History;
using Etcd.Protocol.Kv;
using Etcd.Protocol.Locks;
using Etcd.Protocol.Monitoring;
using Etcd.Protocol.Rpc;
using Etcd.Protocol.Security;
using Etcd.Protocol.Space;
using Etcd.Protocol.Traffic;
using Google.Protobuf;

namespace Etcd.Simulation.Model;

/// <summary>The keys from <see cref="First"/> up to, and without, <see cref="End"/>, which is null if there is no end.</summary>
internal readonly record struct KeyInterval
{
    /// <param name="rangeEnd">As in a request: empty for the key alone, and a zero byte for all keys from it on.</param>
    public KeyInterval(ByteString key, ByteString rangeEnd) => (First, End) = (key.ToByteArray(), rangeEnd.Span switch
    {
        [] => [.. key.Span, 0],
        [0] => null,
        _ => rangeEnd.ToByteArray(),
    });

    public byte[] First { get; }

    public byte[]? End { get; }

    public bool IsEmpty => !EndsAfter(First);

    /// <summary>Whether the others together have each of these keys.</summary>
    public bool IsWithin(KeyInterval[] others)
    {
        for (byte[]? next = First; next is not null && EndsAfter(next);)
        {
            int at = Array.FindIndex(others, other => other.First.AsSpan().SequenceCompareTo(next) <= 0 && other.EndsAfter(next));
            if (at < 0)
                return false;
            next = others[at].End;
        }
        return true;
    }

    private bool EndsAfter(byte[] key) => End is null || End.AsSpan().SequenceCompareTo(key) > 0;
}

/// <summary>One of the rights that a request needs while authentication is on (docs/formats/api.md#rights).</summary>
internal abstract record Need
{
    private static readonly Keys s_noKeys = new(ByteString.CopyFrom(1), ByteString.CopyFrom(1), Writes: false);

    /// <returns>Nothing for a request that is open to all.</returns>
    public static IEnumerable<Need> Of(IMessage request, KeySpace state) => request switch
    {
        RangeRequest range => [Read(range.Key, range.RangeEnd)],
        HistoryRequest history => [Read(history.Key, history.RangeEnd)],
        MomentRequest moment => [Read(moment.Key, moment.RangeEnd)],
        PastRequest past => [Read(past.Key, past.RangeEnd)],
        WatchCreateRequest watch => [Read(watch.Key, watch.RangeEnd)],
        PutRequest put => [Write(put.Key), .. OfLease(put.Lease, state, writes: true), .. put.PrevKv ? [Read(put.Key)] : (Need[])[]],
        DeleteRangeRequest { Key: var key, RangeEnd: var end } delete =>
            delete.PrevKv ? [Write(key, end), Read(key, end)] : [Write(key, end)],
        TxnRequest txn => OfTxn(txn, state).DefaultIfEmpty(s_noKeys),
        LeaseRevokeRequest revoke => [new LeaseHolder(), .. OfLease(revoke.ID, state, writes: true)],
        LeaseKeepAliveRequest renewal => [new LeaseHolder(), .. OfLease(renewal.ID, state, writes: true)],
        LeaseTimeToLiveRequest question => [new AnyUser(), .. OfLease(question.Keys ? question.ID : 0, state, writes: false)],
        LeaseLeasesRequest =>
        [
            new AnyUser(),
            .. state.Leases.Keys.SelectMany(id => OfLease(id, state, writes: false)).Select(static key => key with { IsOfList = true }),
        ],
        LockRequest ask => OfCandidate(ask.Name, ask.Lease, state),
        CampaignRequest campaign => OfCandidate(campaign.Name, campaign.Lease, state),
        UnlockRequest unlock => [Write(unlock.Key)],
        LeaderRequest question => [ReadQueue(question.Name)],
        ProclaimRequest { Leader: var own } => [Read(own.Key), Write(own.Key), .. OfLease(own.Lease, state, writes: true)],
        ResignRequest { Leader: var own } => [Read(own.Key), Write(own.Key)],
        AuthUserGetRequest question => [new UserOrRoot(question.Name)],
        AuthRoleGetRequest question => [new RoleOrRoot(question.Role)],
        AuthenticateRequest or AuthStatusRequest => [],
        UsageRequest { Prefix.IsEmpty: true } => [new SomeReadableKey()],
        RenewRequest => [new AnyUser()],
        LeaseGrantRequest => [new LeaseHolder()],
        MemberListRequest or StatusRequest or AlarmRequest { Action: AlarmRequest.Types.AlarmAction.Get } => [new AnyUser()],
        MetricsRequest or CompareDataRequest or SecurityFactsRequest or TopRequest => [new RoleOrRoot(Access.Monitor)],
        _ => [new RoleOrRoot(Access.Root)],
    };

    /// <summary>Every candidate for a lock or an election has a key in this range.</summary>
    public static Keys ReadQueue(ByteString name) => Read(Append(name, "/"), Append(name, "0"));

    /// <summary>Whether a user has it, whatever has proved that name.</summary>
    public abstract bool IsMetBy(string user, Access access);

    private static Keys Read(ByteString key, ByteString? end = null) => new(key, end ?? ByteString.Empty, Writes: false);

    private static Keys Write(ByteString key, ByteString? end = null) => new(key, end ?? ByteString.Empty, Writes: true);

    private static IEnumerable<Need> OfTxn(TxnRequest txn, KeySpace state) =>
    [
        .. txn.Compare.Select(static compare => Read(compare.Key, compare.RangeEnd)),
        .. txn.Success.Concat(txn.Failure).SelectMany(part => part.RequestTxn is { } nested
            ? OfTxn(nested, state)
            : Of(part.RequestRange ?? part.RequestPut ?? (IMessage)part.RequestDeleteRange, state)),
    ];

    private static IEnumerable<Keys> OfLease(long id, KeySpace state, bool writes) =>
        from KeyValue pair in id == 0 ? [] : state.Keys
        where pair.Lease == id
        select new Keys(pair.Key, ByteString.Empty, writes) { IsOfLease = true };

    private static Need[] OfCandidate(ByteString name, long lease, KeySpace state) =>
        [ReadQueue(name), Write(Append(name, $"/{lease:x}")), .. OfLease(lease, state, writes: true)];

    private static ByteString Append(ByteString name, string text) => ByteString.CopyFromUtf8(name.ToStringUtf8() + text);

    /// <summary>A name is enough, as in Go: a certificate's common name need not be a stored user.</summary>
    internal sealed record AnyUser : Need
    {
        public override bool IsMetBy(string user, Access access) => true;
    }

    internal sealed record SomeReadableKey : Need
    {
        public override bool IsMetBy(string user, Access access) => new RoleOrRoot(Access.Monitor).IsMetBy(user, access)
            || access.PermissionsOf(user).Any(static granted =>
                granted.PermType != Permission.Types.Type.Write && !new KeyInterval(granted.Key, granted.RangeEnd).IsEmpty);
    }

    /// <summary>Any user but one that has the role for monitoring, and may write no key.</summary>
    internal sealed record LeaseHolder : Need
    {
        public override bool IsMetBy(string user, Access access) => !access.HasRole(user, Access.Monitor)
            || access.HasRole(user, Access.Root)
            || access.PermissionsOf(user).Any(static granted => granted.PermType != Permission.Types.Type.Read);
    }

    internal sealed record UserOrRoot(string Name) : Need
    {
        public override bool IsMetBy(string user, Access access) => user == Name || access.HasRole(user, Access.Root);
    }

    internal sealed record RoleOrRoot(string Role) : Need
    {
        public override bool IsMetBy(string user, Access access) => access.HasRole(user, Role) || access.HasRole(user, Access.Root);
    }

    internal sealed record Keys(ByteString Key, ByteString End, bool Writes) : Need
    {
        /// <summary>The request names the lease, and not this key.</summary>
        public bool IsOfLease { get; init; }

        /// <summary>The request lists the IDs of leases or the names of keys, which the role for monitoring may do without this key.</summary>
        public bool IsOfList { get; init; }

        public KeyInterval Interval => new(Key, End);

        /// <summary>Whether one of the user's roles opens it without a permission.</summary>
        public bool IsWaivedFor(string user, Access access) =>
            access.HasRole(user, Access.Root) || (IsOfList && access.HasRole(user, Access.Monitor));

        public override bool IsMetBy(string user, Access access) => IsWaivedFor(user, access) || Interval.IsWithin(
        [
            .. access.PermissionsOf(user)
                .Where(granted => granted.PermType != (Writes ? Permission.Types.Type.Read : Permission.Types.Type.Write))
                .Select(static granted => new KeyInterval(granted.Key, granted.RangeEnd)),
        ]);

        public override string ToString() => $"{(Writes ? "write" : "read")} [{Key.ToStringUtf8()}, {End.ToStringUtf8()})";
    }
}

using Etcd.Archive;
using Etcd.Audit.Writing;
using Etcd.Encryption;
using Etcd.Foundation;
using Etcd.Foundation.Health;
using Etcd.Foundation.Memory;
using Etcd.Foundation.Sharing;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Requests;
using Etcd.Protocol.Rpc;
using Etcd.Raft;
using Etcd.Server.Archiving;
using Etcd.Server.Capabilities;
using Etcd.Server.Corruption;
using Etcd.Server.Lifecycle;
using Etcd.Server.Peers;
using Etcd.Server.Repairing;
using Etcd.Server.Tokens;
using Etcd.Store.Alarms;
using Etcd.Store.Apply;
using Etcd.Store.Auth;
using Etcd.Store.Backend;
using Etcd.Store.Lease;
using Etcd.Store.Membership;
using Etcd.Store.Mvcc;
using Etcd.Store.Sharing;
using Etcd.Store.V2;

namespace Etcd.Server;

/// <summary>One etcd member, as the API room sees it: what it stores, what it knows of its cluster, what it can be asked to do.</summary>
/// <remarks>Thread-safe. Where a method can refuse, it throws <see cref="EtcdException"/> unless its result carries the refusal.</remarks>
public interface IMember
{
    /// <summary>How far the member has come since its start.</summary>
    Readiness Readiness => Readiness.Ready;

    /// <summary>Whether it serves every call.</summary>
    bool IsReady => Readiness == Readiness.Ready;

    /// <summary>Completes when <see cref="IsReady"/> becomes true, and fails if it never will.</summary>
    Task Ready => Task.CompletedTask;

    /// <summary>It does not serve because another member has other data, and no quorum confirms its own.</summary>
    bool DiffersFromPeers => false;

    DamageStatus Damage => default;

    /// <summary>Where features declare what can go wrong with them.</summary>
    HealthChecks Health { get; }

    /// <inheritdoc cref="MemberOptions.Advice"/>
    Advice Advice { get; }

    /// <summary>An invariant has failed while a request was served. The member stops, as it does for one in its loops.</summary>
    void Stop(InvariantException broken);

    /// <summary>For how long the log's disk or the state machine has been busy with one batch; zero if both are idle.</summary>
    TimeSpan Stall => TimeSpan.Zero;

    /// <summary>The last committed entry that is on this member's disk. Later ones may be applied already.</summary>
    ulong SavedIndex => AppliedIndex;

    /// <summary>How long the last entry has waited for this member's disk; zero after a minute without one.</summary>
    TimeSpan LastSaveTime => TimeSpan.Zero;

    /// <summary>Whether that member is a learner that <c>--standby-learners</c> names.</summary>
    bool IsStandby(ulong memberId) => false;

    /// <summary>For health checks: returns when neither the log's disk nor the state machine is stuck.</summary>
    /// <exception cref="EtcdException">One of them has been for longer than a client waits.</exception>
    ValueTask WaitForProgressAsync(CancellationToken cancellationToken) => ValueTask.CompletedTask;

    ulong ClusterId { get; }

    ulong MemberId { get; }

    ulong RaftTerm { get; }

    /// <summary>Id of the leader as this member sees it; 0 if there is none.</summary>
    ulong LeaderId { get; }

    /// <summary>Raft's own view: whom this member voted for and, if it leads, how far each follower is.</summary>
    /// <exception cref="EtcdException">The member has stopped.</exception>
    Task<RaftStatus> RaftStatusAsync(CancellationToken cancellationToken);

    /// <summary>Asks the other members for the hash of their keys, and leaves out those that have none in time.</summary>
    /// <param name="revision">0 for each member's newest.</param>
    Task<IReadOnlyList<MemberHash>> AskForHashesAsync(long revision, CancellationToken cancellationToken);

    /// <summary>Whether clients that want a leader can be served: there is one, or the last one was lost less than an election timeout ago
    /// and its successor is being elected.</summary>
    bool HasLeader { get; }

    /// <summary>Since this member lost its leader: zero while it has one, null if it has had none since its start.</summary>
    TimeSpan? TimeWithoutLeader => null;

    /// <summary>When this member first heard of the present leader; without one, of the last.</summary>
    DateTimeOffset LeaderSince { get; }

    /// <summary>What was sent to and received from other members.</summary>
    AppendTraffic AppendTraffic { get; }

    /// <summary>What this member sees of another, or of itself.</summary>
    PeerCondition ConditionOf(ulong memberId) => default;

    /// <summary>Whether some member may run a release of Go's etcd before that one. A member that does not respond may.</summary>
    bool MayHaveGoBefore(ClusterVersion release);

    /// <summary>Whether another member would apply such a request differently.</summary>
    Dissent DissentOn(Dispute dispute) => Dissent.None;

    /// <summary>Whether another member ran with <c>--seal-keys</c> when it last responded.</summary>
    bool HasPeerThatSealsKeys { get; }

    /// <summary>Whether some member ran Go's etcd when it last responded.</summary>
    bool HasGoMember { get; }

    ulong CommittedIndex { get; }

    ulong AppliedIndex { get; }

    /// <summary>Proposals of this member's clients that wait for their answer.</summary>
    int PendingProposals { get; }

    /// <summary>Requests of this member's clients so far that ended without an answer from the log.</summary>
    long FailedProposals { get; }

    // What it stores. Only applied entries change it.

    ReadOnlyKv Kv { get; }

    ReadOnlyLeases Leases { get; }

    ReadOnlyAuth Auth { get; }

    ReadOnlyCluster Cluster { get; }

    ReadOnlyAlarms Alarms { get; }

    /// <summary>The keys of the v2 API; read and watched directly, written through <see cref="ProposeV2Async"/>.</summary>
    ReadOnlyV2 V2 { get; }

    /// <summary>Sizes, hash and copies of the database.</summary>
    ReadOnlyBackend Backend { get; }

    /// <summary>The disk of the database has no room for writes that add data.</summary>
    bool IsDiskFull { get; }

    /// <summary>Owns the memory of the member and of its clients.</summary>
    MemoryAccountant Memory { get; }

    /// <summary><see cref="MemoryUse.State"/> is over its limit.</summary>
    bool IsMemoryFull { get; }

    /// <summary>What <see cref="MemoryUse.State"/> holds at this moment.</summary>
    long StateBytes => 0;

    /// <summary>What each user holds of the keys and leases; null if users have no shares.</summary>
    UserHoldings? Holdings => null;

    /// <summary>What is left of the database, the disk or the memory for the state.</summary>
    Room RoomOf(Resource resource) => new(long.MaxValue);

    /// <summary>Null unless the member archives.</summary>
    ArchiveStatus? Archive { get; }

    /// <summary>Null unless the member archives.</summary>
    ArchiveHistory? History => null;

    /// <summary>Null unless the member encrypts its files.</summary>
    EncryptionStatus? Encryption { get; }

    /// <summary>Makes a new data key, wrapped with the operator's keys as they are at present. It is durable and in use when this
    /// completes; old files are rewritten in the background.</summary>
    /// <exception cref="KeyException">The member has no key, or the key's source cannot be used. Nothing has changed.</exception>
    /// <exception cref="IOException">The disk has no room for a segment. Nothing has changed.</exception>
    Task<EncryptionStatus> RotateEncryptionKeyAsync(CancellationToken cancellationToken);

    /// <summary>Null without <c>--audit-log-path</c>.</summary>
    AuditLog? Audit => null;

    /// <summary>Whether the quota has room for a write; the API refuses early, raising a NOSPACE alarm first
    /// (<see cref="RaiseNoSpace"/>).</summary>
    IQuota Quota { get; }

    /// <summary>Who a token belongs to; see docs/formats/api.md#tokens.</summary>
    ITokenDirectory Tokens { get; }

    // What it can be asked to do.

    /// <summary>Replicates one request and returns what applying it answered.</summary>
    /// <param name="kind">Which variant of the raft request it becomes.</param>
    /// <param name="request">The encoded request message exactly as received. Copied before this method returns, so the
    /// caller may reuse its buffer at once.</param>
    /// <param name="identity">Who asks; goes into the raft header.</param>
    /// <param name="cancellationToken">Ends the wait, never a write that is on its way.</param>
    /// <param name="source">The call that asks, for the audit log.</param>
    /// <exception cref="EtcdException">Request too large, too many requests, timed out, stopped.</exception>
    ValueTask<ApplyResult> ProposeAsync(
        RequestKind kind, ReadOnlyMemory<byte> request, Identity identity, CancellationToken cancellationToken, IRequestSource? source = null);

    /// <summary>Replicates one request of the v2 API (methods POST, PUT, DELETE and QGET, a read that all members agree on).</summary>
    /// <param name="request">Gets its id here.</param>
    /// <returns>What the store answered, which may be a refusal.</returns>
    /// <exception cref="EtcdException">No answer: timed out, stopped.</exception>
    ValueTask<V2Result> ProposeV2Async(Request request, CancellationToken cancellationToken, IRequestSource? source = null);

    /// <summary>Returns when everything committed before the call is applied here (ReadIndex). Completes synchronously on a
    /// sole voter that leads.</summary>
    ValueTask ReadBarrierAsync(CancellationToken cancellationToken);

    /// <summary>Keep-alive of one lease, wherever the leader is.</summary>
    /// <returns>The granted TTL in seconds; 0 if the lease is unknown.</returns>
    ValueTask<long> RenewLeaseAsync(long leaseId, CancellationToken cancellationToken);

    /// <summary>False if each waiting renewal may take a connection to the leader.</summary>
    bool RenewsInBatches { get; }

    /// <summary>Whether a restored cluster has replaced this one, which therefore takes no writes.</summary>
    bool IsFenced { get; }

    /// <summary>Lifts the fences that are in force, on all members and for good.</summary>
    /// <returns>False if there was none.</returns>
    Task<bool> UnfenceAsync(CancellationToken cancellationToken);

    /// <summary>Remaining time of one lease, asked of the leader; null if it is unknown or has expired.</summary>
    ValueTask<Store.Lease.LeaseStatus?> LeaseTimeToLiveAsync(long leaseId, bool withKeys, CancellationToken cancellationToken);

    /// <summary>An id for a lease whose client left the choice to the server: positive, 63 bits.</summary>
    long NextLeaseId();

    /// <inheritdoc cref="MemberOptions.MinimumLeaseSeconds"/>
    long MinimumLeaseSeconds { get; }

    /// <summary>Adds, removes, promotes or re-addresses a member (docs/formats/api.md#cluster). Returns the members after the
    /// change.</summary>
    ValueTask<IReadOnlyList<StoredMember>> ChangeMembershipAsync(MembershipRequest request, CancellationToken cancellationToken);

    /// <summary>Why a member that is not connected to a quorum rejects an addition or a removal. Ask this before a read barrier, which
    /// would only time out and leave the result open.</summary>
    /// <returns>Null if it is connected to a quorum, or would propose the change.</returns>
    EtcdError? FindRejectionWithoutQuorum(MembershipRequest request) => null;

    /// <summary>Hands leadership to another member and waits until it leads.</summary>
    ValueTask MoveLeaderAsync(ulong target, CancellationToken cancellationToken);

    /// <summary>Validates, starts or cancels a downgrade of the cluster version.</summary>
    /// <returns>The cluster version, as Downgrade answers it.</returns>
    ValueTask<string> DowngradeAsync(DowngradeRequest.Types.DowngradeAction action, string version, CancellationToken cancellationToken);

    /// <summary>Rewrites the database without holes. Applying waits meanwhile.</summary>
    ValueTask DefragmentAsync(CancellationToken cancellationToken);

    /// <summary>Logs a user in: checks the password and replicates the login.</summary>
    /// <param name="memory">Of the client's connection, which spares a password that was right before the slow check; null to check each time.</param>
    /// <param name="beginsSession">Whether <see cref="LogOutAsync"/> can end the token.</param>
    /// <returns>The token.</returns>
    ValueTask<string> AuthenticateAsync(
        string userName, string password, LoginMemory? memory, bool beginsSession, CancellationToken cancellationToken);

    /// <summary>Ends the token of a session at every member, also if this one has forgotten it.</summary>
    /// <exception cref="EtcdException">It is another kind of token, or no member that responds accepts it.</exception>
    ValueTask LogOutAsync(string token, CancellationToken cancellationToken);

    /// <summary>bcrypt text (base64) of a new password, with the member's cost, computed off the request threads.</summary>
    ValueTask<string> HashPasswordAsync(string password, CancellationToken cancellationToken);

    /// <summary>Whether a password belongs to a hash in bcrypt's text form, computed off the request threads.</summary>
    ValueTask<bool> VerifyPasswordAsync(string bcryptText, string password, CancellationToken cancellationToken);

    /// <summary>Proposes a NOSPACE alarm for this member, once, in the background.</summary>
    void RaiseNoSpace();
}

/// <summary>Tokens of logged-in users, as the API looks them up.</summary>
public interface ITokenDirectory
{
    /// <summary>The same on members that accept each other's tokens. It holds no secret, so it does not tell HMAC keys apart.</summary>
    string Kind => "simple";

    /// <summary>The user of a token, or null if it is invalid or expired. A use extends a simple token's life.</summary>
    /// <param name="token">As in the metadata, without <c>Bearer </c>.</param>
    /// <param name="cancellationToken">A simple token names the log index of its login; until that is applied here the call waits.</param>
    ValueTask<Identity?> FindAsync(string token, CancellationToken cancellationToken);
}

public enum MembershipAction
{
    Add,
    AddLearner,
    Remove,
    Update,
    Promote,
}

/// <summary>A membership change as a client asks for it.</summary>
/// <param name="MemberId">For Add and AddLearner, 0 has one computed.</param>
/// <param name="PeerUrls">For Add, AddLearner and Update; validated.</param>
public sealed record MembershipRequest(MembershipAction Action, ulong MemberId, IReadOnlyList<string> PeerUrls)
{
    /// <summary>Of the caller; a promotion that the leader has to do takes it there. Empty if there is none.</summary>
    public string Token { get; init; } = "";
}

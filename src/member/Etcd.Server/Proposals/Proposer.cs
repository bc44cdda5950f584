using System.Collections.Frozen;
using Etcd.Foundation;
using Etcd.Foundation.FailPoints;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Raft;
using Etcd.Protocol.Requests;
using Etcd.Server.Applying;
using Etcd.Server.Capabilities;
using Etcd.Server.Leading;
using Etcd.Server.Loop;
using Etcd.Store.Apply;
using Etcd.Store.Auth;
using Google.Protobuf;

namespace Etcd.Server.Proposals;

/// <summary>Encodes requests as raft entries and queues them for the raft loop. The caller gets the result once the entry is
/// applied.</summary>
internal sealed class Proposer(
    LoopInbox inbox, ProposalTable table, RequestIdGenerator ids, RaftView view, AppliedPosition applied, Func<Dispute, Dissent> dissentOn,
    MemberOptions options, TimeProvider clock)
{
    /// <summary>The number of entries that may be committed but not yet applied before new requests are rejected.</summary>
    /// <remarks>Compat: Go's etcd allows 5000, but needs as long to apply them. Here one log sync can commit more than 5000.</remarks>
    private static ulong MaxCommitGap => (ulong)Limit.Of(25_000, least: 8);

    /// <summary>The kinds of request that the server proposes without a client. Each must work while authentication is on, which
    /// OwnRequestsTests checks.</summary>
    internal static readonly FrozenSet<RequestKind> OwnKinds = FrozenSet.Create(
        RequestKind.LeaseRevoke,
        RequestKind.LeaseCheckpoint,
        RequestKind.Compaction,
        RequestKind.Alarm,
        RequestKind.ClusterVersionSet,
        RequestKind.ClusterMemberAttrSet,
        RequestKind.DowngradeInfoSet);

    private volatile bool _stopped;

    /// <summary>See <see cref="IMember.ProposeAsync"/>.</summary>
    public ValueTask<ApplyResult> ProposeAsync(
        RequestKind kind, ReadOnlySpan<byte> request, Identity identity, CancellationToken cancellationToken, IRequestSource? source = null)
    {
        if (view.CommittedIndex > applied.Index + MaxCommitGap)
            return Rejected(EtcdError.TooManyRequests);
        ulong id = ids.Next();
        byte[] data = RaftRequest.Encode(kind, request, id, identity);
        if (data.Length > options.MaxRequestBytes)
            return Rejected(EtcdError.RequestTooLarge);
        if (kind == RequestKind.Txn && TxnEnvelope.IsNeeded(request, dissentOn))
            data = RaftRequest.Encode(kind, TxnEnvelope.Wrap(request), id, identity, isEnvelope: true);
        return Enter(id, kind, data, source, cancellationToken);
    }

    /// <summary>Proposes a request of the server itself. Its kind must be one of <see cref="OwnKinds"/>.</summary>
    public ValueTask<ApplyResult> ProposeOwnAsync(RequestKind kind, IMessage request, CancellationToken cancellationToken)
    {
        CheckOwn(kind);
        return ProposeAsync(kind, request.ToByteArray(), Identity.Server, cancellationToken);
    }

    /// <summary>Like <see cref="ProposeOwnAsync"/>, but throws on an error instead of returning a result.</summary>
    /// <exception cref="EtcdException">The request was rejected, either before it was proposed or when it was applied.</exception>
    public async Task CarryOutAsync(RequestKind kind, IMessage request, CancellationToken cancellationToken) =>
        ThrowIfRejected(await ProposeOwnAsync(kind, request, cancellationToken));

    /// <summary>Like <see cref="CarryOutAsync"/>, but the request is proposed only while this member leads in the given term.</summary>
    /// <exception cref="EtcdException">The request was rejected; with <see cref="EtcdError.NotLeader"/> if the term is over.</exception>
    public async Task CarryOutAsLeaderAsync(RequestKind kind, IMessage request, LeaderTerm term) =>
        ThrowIfRejected(await ProposeAsLeaderAsync(kind, request, term));

    /// <summary>Like <see cref="ProposeOwnAsync"/>, but the request is proposed only while this member leads in the given term.</summary>
    public ValueTask<ApplyResult> ProposeAsLeaderAsync(RequestKind kind, IMessage request, LeaderTerm term)
    {
        CheckOwn(kind);
        ulong id = ids.Next();
        var proposal = new Proposal(id, RaftRequest.Encode(kind, request.ToByteArray(), id, Identity.Server));
        return Enter(id, kind, new LoopEvent.ProposeAsLeader(proposal, term.Number), term.Cancellation);
    }

    /// <summary>Like <see cref="ProposeRawAsync"/>, but the entry is proposed only while this member leads in the given term.</summary>
    public ValueTask<ApplyResult> ProposeRawAsLeaderAsync(ulong id, byte[] data, LeaderTerm term) =>
        Enter(id, kind: null, new LoopEvent.ProposeAsLeader(new Proposal(id, data), term.Number), term.Cancellation);

    /// <summary>Proposes a membership change.</summary>
    /// <param name="change">Builds the change from the request id that its client waits under.</param>
    /// <param name="onlyInTerm">The term in which this member must be the leader; null if any leader may accept the change.</param>
    public ValueTask<ApplyResult> ProposeAsync(
        Func<ulong, ConfChange> change, ulong? onlyInTerm, CancellationToken cancellationToken, OwnChange? own = null)
    {
        ulong id = ids.Next();
        return Enter(id, kind: null, new LoopEvent.ProposeConfChange(change(id), onlyInTerm, own), cancellationToken, own);
    }

    /// <summary>Proposes an already encoded entry (a v2 request) that carries an id from <see cref="RequestIdGenerator"/>.</summary>
    public ValueTask<ApplyResult> ProposeRawAsync(ulong id, byte[] data, CancellationToken cancellationToken, IRequestSource? source = null) =>
        Enter(id, kind: null, data, source, cancellationToken);

    /// <summary>Fails the requests that have waited longer than the request timeout. A timer calls it regularly.</summary>
    public void Sweep()
    {
        long oldest = clock.GetTimestamp() - (long)(options.RequestTimeout.TotalSeconds * clock.TimestampFrequency);
        table.TimeOutStartedBefore(oldest);
    }

    /// <summary>Rejects all waiting requests, and all later ones.</summary>
    public void Stop()
    {
        _stopped = true;
        table.RefuseAll(EtcdError.Stopped);
    }

    /// <summary>Like <see cref="Stop"/>, but pending membership changes and v2 writes keep waiting, because the request that has removed
    /// this member must still get its response.</summary>
    public void StopExceptForMembership()
    {
        _stopped = true;
        table.RefuseV3(EtcdError.Stopped);
    }

    private ValueTask<ApplyResult> Enter(ulong id, RequestKind? kind, byte[] data, IRequestSource? source, CancellationToken cancellationToken)
    {
        ValueTask<ApplyResult> response = table.Wait(id, kind, clock.GetTimestamp(), cancellationToken, source, data);
        if (!inbox.Proposals.Add(new Proposal(id, data)) || _stopped)
            table.Refuse(id, EtcdError.Stopped);
        return response;
    }

    private ValueTask<ApplyResult> Enter(
        ulong id, RequestKind? kind, LoopEvent proposal, CancellationToken cancellationToken, IRequestSource? source = null)
    {
        ValueTask<ApplyResult> response = table.Wait(id, kind, clock.GetTimestamp(), cancellationToken, source);
        if (!inbox.Tell(proposal) || _stopped)
            table.Refuse(id, EtcdError.Stopped);
        return response;
    }

    private static void ThrowIfRejected(in ApplyResult result)
    {
        if (result.Error is { } rejection)
            throw new EtcdException(rejection);
    }

    private static void CheckOwn(RequestKind kind) =>
        Invariant.Holds(OwnKinds.Contains(kind), $"{kind} is not among the server's own requests");

    // The error is returned in the task, not thrown, because the server's own proposals come from timers that catch nothing.
    private static ValueTask<ApplyResult> Rejected(EtcdError error) => ValueTask.FromException<ApplyResult>(new EtcdException(error));
}

using System.Collections.Frozen;
using Etcd.Foundation;
using Etcd.Foundation.FailPoints;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Raft;
using Etcd.Protocol.Requests;
using Etcd.Server.Applying;
using Etcd.Server.Leading;
using Etcd.Server.Loop;
using Etcd.Store.Apply;
using Etcd.Store.Auth;
using Google.Protobuf;

namespace Etcd.Server.Proposals;

/// <summary>The way of a request into the log and of its answer back.</summary>
internal sealed class Proposer(
    LoopInbox inbox, ProposalTable table, RequestIdGenerator ids, RaftView view, AppliedPosition applied, MemberOptions options, TimeProvider clock)
{
    /// <summary>Entries that may be committed but not yet applied before new requests are turned away.</summary>
    /// <remarks>Compat: etcd allows 5000, which take it as long to apply. Here one sync of the log may commit more than that.</remarks>
    private static ulong MaxCommitGap => (ulong)Limit.Of(25_000, least: 8);

    /// <summary>What the server proposes without a client. All of it has to work while authentication is on, which OwnRequestsTests shows, kind by
    /// kind.</summary>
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
            return Refused(EtcdError.TooManyRequests);
        ulong id = ids.Next();
        byte[] data = RaftRequest.Encode(kind, request, id, identity);
        if (data.Length > options.MaxRequestBytes)
            return Refused(EtcdError.RequestTooLarge);
        return Enter(id, kind, data, source, cancellationToken);
    }

    /// <summary>For the server's own requests, one of <see cref="OwnKinds"/>.</summary>
    public ValueTask<ApplyResult> ProposeOwnAsync(RequestKind kind, IMessage request, CancellationToken cancellationToken)
    {
        CheckOwn(kind);
        return ProposeAsync(kind, request.ToByteArray(), Identity.Server, cancellationToken);
    }

    /// <summary>As <see cref="ProposeOwnAsync"/>, for a caller that only wants to know whether it was done.</summary>
    /// <exception cref="EtcdException">Refused, by this member or when it was applied.</exception>
    public async Task CarryOutAsync(RequestKind kind, IMessage request, CancellationToken cancellationToken) =>
        ThrowIfRefused(await ProposeOwnAsync(kind, request, cancellationToken));

    /// <summary>As <see cref="CarryOutAsync"/>, for what is true only in the term.</summary>
    /// <exception cref="EtcdException">Rejected; with <see cref="EtcdError.NotLeader"/> if the term is over.</exception>
    public async Task CarryOutAsLeaderAsync(RequestKind kind, IMessage request, LeaderTerm term) =>
        ThrowIfRefused(await ProposeAsLeaderAsync(kind, request, term));

    /// <summary>As <see cref="ProposeOwnAsync"/>, for what is true only in the term.</summary>
    public ValueTask<ApplyResult> ProposeAsLeaderAsync(RequestKind kind, IMessage request, LeaderTerm term)
    {
        CheckOwn(kind);
        ulong id = ids.Next();
        var proposal = new Proposal(id, RaftRequest.Encode(kind, request.ToByteArray(), id, Identity.Server));
        return Enter(id, kind, new LoopEvent.ProposeAsLeader(proposal, term.Number), term.Cancellation);
    }

    /// <summary>As <see cref="ProposeRawAsync"/>, for what is true only in the term.</summary>
    public ValueTask<ApplyResult> ProposeRawAsLeaderAsync(ulong id, byte[] data, LeaderTerm term) =>
        Enter(id, kind: null, new LoopEvent.ProposeAsLeader(new Proposal(id, data), term.Number), term.Cancellation);

    /// <summary>A membership change.</summary>
    /// <param name="change">Makes it under the id that its client waits under.</param>
    /// <param name="onlyInTerm">In which this member leads; null for a change that any leader may take.</param>
    public ValueTask<ApplyResult> ProposeAsync(
        Func<ulong, ConfChange> change, ulong? onlyInTerm, CancellationToken cancellationToken, OwnChange? own = null)
    {
        ulong id = ids.Next();
        return Enter(id, kind: null, new LoopEvent.ProposeConfChange(change(id), onlyInTerm, own), cancellationToken, own);
    }

    /// <summary>An entry that is not an InternalRaftRequest but carries an id made by <see cref="RequestIdGenerator"/> (a v2 request).</summary>
    public ValueTask<ApplyResult> ProposeRawAsync(ulong id, byte[] data, CancellationToken cancellationToken, IRequestSource? source = null) =>
        Enter(id, kind: null, data, source, cancellationToken);

    /// <summary>Called regularly: answers the requests that have waited for longer than a client waits.</summary>
    public void Sweep()
    {
        long oldest = clock.GetTimestamp() - (long)(options.RequestTimeout.TotalSeconds * clock.TimestampFrequency);
        table.TimeOutStartedBefore(oldest);
    }

    /// <summary>Refuses all waiting requests, and all later ones.</summary>
    public void Stop()
    {
        _stopped = true;
        table.RefuseAll(EtcdError.Stopped);
    }

    /// <summary>As <see cref="Stop"/>, but a membership change that waits keeps waiting: the request that has removed this member must
    /// still get its response. So does a v2 write.</summary>
    public void StopExceptForMembership()
    {
        _stopped = true;
        table.RefuseV3(EtcdError.Stopped);
    }

    private ValueTask<ApplyResult> Enter(ulong id, RequestKind? kind, byte[] data, IRequestSource? source, CancellationToken cancellationToken)
    {
        ValueTask<ApplyResult> answer = table.Wait(id, kind, clock.GetTimestamp(), cancellationToken, source, data);
        if (!inbox.Proposals.Add(new Proposal(id, data)) || _stopped)
            table.Refuse(id, EtcdError.Stopped);
        return answer;
    }

    private ValueTask<ApplyResult> Enter(
        ulong id, RequestKind? kind, LoopEvent proposal, CancellationToken cancellationToken, IRequestSource? source = null)
    {
        ValueTask<ApplyResult> answer = table.Wait(id, kind, clock.GetTimestamp(), cancellationToken, source);
        if (!inbox.Tell(proposal) || _stopped)
            table.Refuse(id, EtcdError.Stopped);
        return answer;
    }

    private static void ThrowIfRefused(in ApplyResult result)
    {
        if (result.Error is { } refusal)
            throw new EtcdException(refusal);
    }

    private static void CheckOwn(RequestKind kind) =>
        Invariant.Holds(OwnKinds.Contains(kind), $"{kind} is not among the server's own requests");

    // Inside the answer, not thrown: the server's own proposals come from timers, where nothing catches.
    private static ValueTask<ApplyResult> Refused(EtcdError error) => ValueTask.FromException<ApplyResult>(new EtcdException(error));
}

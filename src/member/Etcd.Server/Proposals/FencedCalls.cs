using Etcd.Protocol.Errors;
using Etcd.Protocol.Requests;
using Etcd.Protocol.Rpc;
using Etcd.Server.Archiving;
using Etcd.Server.Leading;
using Etcd.Server.Leases;
using Etcd.Server.V2;
using Etcd.Store.Apply;
using Etcd.Store.Auth;
using Etcd.Store.Mvcc;
using Etcd.Store.V2;

namespace Etcd.Server.Proposals;

/// <summary>All calls that a fence can stop. Each names the kind of request that it counts as, and <see cref="FenceGate.Rejects"/>
/// decides. Thread-safe.</summary>
internal sealed class FencedCalls(FenceGate fence, Proposer proposer, MvccStore mvcc, V2Calls v2, LeaseCalls leases)
{
    /// <inheritdoc cref="IMember.ProposeAsync"/>
    public ValueTask<ApplyResult> ProposeAsync(
        RequestKind kind, ReadOnlySpan<byte> request, Identity identity, IRequestSource? source, CancellationToken cancellationToken) =>
        fence.Rejects(kind, identity) ? new(ApplyResult.Refused(EtcdError.Fenced))
        : mvcc.NeedsQuarantined(kind, request) ? new(ApplyResult.Refused(EtcdError.RecordDamaged))
        : proposer.ProposeAsync(kind, request, identity, cancellationToken, source);

    /// <inheritdoc cref="IMember.ProposeV2Async"/>
    public ValueTask<V2Result> ProposeV2Async(Request request, IRequestSource? source, CancellationToken cancellationToken) =>
        FindRejection(RequestKind.Put) is { } fenced
            ? ValueTask.FromException<V2Result>(fenced)
            : v2.ProposeAsync(request, source, cancellationToken);

    /// <inheritdoc cref="IMember.RenewLeaseAsync"/>
    public ValueTask<long> RenewLeaseAsync(long leaseId, CancellationToken cancellationToken) =>
        FindRejection(RequestKind.LeaseGrant) is { } fenced
            ? ValueTask.FromException<long>(fenced)
            : leases.RenewAsync(leaseId, cancellationToken);

    /// <summary>The leader's automatic compaction. A fenced cluster keeps its history, which shows the writes that the restored cluster
    /// lacks.</summary>
    public Task CompactAsLeaderAsync(long revision, LeaderTerm term) =>
        FindRejection(RequestKind.Compaction) is { } fenced
            ? Task.FromException(fenced)
            : proposer.CarryOutAsLeaderAsync(RequestKind.Compaction, new CompactionRequest { Revision = revision }, term);

    private EtcdException? FindRejection(RequestKind kind) => fence.Rejects(kind, Identity.None) ? new(EtcdError.Fenced) : null;
}

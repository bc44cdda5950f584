using Etcd.Foundation;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Requests;
using Etcd.Protocol.Rpc;
using Etcd.Server.Capabilities;
using Etcd.Server.Leading;
using Etcd.Server.Loop;
using Etcd.Server.Proposals;
using Etcd.Server.Reads;
using Etcd.Store.Apply;
using Etcd.Store.Membership;
using Etcd.Store.V2;

namespace Etcd.Server.V2;

/// <summary>Requests of the v2 API on their way into the log, and the leader's clock for keys that expire.</summary>
internal sealed class V2Calls(
    V2Store store, Cluster cluster, V2StartIndex startIndex, WayBack wayBack, DataMemory memory, ClusterCapabilities capabilities,
    Proposer proposer, RequestIdGenerator ids, LoopInbox inbox, ReadBarrier barrier, TimeProvider clock)
{
    /// <summary>How often expired keys are looked for.</summary>
    public static readonly TimeSpan SyncInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>See <see cref="IMember.ProposeV2Async"/>.</summary>
    public async ValueTask<V2Result> ProposeAsync(Request request, IRequestSource? source, CancellationToken cancellationToken)
    {
        // Go's etcd rejects a log with any v2 entry from 3.6 on, so a mere read must not add the first.
        if (request.Method == "QGET" && !store.HasUserData)
        {
            await barrier.WaitAsync(cancellationToken);
            return store.Get(request.Path, request.Recursive, clock.UnixNanoseconds());
        }
        if (await capabilities.FindObstacleAsync(Feature.V2, cancellationToken) is { } obstacle)
            throw new EtcdException(EtcdError.V2NotUnderstood(obstacle.Member.Name, obstacle.Version!));
        if (capabilities.FindUnknownAt(ClusterVersion.V36) is { } absent && !store.HasUserData)
        {
            throw new EtcdException(new EtcdError(
                StatusCode.FailedPrecondition,
                $"etcdserver: member {absent.Name} is down and may run etcd 3.6, which crashes at a v2 write; start or remove it first"));
        }
        if (!store.HasUserData && wayBack.Rejection is { } closing)
            throw new EtcdException(closing);
        if (DisputedV2.FindRejection(request, capabilities) is { } disputed)
            throw new EtcdException(disputed);
        if (DisputedV2.NeedsFile(request, cluster.Current.Version, capabilities))
        {
            await barrier.WaitAsync(cancellationToken);
            V2Result found = store.Get(request.Path, recursive: false, clock.UnixNanoseconds());
            if (found.Event is not { Node.IsDirectory: false })
                return found.Event is null ? found : throw new EtcdException(DisputedV2.DirectoryUpdate);
        }
        if (memory.RefusalOf(request) is { } noRoom)
            throw new EtcdException(noRoom);
        if (await startIndex.FindAsync(cancellationToken) is { } index)
            request.MinIndex = index;
        ulong id = ids.Next();
        ApplyResult applied = await proposer.ProposeRawAsync(id, V2RaftRequest.Encode(request, id), cancellationToken, source);
        if (applied.Error is { } refusal)
            throw new EtcdException(refusal);
        if (request.HasMinIndex)
            startIndex.NoteApplied();
        return applied.V2;
    }

    /// <summary>Called every <see cref="SyncInterval"/>: the leader's time decides what has expired, on every member alike.</summary>
    public async Task SyncAsync(LeaderTerm term)
    {
        if (!store.HasTtlKeys)
            return;
        if (await capabilities.FindObstacleAsync(Feature.V2, term.Cancellation) is not null)
            return; // Expired keys stay until the member that cannot apply v2 requests is gone.
        byte[] data = V2RaftRequest.Encode(new Request { Method = "SYNC", Path = "", Time = clock.UnixNanoseconds() }, ids.Next());
        inbox.Tell(new LoopEvent.ProposeAsLeader(new Proposal(RequestId: 0, data), term.Number));
    }
}

using System.Buffers;
using Etcd.Api.Pipeline;
using Etcd.Api.Records;
using Etcd.Api.Services;
using Etcd.Api.Watching;
using Etcd.Audit.Records;
using Etcd.Foundation.FailPoints;
using Etcd.Grpc;
using Etcd.Grpc.Server;
using Etcd.Protocol.Elections;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Kv;
using Etcd.Protocol.Rpc;
using Etcd.Protocol.Wire;
using Etcd.Server;
using Etcd.Store.Mvcc;
using Google.Protobuf;

namespace Etcd.Api.Recipes;

/// <summary>v3electionpb.Election (docs/formats/api.md#locks-and-elections): leader election made of keys, for clients that do not bring
/// the recipe along.</summary>
internal sealed class ElectionService(
    IMember member, InProcessKv kv, Rights rights, ReplySender sender, Callers callers, ResponseHeaders headers, TimeProvider clock)
{
    private const string Service = "v3electionpb.Election";
    public CallAudit? Audit { get; init; }

    public IEnumerable<Rpc> Routes =>
    [
        RecipeErrors.Route(Service, "Campaign", Verbs.Campaign, CampaignAsync, rights, Costs.Parked),
        RecipeErrors.Route(Service, "Proclaim", Verbs.Proclaim, ProclaimAsync, rights, Costs.Small),
        RecipeErrors.Route(Service, "Leader", Verbs.ElectionGet, LeaderAsync, rights, Costs.Small),
        RecipeErrors.Route(Service, "Observe", Verbs.ElectionGet, ObserveAsync, rights, Costs.Parked, MethodKind.ServerStreaming),
        RecipeErrors.Route(Service, "Resign", Verbs.Resign, ResignAsync, rights, Costs.Small),
    ];

    private async ValueTask<GrpcStatus> CampaignAsync(ServerCall call)
    {
        CampaignRequest request = call.Parse(CampaignRequest.Parser);
        await using CallSession session = await CallSession.OpenAsync(member, callers, call, request.Lease, clock);
        var queue = new KeyQueue(kv, request.Name);
        var leader = new LeaderKey { Name = request.Name, Key = queue.KeyOf(session.LeaseId), Lease = session.LeaseId };
        long revision = await EnqueueAsync(call, leader, request.Value);
        try
        {
            await queue.WaitForOlderAsync(call, leader.Rev);
        }
        catch (Exception ended) when (ended is OperationCanceledException or RpcException)
        {
            await DeleteOwnAsync(new AfterCall(call), leader);
            throw;
        }
        // The lease may have run out while its holder waited. Go's etcd overlooks that, and so names two leaders.
        RangeResponse own = await kv.RangeAsync(call, new RangeRequest { Key = leader.Key, KeysOnly = true, Serializable = true });
        bool leads = own.Kvs is [var pair] && pair.CreateRevision == leader.Rev;
        Planted.Bug("ExpiredCandidateWins", ref leads, true);
        if (!leads)
            return EtcdError.ElectionNotLeader;
        call.WriteMessage(new CampaignResponse { Header = headers.Create(revision), Leader = leader });
        return GrpcStatus.Ok;
    }

    /// <summary>Stands for election; one who stands already only gets the new value. Fills in the leader key's revision.</summary>
    private async ValueTask<long> EnqueueAsync(ServerCall call, LeaderKey leader, ByteString value)
    {
        TxnResponse response = await kv.TxnAsync(call, RecipeTxns.IfAbsent(
            leader.Key,
            then: Put(leader, value),
            otherwise: new RequestOp { RequestRange = new RangeRequest { Key = leader.Key } }));
        leader.Rev = response.Header.Revision;
        if (response.Succeeded)
            return leader.Rev;
        KeyValue existing = response.Responses[0].ResponseRange.Kvs[0];
        leader.Rev = existing.CreateRevision;
        return existing.Value == value ? response.Header.Revision : await ProclaimAsync(call, leader, value);
    }

    private async ValueTask<GrpcStatus> ProclaimAsync(ServerCall call)
    {
        ProclaimRequest request = call.Parse(ProclaimRequest.Parser);
        if (request.Leader is null)
            return EtcdError.ElectionLeaderKeyMissing;
        long revision = await ProclaimAsync(call, request.Leader, request.Value);
        call.WriteMessage(new ProclaimResponse { Header = headers.Create(revision) });
        return GrpcStatus.Ok;
    }

    private async ValueTask<long> ProclaimAsync(ServerCall call, LeaderKey leader, ByteString value)
    {
        TxnResponse response = await kv.TxnAsync(call, RecipeTxns.IfCreatedAt(leader.Key, leader.Rev, Put(leader, value)));
        return response.Succeeded ? response.Header.Revision : throw new EtcdException(EtcdError.ElectionNotLeader);
    }

    private async ValueTask<GrpcStatus> LeaderAsync(ServerCall call)
    {
        LeaderRequest request = call.Parse(LeaderRequest.Parser);
        using RangeReply owner = await new KeyQueue(kv, request.Name).OpenOwnerAsync(call);
        return owner.Count == 0 ? EtcdError.ElectionNoLeader : await ShowAsync(call, owner, owner.Revision);
    }

    private async ValueTask<GrpcStatus> ObserveAsync(ServerCall call)
    {
        LeaderRequest request = call.Parse(LeaderRequest.Parser);
        var queue = new KeyQueue(kv, request.Name);
        for (bool isFirst = true; ; isFirst = false)
        {
            ByteString key;
            long revision;
            using (RangeReply owner = await queue.OpenOwnerAsync(call))
            {
                if (isFirst)
                    Audit?.RecordStart(call, Verbs.ElectionGet);
                (key, revision) = (ByteString.CopyFrom(owner.LastKey), owner.Revision);
                if (!key.IsEmpty && await ShowAsync(call, owner, revision) is { IsOk: false } failure)
                    return failure;
            }
            if (key.IsEmpty)
                key = await queue.WaitForFirstAsync(call, revision + 1);
            else
                await call.FlushAsync();
            await foreach (KeyEvent happened in kv.WatchAsync(call, key, ByteString.Empty, revision + 1))
            {
                if (happened.IsDelete)
                    break;
                if (happened.IsWhole)
                    await ShowAsync(call, happened);
                else if (await ShowStoredAsync(call, key, happened.Fields.ModRevision) is { IsOk: false } failure)
                    return failure;
            }
        }
    }

    // A LeaderResponse has its pair in the same field as a RangeResponse.
    private async ValueTask<GrpcStatus> ShowAsync(ServerCall call, RangeReply owner, long revision)
    {
        owner.DropTotals();
        if (owner.BodyBytes > StoredReply.SmallBytes)
            return await sender.SendAsync(call, owner, Begin);
        owner.WriteNext(Begin(), ReplySender.PieceBytes);
        return GrpcStatus.Ok;

        IBufferWriter<byte> Begin() => headers.Start(call, revision, owner.BodyBytes);
    }

    private async ValueTask<GrpcStatus> ShowStoredAsync(ServerCall call, ByteString key, long revision)
    {
        using RangeReply proclaimed = await kv.OpenRangeAsync(call, new RangeRequest { Key = key, Revision = revision, Serializable = true });
        GrpcStatus status = await ShowAsync(call, proclaimed, revision);
        if (status.IsOk)
            await call.FlushAsync();
        return status;
    }

    private async ValueTask ShowAsync(ServerCall call, KeyEvent proclaimed)
    {
        var output = new EventOutput(call);
        int pairBytes = proclaimed.Pair.Length, lengthBytes = WireWriter.BytesFieldSize(LeaderResponse.KvFieldNumber, pairBytes) - pairBytes;
        await output.MakeRoomAsync(pairBytes);
        IBufferWriter<byte> message = headers.Start(call, proclaimed.Fields.ModRevision, lengthBytes + pairBytes);
        new WireWriter(message.GetSpan(lengthBytes)[..lengthBytes]).WriteLength(LeaderResponse.KvFieldNumber, pairBytes);
        message.Advance(lengthBytes);
        await output.WriteAsync(message, proclaimed.Pair);
        await output.FlushAsync();
    }

    private async ValueTask<GrpcStatus> ResignAsync(ServerCall call)
    {
        ResignRequest request = call.Parse(ResignRequest.Parser);
        if (request.Leader is null)
            return EtcdError.ElectionLeaderKeyMissing;
        long revision = await DeleteOwnAsync(call, request.Leader);
        call.WriteMessage(new ResignResponse { Header = headers.Create(revision) });
        return GrpcStatus.Ok;
    }

    /// <summary>Deletes the key unless it became somebody else's.</summary>
    private async ValueTask<long> DeleteOwnAsync(ServerCall call, LeaderKey leader)
    {
        var delete = new RequestOp { RequestDeleteRange = new DeleteRangeRequest { Key = leader.Key } };
        return (await kv.TxnAsync(call, RecipeTxns.IfCreatedAt(leader.Key, leader.Rev, delete))).Header.Revision;
    }

    private static RequestOp Put(LeaderKey leader, ByteString value) =>
        new() { RequestPut = new PutRequest { Key = leader.Key, Value = value, Lease = leader.Lease } };
}

using Etcd.Api.Pipeline;
using Etcd.Api.Services;
using Etcd.Audit.Records;
using Etcd.Grpc;
using Etcd.Grpc.Server;
using Etcd.Protocol.Kv;
using Etcd.Protocol.Locks;
using Etcd.Protocol.Rpc;
using Etcd.Server;
using Google.Protobuf;

namespace Etcd.Api.Recipes;

/// <summary>v3lockpb.Lock (docs/formats/api.md#locks-and-elections): a mutex made of keys, for clients that do not bring the recipe
/// along.</summary>
internal sealed class LockService(
    IMember member, InProcessKv kv, Rights rights, Callers callers, ResponseHeaders headers, TimeProvider clock)
{
    private const string Service = "v3lockpb.Lock";
    public IEnumerable<Rpc> Routes =>
    [
        RecipeErrors.Route(Service, "Lock", Verbs.Lock, LockAsync, rights, Costs.Parked),
        RecipeErrors.Route(Service, "Unlock", Verbs.Unlock, UnlockAsync, rights, Costs.Small),
    ];

    private async ValueTask<GrpcStatus> LockAsync(ServerCall call)
    {
        LockRequest request = call.Parse(LockRequest.Parser);
        await using CallSession session = await CallSession.OpenAsync(member, callers, call, request.Lease, clock);
        var queue = new KeyQueue(kv, request.Name);
        ByteString key = queue.KeyOf(session.LeaseId);
        (long createRevision, long? revision) = await EnqueueAsync(call, key, session.LeaseId);
        try
        {
            KeyValue? owner = await queue.FindOwnerAsync(call);
            if (owner?.CreateRevision != createRevision)
                revision = await WaitAsync(call, queue, key, createRevision);
        }
        catch
        {
            await LeaveAsync(call, key);
            throw;
        }
        // A key that is there again belongs to another call, so it stays.
        if (revision is null)
            return RecipeErrors.SessionExpired;
        call.WriteMessage(new LockResponse { Header = headers.Create(revision.Value), Key = key });
        return GrpcStatus.Ok;
    }

    /// <summary>Puts the key unless it is there already, which it is when the same client asks again.</summary>
    private async ValueTask<(long CreateRevision, long Revision)> EnqueueAsync(ServerCall call, ByteString key, long leaseId)
    {
        TxnResponse response = await kv.TxnAsync(call, RecipeTxns.IfAbsent(
            key,
            then: new RequestOp { RequestPut = new PutRequest { Key = key, Lease = leaseId } },
            otherwise: new RequestOp { RequestRange = new RangeRequest { Key = key, KeysOnly = true } }));
        long revision = response.Header.Revision;
        return (response.Succeeded ? revision : response.Responses[0].ResponseRange.Kvs[0].CreateRevision, revision);
    }

    /// <returns>A revision at which the key is the oldest; null if it has lost its place.</returns>
    private async ValueTask<long?> WaitAsync(ServerCall call, KeyQueue queue, ByteString key, long createRevision)
    {
        await queue.WaitForOlderAsync(call, createRevision);
        RangeResponse own = await kv.RangeAsync(call, new RangeRequest { Key = key, KeysOnly = true });
        // The lease may have run out while its holder waited. If the key was created again, others may be ahead of it.
        return own.Kvs is [var pair] && pair.CreateRevision == createRevision ? own.Header.Revision : null;
    }

    private async ValueTask LeaveAsync(ServerCall call, ByteString key)
    {
        // The call may be over, but its key must not stay in the others' way.
        await kv.DeleteAsync(new AfterCall(call), key);
    }

    private async ValueTask<GrpcStatus> UnlockAsync(ServerCall call)
    {
        UnlockRequest request = call.Parse(UnlockRequest.Parser);
        long revision = await kv.DeleteAsync(call, request.Key);
        call.WriteMessage(new UnlockResponse { Header = headers.Create(revision) });
        return GrpcStatus.Ok;
    }
}

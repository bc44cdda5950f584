using System.Collections.Concurrent;
using Etcd.Client;
using Etcd.Grpc;
using Etcd.Grpc.Client;
using Etcd.Grpc.Server;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Google.Protobuf;
using Metadata = Etcd.Grpc.Metadata;

namespace Etcd.Proxy.Calls;

/// <summary>The calls of etcdserverpb.Lease that are more than passed on. Renewals of one lease that come while one is on its way share its answer.</summary>
internal sealed class LeaseForwarder(Upstream upstream, KeySpace? keys, RangeCache cache)
{
    private const string Service = "etcdserverpb.Lease";

    /// <summary>With this many renewals under way, each client's stream gets only one at a time. A follower of Go's etcd takes a
    /// connection to its leader for each.</summary>
    private const int MostOverlapping = 64;

    private static readonly TimeSpan s_renewalLimit = TimeSpan.FromSeconds(30);

    private readonly ConcurrentDictionary<Renewal, Lazy<Task<ReadOnlyMemory<byte>>>> _underWay = new();

    public IEnumerable<ServerMethod> Methods =>
    [
        new(Service, "LeaseRevoke", MethodKind.Unary, RevokeAsync),
        new(Service, "LeaseKeepAlive", MethodKind.BidiStreaming, KeepAliveAsync),
        new(Service, "LeaseTimeToLive", MethodKind.Unary, TimeToLiveAsync),
    ];

    private async ValueTask<GrpcStatus> RevokeAsync(ServerCall call)
    {
        GrpcStatus status = await upstream.PassAsync(call, isRepeatable: false);
        cache.Clear(); // Whatever keys the lease had are gone.
        return status;
    }

    private async ValueTask<GrpcStatus> TimeToLiveAsync(ServerCall call)
    {
        if (keys is null)
            return await upstream.PassAsync(call, isRepeatable: true);
        var response = LeaseTimeToLiveResponse.Parser.ParseFrom((await upstream.AskAsync(call.Method.Path, call.Message, call, isRepeatable: true)).Span);
        keys.Leave(response);
        call.WriteMessage(response);
        return GrpcStatus.Ok;
    }

    private ValueTask<GrpcStatus> KeepAliveAsync(ServerCall call)
    {
        return new OverlappingRequests<ReadOnlyMemory<byte>>(call, Begin, response => Upstream.Answer(call, response), HasRoom)
            .ServeAsync();

        bool HasRoom() => _underWay.Count < MostOverlapping;

        ValueTask<Task<ReadOnlyMemory<byte>>> Begin()
        {
            long leaseId = call.Parse(LeaseKeepAliveRequest.Parser).ID;
            var renewal = new Renewal(leaseId, Upstream.IdentityOf(call), call.GetHeader("hasleader") is not null);
            return new(RenewAsync(renewal, Upstream.HeadersOf(call)).WaitAsync(call.CancellationToken));
        }
    }

    private Task<ReadOnlyMemory<byte>> RenewAsync(Renewal renewal, Metadata headers) =>
        _underWay.GetOrAdd(renewal, _ => new Lazy<Task<ReadOnlyMemory<byte>>>(() => AskAsync(renewal, headers))).Value;

    private async Task<ReadOnlyMemory<byte>> AskAsync(Renewal renewal, Metadata headers)
    {
        try
        {
            // No single caller may cancel this one: others may wait for it, too. A lease that cannot be renewed in this time is lost anyway, most likely.
            using var limit = new CancellationTokenSource(s_renewalLimit);
            try
            {
                return await AskOnceAsync(renewal.LeaseId, headers, limit.Token);
            }
            catch (RpcException gone) when (gone.Status.Code == StatusCode.Unavailable && !IsAboutTheCluster(gone.Status))
            {
                return await AskOnceAsync(renewal.LeaseId, headers, limit.Token); // The next member gets it.
            }
        }
        catch (OperationCanceledException late)
        {
            throw new RpcException(EtcdError.Timeout, late);
        }
        finally
        {
            _underWay.TryRemove(renewal, out _);
        }
    }

    /// <summary>A stream for each renewal: a refusal ends a stream, and is then about this lease and no other.</summary>
    private async Task<ReadOnlyMemory<byte>> AskOnceAsync(long leaseId, Metadata headers, CancellationToken limit)
    {
        IStreamCall<RawMessage, RawMessage> stream = await upstream.OpenAsync($"/{Service}/LeaseKeepAlive", headers, limit);
        var request = new RawMessage(new LeaseKeepAliveRequest { ID = leaseId }.ToByteArray());
        return (await stream.ExchangeOnceAsync(request, limit) ?? throw new RpcException(EtcdError.Timeout)).Bytes;
    }

    private static bool IsAboutTheCluster(GrpcStatus status) => status == EtcdError.NoLeader || status == EtcdError.Timeout;

    private readonly record struct Renewal(long LeaseId, string Identity, bool NeedsLeader);
}

using Etcd.Foundation.Metrics;
using Etcd.Grpc;
using Etcd.Grpc.Client;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Proxy.Calls;
using Etcd.TestKit;
using Etcd.TestKit.Fakes;
using Google.Protobuf;
using MemberStream = Etcd.TestKit.Fakes.ScriptedStream<Etcd.Grpc.Client.RawMessage, Etcd.Grpc.Client.RawMessage>;

namespace Etcd.Proxy.Tests.Calls;

public sealed class LeaseForwarderTests
{
    private readonly ScriptedServer _member = new();
    private readonly LeaseForwarder _leases;

    public LeaseForwarderTests() => _leases = new LeaseForwarder(new Upstream(_member), keys: null, new RangeCache(new MetricRegistry(), TimeProvider.System));

    [Fact]
    public async Task Renewals_OfOneLeaseAtOneTime_ShareTheAnswer()
    {
        PlayedCall<LeaseKeepAliveResponse> first = Open(), second = Open();
        first.Send(new LeaseKeepAliveRequest { ID = 7 });
        MemberStream renewal = await _member.NextStreamAsync<RawMessage, RawMessage>();
        second.Send(new LeaseKeepAliveRequest { ID = 7 });
        second.Send(new LeaseKeepAliveRequest { ID = 8 });
        Answer(renewal, 7);
        Assert.Equal(7, (await first.NextAsync()).ID);
        Assert.Equal(7, (await second.NextAsync()).ID);
        Answer(await _member.NextStreamAsync<RawMessage, RawMessage>(), 8);
        Assert.Equal(8, (await second.NextAsync()).ID);

        first.Send(new LeaseKeepAliveRequest { ID = 7 });
        Answer(await _member.NextStreamAsync<RawMessage, RawMessage>(), 7); // Not an old answer once more.
        Assert.Equal(7, (await first.NextAsync()).ID);
    }

    [Fact]
    public async Task Renewals_OfOneStream_Overlap_UpToABoundThatAllStreamsShare()
    {
        const int Bound = 64;
        await SendTogetherAsync(firstId: 100, Bound);
        for (int id = 100; id < 100 + Bound; id++)
            await NextRenewalAsync(id);

        await SendTogetherAsync(firstId: 200, count: 2);
        MemberStream alone = await NextRenewalAsync(200);
        Open().Send(new LeaseKeepAliveRequest { ID = 300 });

        await NextRenewalAsync(300);
        Answer(alone, 200);
        await NextRenewalAsync(201);
    }

    [Fact]
    public async Task Renewal_ThatHasItsResponse_ClosesItsHalfAndIsNotCancelled()
    {
        PlayedCall<LeaseKeepAliveResponse> call = Open();
        call.Send(new LeaseKeepAliveRequest { ID = 7 });
        MemberStream renewal = await NextRenewalAsync(7);
        Assert.False(renewal.HalfClosed.IsCompleted);

        Answer(renewal, 7);

        await call.NextAsync();
        Assert.Equal((true, false), (renewal.HalfClosed.IsCompleted, renewal.IsDisposed));
        renewal.End(GrpcStatus.Ok);
        await Wait.UntilAsync(() => renewal.IsDisposed);
    }

    [Fact]
    public async Task Refusal_EndsTheCallsThatAskedForThatLease()
    {
        PlayedCall<LeaseKeepAliveResponse> refused = Open(), other = Open();
        refused.Send(new LeaseKeepAliveRequest { ID = 7 });
        (await _member.NextStreamAsync<RawMessage, RawMessage>()).End(EtcdError.PermissionDenied);
        Assert.Equal(EtcdError.PermissionDenied.Message, (await refused.Ended).Message);
        other.Send(new LeaseKeepAliveRequest { ID = 8 });
        Answer(await _member.NextStreamAsync<RawMessage, RawMessage>(), 8);
        Assert.Equal(8, (await other.NextAsync()).ID);
    }

    /// <summary>The requests gather while the stream waits for an earlier one.</summary>
    private async Task SendTogetherAsync(int firstId, int count)
    {
        PlayedCall<LeaseKeepAliveResponse> call = Open();
        call.Send(new LeaseKeepAliveRequest { ID = firstId - 1 });
        foreach (int id in Enumerable.Range(firstId, count))
            call.Send(new LeaseKeepAliveRequest { ID = id });
        Answer(await NextRenewalAsync(firstId - 1), firstId - 1);
    }

    private async Task<MemberStream> NextRenewalAsync(long leaseId)
    {
        MemberStream renewal = await _member.NextStreamAsync<RawMessage, RawMessage>();
        Assert.Equal(leaseId, LeaseKeepAliveRequest.Parser.ParseFrom((await renewal.NextRequestAsync()).Bytes.Span).ID);
        return renewal;
    }

    private PlayedCall<LeaseKeepAliveResponse> Open() => new(_leases.Methods.Single(static method => method.Name == "LeaseKeepAlive"), LeaseKeepAliveResponse.Parser);

    private static void Answer(MemberStream renewal, long leaseId) => renewal.Answer(new RawMessage(new LeaseKeepAliveResponse { ID = leaseId, TTL = 10 }.ToByteArray()));
}

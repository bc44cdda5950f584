using Etcd.Foundation.Metrics;
using Etcd.Grpc.Client;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Proxy.Calls;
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

    private PlayedCall<LeaseKeepAliveResponse> Open() => new(_leases.Methods.Single(static method => method.Name == "LeaseKeepAlive"), LeaseKeepAliveResponse.Parser);

    private static void Answer(MemberStream renewal, long leaseId) => renewal.Answer(new RawMessage(new LeaseKeepAliveResponse { ID = leaseId, TTL = 10 }.ToByteArray()));
}

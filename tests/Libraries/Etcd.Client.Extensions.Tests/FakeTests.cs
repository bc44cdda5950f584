using System.Reflection;
using Etcd.Client.Extensions.Tests.Client;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Kv;
using Etcd.Protocol.Rpc;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Etcd.Client.Extensions.Tests;

/// <summary>Fakes as a mocking library makes them. This project sees only the client's public members.</summary>
public sealed class FakeTests(SharedServer server)
{
    [Fact]
    public async Task Interfaces_PlainOrKeyed_AreThoseOfTheClient()
    {
        await using ServiceProvider services = server.Services(static _ => { });
        EtcdClient client = services.GetRequiredService<EtcdClient>();

        foreach ((Type type, object expected) in new (Type, object)[]
            { (typeof(IEtcdClient), client), (typeof(IKvClient), client.Kv), (typeof(ILeaseClient), client.Lease) })
        {
            Assert.Same(expected, services.GetService(type));
            Assert.Same(expected, services.GetRequiredKeyedService(type, "store"));
        }
    }

    [Fact]
    public async Task Fake_OfTheClient_ServesJsonLocksAndTransactions()
    {
        var held = new FakeLock();
        TxnRequest? sent = null;
        IKvClient kv = Fake.Of<IKvClient>(new()
        {
            ["GetAsync"] = call => Task.FromResult<KeyValue?>(EtcdModelFactory.KeyValue((string)call[0]!, "[1,2]", revision: 7)),
            ["TxnAsync"] = call =>
            {
                sent = (TxnRequest)call[0]!;
                KeyValue found = EtcdModelFactory.KeyValue("stock", "0", revision: 9);
                return Task.FromResult(EtcdModelFactory.TxnResponse(succeeded: false, found));
            },
        });
        IEtcdClient fake = Fake.Of<IEtcdClient>(new() { ["get_Kv"] = _ => kv, ["LockAsync"] = _ => Task.FromResult<IEtcdLock>(held) });
        await using ServiceProvider services = server.Services(each => each.AddSingleton(fake));
        IEtcdClient client = services.GetRequiredService<IEtcdClient>();

        TxnResponse result;
        await using (IEtcdLock stock = await client.LockAsync("stock"))
            result = await client.Kv.Txn().If(stock.IsOwner()).Else(Operation.Range("stock")).CommitAsync();

        Assert.Equal([1, 2], await services.GetRequiredService<IKvClient>().GetJsonAsync<List<int>>("sizes"));
        Assert.Equal((false, "0", 9), (result.Succeeded, result.GetString("stock"), result.Header.Revision));
        Assert.Equal([held.IsOwner()], sent!.Compare);
        Assert.True(held.IsReleased);
    }

    [Fact]
    public async Task Fake_OfTheClient_MakesTheHostedServiceLead()
    {
        var terms = new Terms();
        IEtcdClient fake = Fake.Of<IEtcdClient>(new()
        {
            ["RunAsLeaderAsync"] = call =>
                ((Func<IEtcdOwnership, CancellationToken, Task>)call[1]!)(new FakeLock(), (CancellationToken)call[3]!),
        });
        await using ServiceProvider services =
            new ServiceCollection().AddSingleton(fake).AddSingleton(terms).AddEtcdLeaderService<Terms>("job").BuildServiceProvider();

        await services.GetRequiredService<IHostedService>().StartAsync(Waiting.Cancellation);

        Assert.Equal(42, (await terms.NextAsync()).Leadership.FencingToken);
    }

    [Fact]
    public async Task Results_OfTheFactory_AreThoseOfAServer()
    {
        using EtcdClient client = server.Etcd.CreateClient();
        long put = (await client.Kv.PutAsync("model", "1")).Header.Revision;
        RangeResponse read = await client.Kv.RangeAsync("model");
        long deleted = (await client.Kv.DeleteAsync("model")).Header.Revision;
        List<KeyChange> changes = await client.WatchFromAsync("model", put).Take(2).ToListAsync().Soon();

        read.Header = new ResponseHeader { Revision = put };
        Assert.Equal(read, EtcdModelFactory.RangeResponse(EtcdModelFactory.KeyValue("model", "1", put)));
        Assert.Equal(changes[0].Event, EtcdModelFactory.KeyChange("model", "1", put).Event);
        Assert.Equal(changes[1].Event, EtcdModelFactory.KeyChange("model", value: null, deleted).Event);
        Assert.True(EtcdModelFactory.WatchCompacted(5).Is(EtcdError.Compacted));
        Assert.True(new EtcdClientException(status: EtcdError.Timeout).MayHaveBeenCarriedOut);
    }

    private sealed class FakeLock : IEtcdLock
    {
        public bool IsReleased { get; private set; }

        public long FencingToken => 42;

        public CancellationToken Lost => CancellationToken.None;

        public Compare IsOwner() => Condition.Exists("fake");

        public ValueTask DisposeAsync()
        {
            IsReleased = true;
            return ValueTask.CompletedTask;
        }
    }

    public class Fake : DispatchProxy
    {
        private Dictionary<string, Func<object?[], object>> _members = [];

        public static T Of<T>(Dictionary<string, Func<object?[], object>> members)
        {
            T fake = Create<T, Fake>();
            ((Fake)(object)fake!)._members = members;
            return fake;
        }

        protected override object Invoke(MethodInfo? targetMethod, object?[]? args) => _members[targetMethod!.Name](args ?? []);
    }
}

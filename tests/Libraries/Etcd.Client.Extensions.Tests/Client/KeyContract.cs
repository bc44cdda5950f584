using System.Text.Json;
using System.Text.Json.Serialization;
using Etcd.Protocol.Kv;
using Etcd.Protocol.Rpc;
using Etcd.TestKit;
using Etcd.TestKit.Fakes;
using static Etcd.Client.Extensions.Tests.Client.Waiting;
using static Etcd.Protocol.Rpc.Compare.Types;

namespace Etcd.Client.Extensions.Tests.Client;

public sealed class OurKeyTests(OurServer server) : KeyContract(server), IClassFixture<OurServer>;

[SystemTest]
public sealed class GoKeyTests(GoServer server) : KeyContract(server), IClassFixture<GoServer>;

/// <summary>Keys that expire, text and JSON.</summary>
public abstract partial class KeyContract : IAsyncDisposable
{
    private static readonly TimeSpan s_hour = TimeSpan.FromHours(1);

    private readonly FaultyCalls _faults = new();
    private readonly EtcdClient _client;

    protected KeyContract(ClassServer server) => _client = server.Connect(_faults);

    [Fact]
    public async Task Put_FractionOfASecond_IsRoundedUp()
    {
        await _client.Kv.PutAsync("k", "v", s_hour + TimeSpan.FromMilliseconds(1), Cancellation);

        long lease = (await _client.Kv.GetAsync("k", Cancellation))!.Lease;
        Assert.Equal(3601, (await _client.Lease.TimeToLiveAsync(lease, withKeys: false, Cancellation)).GrantedTTL);
    }

    [Fact]
    public async Task Put_NoTimeToLive_IsRejected()
    {
        foreach (TimeSpan time in (TimeSpan[])[TimeSpan.Zero, Timeout.InfiniteTimeSpan])
            await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => _client.Kv.PutAsync("k", "v", time, Cancellation));
        await Assert.ThrowsAsync<EtcdClientException>(() => _client.Kv.PutAsync("k", "v", TimeSpan.MaxValue, Cancellation));
    }

    [Fact]
    public async Task Put_AgainAndFromManyAtOnce_KeepsOneLease()
    {
        await Task.WhenAll(Enumerable.Range(0, 10).Select(i => _client.Kv.PutAsync("k", $"{i}", s_hour, Cancellation)));
        PutResponse last = await _client.Kv.PutAsync("k", "last", s_hour, Cancellation);

        await LeasesAsync(1);
        Assert.Equal("last", await _client.Kv.GetStringAsync("k", Cancellation));
        Assert.Null(last.PrevKv);
    }

    [Fact]
    public async Task Put_OverALeaseThatOthersUse_LeavesIt()
    {
        long foreign = (await _client.Lease.GrantAsync(s_hour, Cancellation)).ID;
        await _client.Kv.PutWithLeaseAsync("k", "1", foreign, Cancellation);
        await _client.Kv.PutAsync("k", "2", s_hour, Cancellation);
        long shared = (await _client.Kv.GetAsync("k", Cancellation))!.Lease;
        await _client.Kv.PutWithLeaseAsync("other", "", shared, Cancellation);

        await _client.Kv.PutAsync("k", "3", s_hour, Cancellation);

        await LeasesAsync(3);
        Assert.Equal(["other"], (await _client.Lease.TimeToLiveAsync(shared, withKeys: true, Cancellation)).KeysAsStrings());
    }

    [Fact]
    public async Task Put_Rejected_LeavesNoLease()
    {
        await Assert.ThrowsAsync<EtcdClientException>(() => _client.Kv.PutAsync("", "v", s_hour, Cancellation));

        await LeasesAsync(0);
    }

    [Fact]
    public async Task Put_ResponseToTheGrantIsLost_HasOneLease()
    {
        _faults.OnNext(static async send =>
        {
            await send();
            throw FaultyCalls.Broken;
        });

        await _client.Kv.PutAsync("k", "v", s_hour, Cancellation);

        await LeasesAsync(1);
    }

    [Theory]
    [InlineData(0, false, true)]
    [InlineData(0, true, true)]
    [InlineData(1, false, true)]
    [InlineData(1, true, true)]
    [InlineData(1, false, false)]
    [InlineData(1, true, false)]
    public async Task Put_CancelledOrBrokenAtACall_KeepsOneValueAndNoLeaseWithoutAKey(int call, bool isSent, bool isCancelled)
    {
        await _client.Kv.PutAsync("k", "old", Cancellation);
        using var cancel = new CancellationTokenSource();
        _faults.BreakCall(call, isSent, isCancelled ? cancel : null);

        Exception problem = await Assert.ThrowsAnyAsync<Exception>(() => _client.Kv.PutAsync("k", "new", s_hour, cancel.Token));

        Assert.True(isCancelled ? problem is OperationCanceledException : problem is EtcdClientException { MayHaveBeenCarriedOut: true });
        bool isWritten = call == 1 && isSent;
        await LeasesAsync(isWritten ? 1 : 0);
        Assert.Equal(isWritten ? "new" : "old", await _client.Kv.GetStringAsync("k", Cancellation));
    }

    // A transaction without operations is serializable, and a member that lags would deny a put that has happened.
    [Fact]
    public async Task Put_OutcomeUnknown_IsLookedUpWithALinearizableRead()
    {
        _faults.BreakCall(callsBefore: 1, isSent: false, caller: null);

        await Assert.ThrowsAsync<EtcdClientException>(() => _client.Kv.PutAsync("k", "v", s_hour, Cancellation));

        await LeasesAsync(0);
        Assert.Contains(_faults.Requests.OfType<TxnRequest>().Last().Success, static read => read.RequestRange is { Serializable: false });
    }

    [Fact]
    public async Task Put_KeyGetsItsFormerLeaseBackInTheMeantime_StaysWritten()
    {
        await _client.Kv.PutAsync("k", "1", s_hour, Cancellation);
        long former = (await _client.Kv.GetAsync("k", Cancellation))!.Lease;
        _faults.OnNext(static send => send());
        _faults.OnNext(async send =>
        {
            await send();
            await _client.Kv.PutWithLeaseAsync("k", "3", former, Cancellation);
        });

        await _client.Kv.PutAsync("k", "2", s_hour, Cancellation);

        Assert.Equal("3", await _client.Kv.GetStringAsync("k", Cancellation));
    }

    /// <summary>These calls have to compile, and to mean what they did before there were other overloads.</summary>
    [Fact]
    public async Task Calls_WithoutTypes_AreNotAmbiguous()
    {
        await _client.Kv.PutAsync("a", "1", default);
        await _client.Kv.PutAsync("b", "1", new());
        RequestOp[] operations = [Operation.Put("c", "1")];
        await _client.Kv.Txn().If().If([]).Then(operations).Then([Operation.Put("d", "1")])
            .Else(new ReadOnlySpan<RequestOp>()).CommitAsync();

        Assert.Equal([0, 0, 0, 0], (await _client.Kv.RangeAsync(KeyRange.Between("a", "e"))).Kvs.Select(static pair => pair.Lease));
    }

    [Fact]
    public async Task Transaction_ConditionsAndResults_AreText()
    {
        long lease = (await _client.Lease.GrantAsync(s_hour, Cancellation)).ID;
        TxnResponse made = await _client.Kv.Txn().If(Condition.Exists("rød")).Else(Operation.PutWithLease("rød", "b", lease))
            .CommitAsync();
        long revision = made.Header.Revision;

        TxnResponse read = await _client.Kv.Txn()
            .If(Condition.Exists("rød"), Condition.Version("rød", CompareResult.Equal, 1))
            .If(Condition.Value("rød", CompareResult.Less, "c"), Condition.Lease("rød", CompareResult.Equal, lease))
            .If(Condition.CreateRevision("rød", CompareResult.Equal, revision))
            .If(Condition.ModRevision("rød", CompareResult.Equal, revision))
            .Then(Operation.Put("z", "grøn"), Operation.Range("rød"), Operation.Range("none"))
            .Then(Operation.Txn(new TxnRequest { Success = { Operation.Range("z") } }))
            .CommitAsync();

        Assert.Equal((false, true), (made.Succeeded, read.Succeeded));
        Assert.Equal(["rød=b", "z=grøn"], read.KeyValues().Select(static pair => $"{pair.KeyAsString()}={pair.ValueAsString()}"));
        Assert.Equal(("grøn", null), (read.GetString("z"), read.GetString("none")));
    }

    [Fact]
    public async Task Json_ByReflectionOrTypeInfo_IsTheSameInReadsAndWatches()
    {
        var job = new Job("nightly");
        IKvClient kv = _client.Kv;
        long first = (await _client.Kv.PutJsonAsync("j/1", job, Cancellation)).Header.Revision;
        await kv.PutJsonAsync("j/2", job, JobContext.Default.Job, Cancellation);
        await kv.PutJsonAsync("j/3", job, s_hour, Cancellation);
        await kv.PutJsonAsync("j/4", job, s_hour, JobContext.Default.Job, Cancellation);
        await kv.DeleteAsync("j/2", Cancellation);

        List<KeyChange> changes = await _client.WatchFromAsync(KeyRange.Prefix("j/"), first, Cancellation).Take(5).ToListAsync().Soon();

        Assert.Equal([job, job, job, job, null], changes.Select(static change => change.ValueAsJson<Job>()));
        Assert.Equal([false, false, true, true, false], changes.Select(static change => change.Event.Kv.Lease != 0));
        Assert.Equal(job, await _client.Kv.GetJsonAsync<Job>("j/4", Cancellation));
        Assert.Equal(job, await kv.GetJsonAsync("j/1", JobContext.Default.Job, Cancellation));
        Assert.Null(await kv.GetJsonAsync<Job>("j/2", Cancellation));
    }

    [Fact]
    public async Task Json_WithOptions_UsesThem()
    {
        var options = new JsonSerializerOptions { PropertyNamingPolicy = JsonNamingPolicy.CamelCase };
        await _client.Kv.PutJsonAsync("j/1", new Job("a"), options, Cancellation);
        await _client.Kv.PutJsonAsync("j/2", new Job("a"), s_hour, options, Cancellation);

        List<KeyValue> stored = await _client.Kv.ReadAllAsync(KeyRange.Prefix("j/"), Cancellation).ToListAsync();

        Assert.Equal(["""{"name":"a"}""", """{"name":"a"}"""], stored.Select(static pair => pair.ValueAsString()));
        Assert.Equal(new Job("a"), await _client.Kv.GetJsonAsync<Job>("j/1", options, Cancellation));
        Assert.Contains("\"j/2\" is not JSON", Assert.Throws<EtcdClientException>(() => stored[1].ValueAsJson<int>()).Message);
    }

    public async ValueTask DisposeAsync()
    {
        await _client.Kv.DeleteAsync(KeyRange.All);
        foreach (LeaseStatus lease in (await _client.Lease.ListAsync()).Leases)
            await Record.ExceptionAsync(() => _client.Lease.RevokeAsync(lease.ID)); // It may have expired.
        _client.Dispose();
    }

    private Task LeasesAsync(int count) => Wait.UntilAsync(async () => (await _client.Lease.ListAsync(Cancellation)).Leases.Count == count);

    internal sealed record Job(string Name);

    [JsonSerializable(typeof(Job))]
    internal sealed partial class JobContext : JsonSerializerContext;
}

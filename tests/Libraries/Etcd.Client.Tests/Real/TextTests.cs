using System.Text.Json.Serialization;
using Etcd.Protocol.Kv;
using Etcd.Protocol.Rpc;
using Google.Protobuf;

namespace Etcd.Client.Tests.Real;

/// <summary>Keys and values as text and as JSON, as most programs use them.</summary>
[SystemTest]
public partial class TextTests(RealEtcdFixture fixture)
{
    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    [Fact]
    public async Task GetString_ReturnsWhatPutWrote()
    {
        using EtcdClient client = await fixture.ClientAsync();

        await client.Kv.PutAsync("text/color", "rød");

        Assert.Equal("rød", await client.Kv.GetStringAsync("text/color"));
        Assert.Null(await client.Kv.GetStringAsync("text/none"));
    }

    [Fact]
    public async Task GetJson_ReturnsWhatPutJsonWrote()
    {
        using EtcdClient client = await fixture.ClientAsync();

        await client.Kv.PutJsonAsync("text/job", new Job("nightly", 3), JobContext.Default.Job, Cancelled);

        Assert.Equal("""{"Name":"nightly","Tries":3}""", await client.Kv.GetStringAsync("text/job", Cancelled));
        Assert.Equal(new Job("nightly", 3), await client.Kv.GetJsonAsync("text/job", JobContext.Default.Job, Cancelled));
        Assert.Null(await client.Kv.GetJsonAsync("text/none", JobContext.Default.Job, Cancelled));
    }

    [Fact]
    public async Task GetStringAndGetJson_OtherBytes_NameTheKey()
    {
        using EtcdClient client = await fixture.ClientAsync();
        await client.Kv.PutAsync(new PutRequest { Key = ByteString.CopyFromUtf8("text/bytes"), Value = ByteString.CopyFrom(0xff) }, Cancelled);

        foreach (Task read in new Task[] { client.Kv.GetStringAsync("text/bytes", Cancelled), client.Kv.GetJsonAsync("text/bytes", JobContext.Default.Job, Cancelled) })
            Assert.StartsWith("the value of \"text/bytes\" is not", (await Assert.ThrowsAsync<EtcdClientException>(() => read)).Cause, StringComparison.Ordinal);
    }

    [Fact]
    public async Task ReadAll_MoreThanTwoPages_ReturnsEachKeyOnceFromOneRevision()
    {
        const int Keys = 2100;
        using EtcdClient client = await fixture.ClientAsync();
        string[] names = [.. Enumerable.Range(0, Keys).Select(static i => $"text/all/{i:d4}")];
        foreach (string[] some in names.Chunk(100))
            await client.Kv.Txn().Then([.. some.Select(static name => Operation.Put(name, "old"))]).CommitAsync(Cancelled);

        List<string> read = [];
        await foreach (KeyValue pair in client.Kv.ReadAllAsync(KeyRange.Prefix("text/all/"), Cancelled))
        {
            if (read.Count == 0)
                await client.Kv.PutAsync(names[^1], "new", Cancelled);
            Assert.Equal("old", pair.Value.ToStringUtf8());
            read.Add(pair.Key.ToStringUtf8());
        }

        Assert.Equal(names, read);
    }

    [Fact]
    public async Task WatchPrefix_ReportsPutsAndDeletesAsText()
    {
        using EtcdClient client = await fixture.ClientAsync();
        await using IAsyncEnumerator<KeyChange> changes = client.WatchPrefixAsync("text/app/", Cancelled).GetAsyncEnumerator(Cancelled);
        ValueTask<bool> first = changes.MoveNextAsync();
        // The watch begins with the server's answer, so this writes until the first change arrives.
        while (!first.IsCompleted)
        {
            await client.Kv.PutAsync("text/app/a", "1", Cancelled);
            await Task.Delay(20, Cancelled);
        }
        Assert.True(await first);
        Assert.Equal(("text/app/a", "1", "text/app/a = 1"), (changes.Current.Key, changes.Current.Value, changes.Current.ToString()));

        DeleteRangeResponse deleted = await client.Kv.DeleteAsync("text/app/a", Cancelled);
        do
            Assert.True(await changes.MoveNextAsync());
        while (changes.Current.Value is not null);

        Assert.Equal((deleted.Header.Revision, "text/app/a deleted"), (changes.Current.Revision, changes.Current.ToString()));
    }

    [Fact]
    public async Task Transaction_TextConditions()
    {
        using EtcdClient client = await fixture.ClientAsync();
        TxnResponse made = await client.Kv.Txn().If(Condition.Missing("text/txn")).Then(Operation.Put("text/txn", "1")).CommitAsync(Cancelled);
        KeyValue read = (await client.Kv.GetAsync("text/txn", Cancelled))!;

        TxnResponse changed = await client.Kv.Txn()
            .If(Condition.Unchanged(read), Condition.ValueIs("text/txn", "1")).Then(Operation.Put("text/txn", "2")).CommitAsync(Cancelled);
        TxnResponse stale = await client.Kv.Txn().If(Condition.Unchanged(read)).Then(Operation.Put("text/txn", "3")).CommitAsync(Cancelled);

        Assert.Equal((true, true, false), (made.Succeeded, changed.Succeeded, stale.Succeeded));
        Assert.Equal("2", await client.Kv.GetStringAsync("text/txn", Cancelled));
    }

    internal sealed record Job(string Name, int Tries);

    [JsonSerializable(typeof(Job))]
    internal sealed partial class JobContext : JsonSerializerContext;
}

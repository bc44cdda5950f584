using Etcd.Client;
using Etcd.Testing;

/// <summary>A number that all machines count up together: what is tested here.</summary>
public sealed class Counter(IEtcdClient etcd, string key)
{
    public async Task<int> NextAsync()
    {
        while (true)
        {
            var read = await etcd.Kv.GetAsync(key);
            int next = read is null ? 1 : int.Parse(read.ValueAsString()) + 1;
            var written = await etcd.Kv.Txn()
                .If(read is null ? Condition.Missing(key) : Condition.Unchanged(read))
                .Then(Operation.Put(key, next.ToString()))
                .CommitAsync();
            if (written.Succeeded)
                return next;
        }
    }
}

public sealed class CounterTests
{
    [Fact]
    public async Task Next_FromManyAtOnce_GivesEachNumberOnce()
    {
        await using var etcd = await EtcdTestServer.StartAsync();
        using var client = etcd.CreateClient();
        var counter = new Counter(client, "orders");

        int[] numbers = await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => counter.NextAsync()));

        Assert.Equal(Enumerable.Range(1, 20), numbers.Order());
    }
}

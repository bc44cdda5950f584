using Etcd.TestKit;

namespace Etcd.Client.Extensions.Tests.Client;

/// <summary>Waits for conditions. The limit only ends a test that has failed.</summary>
internal static class Waiting
{
    public static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public static Task Soon(this Task task) => task.WaitAsync(Wait.Limit, Cancellation);

    public static Task<T> Soon<T>(this Task<T> task) => task.WaitAsync(Wait.Limit, Cancellation);

    public static Task<T> Soon<T>(this ValueTask<T> task) => task.AsTask().Soon();

    public static Task CancelledAsync(CancellationToken token) =>
        Assert.ThrowsAsync<TaskCanceledException>(() => Task.Delay(Wait.Limit, token));

    public static Task QueuedAsync(this EtcdClient client, string name, int contenders) =>
        Wait.UntilAsync(async () => (await client.Kv.RangeAsync(KeyRange.Prefix(name + "/"), Cancellation)).Count == contenders);
}

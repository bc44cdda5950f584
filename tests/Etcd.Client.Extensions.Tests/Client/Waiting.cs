namespace Etcd.Client.Extensions.Tests.Client;

/// <summary>Waits for conditions. The limit only ends a test that has failed.</summary>
internal static class Waiting
{
    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(90);

    public static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public static Task Soon(this Task task) => task.WaitAsync(s_limit, Cancellation);

    public static Task<T> Soon<T>(this Task<T> task) => task.WaitAsync(s_limit, Cancellation);

    public static Task<T> Soon<T>(this ValueTask<T> task) => task.AsTask().Soon();

    public static Task CancelledAsync(CancellationToken token) =>
        Assert.ThrowsAsync<TaskCanceledException>(() => Task.Delay(s_limit, token));

    public static async Task UntilAsync(Func<Task<bool>> condition)
    {
        using var limit = new CancellationTokenSource(s_limit);
        while (!await condition())
            await Task.Delay(10, limit.Token);
    }

    public static Task QueuedAsync(this EtcdClient client, string name, int contenders) =>
        UntilAsync(async () => (await client.Kv.RangeAsync(KeyRange.Prefix(name + "/"), Cancellation)).Count == contenders);
}

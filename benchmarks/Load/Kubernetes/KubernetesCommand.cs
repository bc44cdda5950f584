using System.Diagnostics;
using System.Globalization;
using Etcd.Client;
using static Etcd.Benchmarks.Load.Shorthand;

namespace Etcd.Benchmarks.Load.Kubernetes;

/// <summary>The loads of <c>benchmarks/Load/kubernetes</c> and <c>large</c>.</summary>
internal static class KubernetesCommand
{
    /// <param name="cachePath">Keeps the pods' revisions from one load to the next.</param>
    public static async Task<int> RunAsync(string[] endpoints, int count, bool areRandom, string cachePath, string[] load)
    {
        using var client = new EtcdClient(
            new EtcdClientOptions { Endpoints = endpoints, Tls = ClientTls.NewOptions(), RequestTimeout = TimeSpan.FromMinutes(1) });
        var pods = new ObjectStore(client, count);
        if (load is not ["create"])
            (await File.ReadAllBytesAsync(cachePath)).CopyTo(pods.Cache);
        int status = await RunAsync(client, pods, new PodValues(areRandom), load);
        File.WriteAllBytes(cachePath, pods.Cache);
        return status;
    }

    private static async Task<int> RunAsync(EtcdClient client, ObjectStore pods, PodValues values, string[] load)
    {
        int count = pods.Count;
        switch (load)
        {
            case ["create"]:
                int created = -1;
                await WriteAsync(pods, values, (_, _) => Interlocked.Increment(ref created) is var pod && pod < count ? pod : null);
                return 0;
            case ["update", var seconds]:
                TimeSpan duration = TimeSpan.FromSeconds(Number(seconds));
                await WriteAsync(pods, values, (writer, elapsed) => elapsed < duration ? PacedUpdates.ObjectOf(writer, count) : null);
                return 0;
            case ["replace", var writes]:
                int left = Number(writes);
                await WriteAsync(pods, values, (writer, _) =>
                    Interlocked.Decrement(ref left) >= 0 ? PacedUpdates.ObjectOf(writer, count) : null);
                return 0;
            case ["list"]:
                await client.ListInPagesAsync(ObjectStore.All);
                return 0;
            case ["paced", var file, var rate]:
                using (var stopping = new CancellationTokenSource())
                {
                    Task updating = new PacedUpdates(pods, values, stopping.Token).RunAsync(Number(rate));
                    // The file says that the load has begun, and deleting it ends the load.
                    await File.WriteAllTextAsync(file, "");
                    while (File.Exists(file) && !updating.IsCompleted)
                        await Task.Delay(50);
                    await stopping.CancelAsync();
                    await updating;
                }
                return 0;
            default:
                return 2;
        }
    }

    private static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);

    /// <summary>At full speed.</summary>
    /// <param name="next">The pod that a writer is to write; null at the end.</param>
    private static async Task WriteAsync(ObjectStore pods, PodValues values, Func<int, TimeSpan, int?> next)
    {
        var time = Stopwatch.StartNew();
        int writes = 0;
        await Task.WhenAll(Enumerable.Range(0, PacedUpdates.Writers).Select(async writer =>
        {
            for (; next(writer, time.Elapsed) is { } pod; Interlocked.Increment(ref writes))
                await pods.WriteAsync(pod, values.Take(pod));
        }));
        Print("writes", writes);
        Print("rate", writes / time.Elapsed.TotalSeconds);
    }
}

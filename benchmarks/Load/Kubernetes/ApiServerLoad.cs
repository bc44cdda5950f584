using System.Diagnostics;
using Etcd.Client;
using Etcd.Protocol.Kv;
using Etcd.Protocol.Rpc;
using Google.Protobuf;
using static Etcd.Benchmarks.Load.Shorthand;

namespace Etcd.Benchmarks.Load.Kubernetes;

/// <summary>All habits of an API server at once (benchmarks/README.md#kubernetes).</summary>
internal sealed class ApiServerLoad(EtcdClient client, ObjectStore pods, PodValues values, CancellationToken stopping)
{
    public const int Writers = 40;

    private const int PodsPerNode = 100, LeaseBytes = 500;

    private static readonly TimeSpan s_leaseInterval = TimeSpan.FromSeconds(10), s_readInterval = TimeSpan.FromMilliseconds(100);

    private readonly Minutes _updates = new(), _events = new(), _lists = new(), _fullLists = new();
    private int _failed;
    private long _toCompact;

    /// <summary>Each writer has its own objects, so that none of its comparisons fails.</summary>
    public static int ObjectOf(int writer, int count) => (Random.Shared.Next(count / Writers) * Writers) + writer;

    /// <param name="compactionInterval">Null for only the updates.</param>
    public async Task RunAsync(int updatesPerSecond, TimeSpan? compactionInterval)
    {
        TimeSpan interval = TimeSpan.FromSeconds((double)Writers / updatesPerSecond);
        var updating = Task.WhenAll(Enumerable.Range(0, Writers).Select(writer => EveryAsync(interval, _updates, due =>
        {
            int pod = ObjectOf(writer, pods.Count);
            return pods.WriteAsync(pod, values.Take(pod, due));
        })));
        if (compactionInterval is { } every)
            await RunOthersAsync(every);
        await updating;
        _updates.PrintAs("update");
        _events.PrintAs("event");
        _lists.PrintAs("list");
        _fullLists.PrintAs("full_list");
        Print("failed", _failed);
    }

    private async Task RunOthersAsync(TimeSpan compactionInterval)
    {
        var nodes = new ObjectStore(client, "leases", Math.Max(pods.Count / PodsPerNode, 1));
        ByteString lease = Value(LeaseBytes);
        int namespaces = Math.Max(pods.Count / ObjectStore.NamespaceSize, 1), renewals = 0;
        await using Watcher watcher = client.Watch.Open(pods.All, new WatchOptions { PreviousKeyValue = true, ProgressNotify = true });
        await watcher.NextAsync(stopping);
        await Task.WhenAll(
            WatchAsync(watcher),
            EveryAsync(s_readInterval, waits: null, _ => ReadFromCacheAsync(watcher)),
            EveryAsync(s_leaseInterval / nodes.Count, waits: null, _ => nodes.WriteAsync(renewals++ % nodes.Count, lease)),
            EveryAsync(TimeSpan.FromSeconds(2), _lists, _ =>
                pods.ListAsync(pods.Namespace(Random.Shared.Next(namespaces)), pageSize: ObjectStore.NamespaceSize / 2)),
            EveryAsync(compactionInterval, waits: null, _ => CompactAsync()),
            EveryAsync(compactionInterval, _fullLists, _ => pods.ListAsync(pods.All, ObjectStore.NamespaceSize)));
    }

    private async Task WatchAsync(Watcher watcher)
    {
        try
        {
            while (true)
            {
                foreach (Event each in (await watcher.NextAsync(stopping)).Events)
                    _events.AddSince(PodValues.DueAt(each.Kv.Value));
            }
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            // The load is over.
        }
    }

    /// <summary>A consistent read asks for the revision, and then whether the watch has come that far.</summary>
    private async Task ReadFromCacheAsync(Watcher watcher)
    {
        await RevisionAsync();
        await watcher.RequestProgressAsync(CancellationToken.None);
    }

    /// <summary>Up to the revision of the time before.</summary>
    private async Task CompactAsync()
    {
        long revision = Interlocked.Exchange(ref _toCompact, await RevisionAsync());
        if (revision > 0)
            await client.Kv.CompactAsync(revision, isPhysical: false, CancellationToken.None);
    }

    private async Task<long> RevisionAsync() =>
        (await client.Kv.RangeAsync(new RangeRequest { Key = Text("/registry/pods"), Limit = 1 }, CancellationToken.None)).Header.Revision;

    /// <summary>Waits count from the time at which a request was due, so a stall shows in every request that it delays.</summary>
    private async Task EveryAsync(TimeSpan interval, Minutes? waits, Func<long, Task> request)
    {
        long step = (long)(interval.TotalSeconds * Stopwatch.Frequency);
        for (long due = Stopwatch.GetTimestamp() + Random.Shared.NextInt64(step); ; due += step)
        {
            if (-Stopwatch.GetElapsedTime(due) is var early && early > TimeSpan.Zero)
                await Task.Delay(early, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (stopping.IsCancellationRequested)
                return;
            long from = Math.Min(due, Stopwatch.GetTimestamp());
            try
            {
                await request(from);
            }
            catch (OperationCanceledException) when (stopping.IsCancellationRequested)
            {
                return; // The watch has ended first.
            }
            catch (EtcdClientException failure)
            {
                if (Interlocked.Increment(ref _failed) == 1)
                    await Console.Error.WriteLineAsync($"the first request that failed: {failure.Message}");
            }
            waits?.AddSince(from);
        }
    }
}

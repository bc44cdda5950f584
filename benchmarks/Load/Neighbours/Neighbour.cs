using System.Diagnostics;
using Etcd.Benchmarks.Load.Everyday;
using Etcd.Benchmarks.Load.Growth;
using Etcd.Client;
using Etcd.Protocol.Rpc;
using static Etcd.Benchmarks.Load.Shorthand;

namespace Etcd.Benchmarks.Load.Neighbours;

/// <summary>An application that does nothing wrong. It keeps its pace whether or not earlier requests have ended.</summary>
internal sealed class Neighbour(SharedCluster cluster) : IDisposable
{
    /// <summary>One step for each of the four requests takes 20 ms, and so many steps take half a second.</summary>
    private const int StepsPerConnection = 100;

    private static readonly TimeSpan s_step = TimeSpan.FromMilliseconds(5), s_patience = TimeSpan.FromSeconds(5);
    private static readonly string s_key = SharedCluster.PrefixOf(SharedCluster.Neighbour) + "key";

    private readonly EtcdClientOptions _options = cluster.OptionsOf(SharedCluster.Neighbour);
    private readonly EtcdClient _client = new(cluster.OptionsOf(SharedCluster.Neighbour));
    private readonly Lock _lock = new();
    private long _lastPutRevision;

    /// <summary>The kind of each request that has failed so far.</summary>
    public List<string> Failures { get; } = [];

    public async Task PutAsync() =>
        _lastPutRevision = (await _client.Kv.PutAsync(new PutRequest { Key = Text(s_key), Value = Value(ValueBytes) })).Header.Revision;

    /// <returns>The p99 of the puts, gets, grants and watches together, in milliseconds. Those that failed are included.</returns>
    public async Task<double> RunUntilAsync(Task end)
    {
        (string Kind, Func<Task> Send)[] requests =
        [
            ("put", PutAsync),
            ("get", () => _client.Kv.RangeAsync(s_key)),
            ("lease", () => _client.Lease.GrantAsync(TimeSpan.FromHours(1))),
            ("watch", WatchAsync),
        ];
        var durations = new Durations();
        List<Task> sent = [];
        using var pace = new PeriodicTimer(s_step);
        for (int step = 0; !end.IsCompleted && await pace.WaitForNextTickAsync(); step++)
        {
            (string kind, Func<Task> send) = requests[step % requests.Length];
            sent.Add(MeasureAsync(kind, send, durations));
            if (step % StepsPerConnection == 0)
                sent.Add(Task.Run(() => MeasureAsync("connect", ConnectAsync, durations: null)));
        }
        await Task.WhenAll(sent);
        return durations.Percentile(99) / 1000;
    }

    public void Dispose() => _client.Dispose();

    private async Task MeasureAsync(string kind, Func<Task> send, Durations? durations)
    {
        long began = Stopwatch.GetTimestamp();
        try
        {
            await send().WaitAsync(s_patience);
        }
        catch (Exception failure) when (SharedCluster.IsFailure(failure))
        {
            lock (_lock)
                Failures.Add(kind);
        }
        lock (_lock)
            durations?.AddSince(began);
    }

    /// <summary>Opens a stream, and waits for the event of the last put, which comes from history.</summary>
    private async Task WatchAsync()
    {
        await using WatchStream stream =
            await WatchStream.OpenAsync(_client, watches: 1, _ => WatchStream.On(s_key, _lastPutRevision), events: 1);
    }

    private async Task ConnectAsync()
    {
        using var client = new EtcdClient(_options);
        await client.Kv.RangeAsync(s_key);
    }
}

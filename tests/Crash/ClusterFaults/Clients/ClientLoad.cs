using System.Diagnostics;
using ClusterFaults.History;
using ClusterFaults.Hosts;
using Etcd.Client;
using Etcd.Protocol.Kv;
using Etcd.Protocol.Rpc;
using Etcd.TestKit;

namespace ClusterFaults.Clients;

/// <summary>Applications that write, watch, keep leases and compete for one lock, at a pace that takes little processor time.</summary>
/// <remarks>Each watch is opened once and catches nothing: to resume it is the library's job. The first application knows only one member, so it
/// loses its leases while the others go on.</remarks>
internal sealed class ClientLoad : IAsyncDisposable
{
    private const int Applications = 3, TtlSeconds = 3;
    private const string LastKey = "last", LeasedKeys = "leased/";
    private static readonly TimeSpan s_step = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan s_patience = TimeSpan.FromMinutes(2);

    private readonly CancellationTokenSource _stopWork = new(), _stopWatches = new();
    private readonly List<EtcdClient> _clients = [];
    private readonly List<Task> _workers = [], _watches = [];
    private readonly long[] _watched = new long[2 * Applications];
    private int _values;

    /// <param name="cluster">With authentication on, and no key written yet.</param>
    public ClientLoad(TestCluster cluster)
    {
        for (int i = 0; i < Applications; i++)
        {
            var options = new EtcdClientOptions
            {
                Endpoints = i == 0 ? [cluster.Members[0].Endpoint] : cluster.Endpoints.Split(','),
                Credentials = TestCluster.User,
                RequestTimeout = TimeSpan.FromSeconds(2),
                OnFailedAttempt = History.Record,
            };
            // One watch shares its stream with those of locks and sessions. The other has a client whose token expires because no call uses it.
            EtcdClient client = new(options), idle = new(options);
            _clients.AddRange(client, idle);
            foreach (EtcdClient watching in new[] { idle, client })
            {
                History.Watches.Add([]);
                _watches.Add(WatchAsync(watching, _watches.Count, History.Watches[^1]));
            }
            _workers.AddRange(RepeatAsync(() => WriteAsync(client)), RepeatAsync(() => KeepLeaseAsync(client)), RepeatAsync(() => CompeteAsync(client)));
        }
    }

    public ClientHistory History { get; } = new();

    /// <summary>Waits until the lock has been held again and every watch has reported more.</summary>
    public Task ProgressAsync()
    {
        (int holds, long revision) = (History.Holds.Count, _watched.Max());
        return WaitForAsync("the lock or a watch makes no progress", () => Task.FromResult(History.Holds.Count > holds + 1 && _watched.Min() > revision));
    }

    /// <summary>Compacts what every watch has reported.</summary>
    public Task CompactAsync() => TryAsync(() => _clients[^2].Kv.CompactAsync(_watched.Min(), isPhysical: false));

    /// <summary>Stops the work, and waits until all leases have ended and the watches have reported it.</summary>
    public async Task FinishAsync()
    {
        await _stopWork.CancelAsync();
        await Task.WhenAll(_workers).WaitAsync(s_patience);
        KvClient keys = _clients[0].Kv;
        await WaitForAsync("leases do not end", async () => (await keys.RangeAsync(KeyRange.Prefix(LeasedKeys))).Count == 0);
        await WaitForAsync("the last write fails", async () => await keys.PutAsync(LastKey, "") is not null);
        await Task.WhenAll(_watches).WaitAsync(s_patience);
    }

    public async ValueTask DisposeAsync()
    {
        await _stopWork.CancelAsync();
        await _stopWatches.CancelAsync();
        await Task.WhenAll([.. _workers, .. _watches]).WaitAsync(s_patience).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _clients.ForEach(static client => client.Dispose());
        _stopWork.Dispose();
        _stopWatches.Dispose();
    }

    private async Task WatchAsync(EtcdClient client, int index, List<(Change, long)> seen)
    {
        await foreach (WatchResponse response in client.Watch.WatchAsync(KeyRange.All, new WatchOptions { StartRevision = 1 }, _stopWatches.Token))
        {
            foreach (Event each in response.Events)
            {
                var change = new Change(each.Kv.ModRevision, each.Kv.Key.ToStringUtf8(), each.Type == Event.Types.EventType.Delete ? null : each.Kv.Value.ToStringUtf8());
                seen.Add((change, Stopwatch.GetTimestamp()));
                _watched[index] = change.Revision;
                if (change.Key == LastKey)
                    return;
            }
        }
    }

    private async Task WriteAsync(EtcdClient client)
    {
        string value = $"value {Interlocked.Increment(ref _values)}";
        try
        {
            History.Writes[value] = (await client.Kv.PutAsync("data", value)).Header.Revision;
        }
        catch (EtcdClientException problem)
        {
            History.Writes[value] = problem.MayHaveBeenCarriedOut ? null : 0;
        }
    }

    private async Task KeepLeaseAsync(EtcdClient client)
    {
        await using Session session = await Session.StartAsync(client, TtlSeconds);
        string key = $"{LeasedKeys}{session.LeaseId:x}";
        session.Lost.Register(() => History.SessionEnds[key] = Stopwatch.GetTimestamp());
        await session.PutAsync(key, "");
        long until = await RelyOnAsync(session, steps: 30);
        History.Leases.Enqueue((key, until, session.Lost.IsCancellationRequested));
        // Every other lease is left to expire.
        if (History.Leases.Count % 2 == 0)
            await session.OrphanAsync();
    }

    // The session stays in use after errors, so that what a failed call leaves in the queue meets the next call.
    private async Task CompeteAsync(EtcdClient client)
    {
        await using Session session = await Session.StartAsync(client, TtlSeconds);
        var mutex = new EtcdMutex(session, LeasedKeys + "lock");
        while (!session.Lost.IsCancellationRequested && !_stopWork.IsCancellationRequested)
        {
            await TryAsync(async () =>
            {
                await mutex.LockAsync();
                long from = Stopwatch.GetTimestamp(), until = await RelyOnAsync(session, steps: 2);
                if (until > from)
                    History.Holds.Enqueue((mutex.FencingToken, from, until));
                await mutex.UnlockAsync();
            });
            await Task.Delay(s_step);
        }
    }

    /// <returns>The start of the last step that the session survived, or 0. One step allows for timers that fire late on a busy machine.</returns>
    private async Task<long> RelyOnAsync(Session session, int steps)
    {
        long until = 0;
        for (int i = 0; i < steps && !_stopWork.IsCancellationRequested; i++)
        {
            long start = Stopwatch.GetTimestamp();
            await Task.Delay(s_step / 2);
            await Task.Delay(s_step / 2); // After a stall of the whole process, the session's timer gets its turn here.
            if (session.Lost.IsCancellationRequested)
                break;
            until = start;
        }
        return until;
    }

    private async Task RepeatAsync(Func<Task> work)
    {
        while (!_stopWork.IsCancellationRequested)
        {
            await TryAsync(work);
            await Task.Delay(s_step);
        }
    }

    private async Task WaitForAsync(string problem, Func<Task<bool>> condition)
    {
        await Wait.UntilAsync(async () =>
        {
            await Task.WhenAll(_workers.Concat(_watches).Where(static task => task.IsFaulted || task.IsCanceled));
            bool holds = false;
            await TryAsync(async () => holds = await condition());
            return holds ? null : $"{problem}: {History}; watches at {string.Join(", ", _watched)}";
        });
    }

    private static async Task TryAsync(Func<Task> work)
    {
        try
        {
            await work();
        }
        catch (EtcdClientException)
        {
            // Calls fail during faults. An exception of any other type fails the test.
        }
    }
}

using System.Collections.Concurrent;
using ClusterFaults.Hosts;
using Etcd.Client;
using Etcd.TestKit;
using Etcd.TestKit.Histories;

namespace ClusterFaults.History;

/// <summary>Clients that write and read while faults happen, an operator who looks after the cluster, and one watcher per member that
/// follows every change.</summary>
/// <remarks>Keys are named after the revision at which the load began, so several loads, one after the other, are judged each by
/// itself.</remarks>
internal sealed class Load : IAsyncDisposable
{
    private const int HastyWriters = 3;

    private readonly TestCluster _cluster;
    private readonly CancellationTokenSource _stopping = new();
    private readonly CancellationTokenSource _abandoned = new();
    private readonly ConcurrentBag<Recorded> _operations = [];
    private readonly ConcurrentQueue<string> _faults = new();
    private readonly KeyWorker[] _workers;
    private readonly ConcurrentQueue<HastyWrite> _hastyWrites = new();
    private readonly Follower[] _followers;
    private readonly Operator _operator;
    private readonly Task _working;
    private readonly Task _following;

    private Load(TestCluster cluster, int clients, long revision, bool hasOperator)
    {
        _cluster = cluster;
        _followers = [.. cluster.Members.Select(member => new Follower(cluster, member, revision, _faults))];
        _workers = [.. Enumerable.Range(0, clients).Select(client => new KeyWorker(cluster, client, clients, $"{revision}/", _operations))];
        _operator = new Operator(cluster, () => SeenUpTo);
        IEnumerable<HastyWriter> hasty = Enumerable.Range(0, HastyWriters).Select(writer => new HastyWriter(cluster, writer, $"{revision}/", _hastyWrites));
        _working = Task.WhenAll([
            .. _workers.Select(worker => Task.Run(() => worker.RunAsync(_stopping.Token))),
            .. hasty.Select(writer => Task.Run(() => writer.RunAsync(_stopping.Token))),
            hasOperator ? Task.Run(() => _operator.RunAsync(_stopping.Token)) : Task.CompletedTask,
        ]);
        _following = Task.WhenAll(_followers.Select(follower => Task.Run(() => follower.RunAsync(_abandoned.Token))));
    }

    /// <summary>Requests answered so far.</summary>
    public int Answered => _operations.Count;

    /// <summary>Those of them that put a value.</summary>
    public IEnumerable<Recorded> Puts => _operations.Where(static operation => operation is { IsWrite: true, Value: not null });

    /// <summary>Requests that ended without an answer: they may or may not have happened.</summary>
    public long Unanswered => _workers.Sum(static worker => worker.Unanswered);

    /// <summary>By revision, as one member's watcher saw them.</summary>
    public IReadOnlyDictionary<long, Change> Changes => _followers[0].Seen;

    /// <summary>The revision up to which every watcher has seen all changes.</summary>
    public long SeenUpTo => _followers.Min(static follower => follower.SeenUpTo);

    /// <param name="cluster">Whole, for the moment.</param>
    public static async Task<Load> StartAsync(TestCluster cluster, int clients, bool hasOperator = true)
    {
        using EtcdClient client = cluster.Connect(cluster.Members[0], TimeSpan.FromSeconds(10));
        return new Load(cluster, clients, (await client.Kv.RangeAsync("health", CancellationToken.None)).Header.Revision, hasOperator);
    }

    /// <summary>Waits until so many more requests were answered.</summary>
    public Task ProgressAsync(int requests)
    {
        int goal = Answered + requests;
        return Wait.UntilAsync(() => Answered >= goal, $"{requests} responses", () => $"{goal - Answered} are missing\n{_cluster.Logs}");
    }

    /// <summary>Ends the load and judges what was seen; the cluster must be whole again.</summary>
    /// <returns>One sentence per contradiction.</returns>
    public async Task<IReadOnlyList<string>> FinishAsync()
    {
        await _stopping.CancelAsync();
        await _working;
        using EtcdClient client = _cluster.Connect(_cluster.Members[0], TimeSpan.FromSeconds(10));
        long last = (await client.Kv.PutAsync("end", "of the load", CancellationToken.None)).Header.Revision;
        await Wait.UntilAsync(
            () => SeenUpTo >= last, $"all watchers reach revision {last}",
            () => string.Join('\n', [.. _followers.Select(static each => $"{each.Name} is at {each.SeenUpTo}"), .. _faults]));
        var faults = new List<string>(_faults);
        if (await _operator.LeaseFaultAsync(client) is { } lease)
            faults.Add(lease);
        IReadOnlyDictionary<long, Change> changes = _followers[0].Seen;
        foreach (Follower other in _followers.Skip(1))
        {
            foreach (long revision in changes.Keys.Union(other.Seen.Keys).Where(revision => changes.GetValueOrDefault(revision) != other.Seen.GetValueOrDefault(revision)).Take(3))
                faults.Add($"the watchers of {_followers[0].Name} and {other.Name} differ at revision {revision}: {changes.GetValueOrDefault(revision)} and {other.Seen.GetValueOrDefault(revision)}");
        }
        faults.AddRange(HistoryCheck.Judge(_operations, changes));
        IEnumerable<(long, string)> values = changes.Values.Where(static change => change.Value is not null).OrderBy(static change => change.Revision).Select(static change => (change.Revision, change.Value!));
        faults.AddRange(HastyWriteJudge.Judge(_hastyWrites, values).Select(static found => $"{found.Promise}: {found.Words}"));
        return faults;
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _abandoned.CancelAsync();
        await Task.WhenAll(_working, _following);
        _stopping.Dispose();
        _abandoned.Dispose();
    }
}

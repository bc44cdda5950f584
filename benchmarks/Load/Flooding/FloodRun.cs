using System.Collections.Concurrent;
using Etcd.Client;
using Etcd.Protocol.Rpc;

namespace Etcd.Benchmarks.Load.Flooding;

/// <summary>New members, the floods against one of them, a <see cref="SteadyClient"/> on each, and the verdict.</summary>
internal sealed class FloodRun : IDisposable
{
    /// <summary>How much longer than asked a run may take, so that each flood completes its first wave.</summary>
    private static readonly TimeSpan s_overtime = TimeSpan.FromSeconds(30);

    /// <summary>For the start, and for the checks afterwards, which hash databases of gigabytes.</summary>
    private static readonly TimeSpan s_stepLimit = TimeSpan.FromMinutes(2);

    private readonly FloodOptions _options;
    private readonly FloodKind[] _kinds;
    private readonly MemberProcess[] _members;
    private readonly SteadyClient[] _clients;
    private readonly ConcurrentQueue<string> _failures = [];
    private readonly CancellationTokenSource _over = new();
    private Flood[] _floods = [];

    public FloodRun(FloodOptions options, FloodKind[] kinds)
    {
        (_options, _kinds) = (options, kinds);
        _members = MemberProcess.StartCluster(options);
        bool mayBeFull = kinds.Any(static kind => kind.FillsMemory);
        _clients = [.. _members.Select(member => new SteadyClient(member, options.Patience, mayBeFull, _failures.Enqueue))];
    }

    public bool HasFailed => !_failures.IsEmpty;

    public async Task RunAsync()
    {
        Task[] watching = [.. _members.Select(WatchAsync)];
        if (await TryAsync("starting", s_stepLimit, StartAsync) && await TryAsync("flooding", Timeout.InfiniteTimeSpan, FloodAsync))
            await TryAsync("afterwards", s_stepLimit, VerifyAsync);
        // A call can fail a moment before the exit that caused it is seen.
        if (HasFailed)
            await Task.WhenAny([Task.Delay(200), .. watching]);
        await _over.CancelAsync();
        await Task.WhenAll(watching);
    }

    public string Row()
    {
        MemoryPeaks[] peaks = [.. _members.Select(static member => member.Peaks)];
        MemoryPeaks largest = peaks.MaxBy(static peak => peak.LargestUseBytes)!;
        int rejectedPuts = _clients.Sum(static client => client.RejectedPuts);
        string[] cells =
        [
            string.Join(" + ", _kinds.Select(static kind => kind.Name)),
            string.Join(" + ", _floods.Select(static flood => flood.Summary)),
            $"{_clients.Sum(static client => client.Acknowledged.Count)}{(rejectedPuts > 0 ? $", {rejectedPuts} rejected" : "")}",
            $"{_clients.Max(static client => client.LongestWait).TotalMilliseconds:F0}",
            Megabytes(peaks.Max(static peak => peak.AccountedBytes)),
            $"{largest.LargestUse} {Megabytes(largest.LargestUseBytes)}".Trim(),
            Megabytes(peaks.Max(static peak => peak.LiveHeapBytes)),
            Megabytes(peaks.Max(static peak => peak.ResidentBytes)),
            HasFailed ? $"FAILED: {string.Join("; ", _failures.Distinct().Take(6))}".ReplaceLineEndings(" ") : "ok",
        ];
        return $"| {string.Join(" | ", cells)} |";
    }

    public void Dispose()
    {
        foreach (IDisposable part in (IDisposable[])[.. _members, .. _floods, .. _clients])
            part.Dispose();
    }

    private static string Megabytes(long bytes) => bytes > 0 ? $"{bytes >> 20}" : "–";

    private async Task WatchAsync(MemberProcess member)
    {
        if (await member.WatchAsync(_over.Token) is not { } exit)
            return;
        _failures.Enqueue(exit);
        await _over.CancelAsync();
    }

    private async Task<bool> TryAsync(string step, TimeSpan limit, Func<CancellationToken, Task> run)
    {
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(_over.Token);
        patience.CancelAfter(limit);
        try
        {
            await run(patience.Token);
            return true;
        }
        catch (Exception problem) when (problem is OperationCanceledException or EtcdClientException or IOException or HttpRequestException)
        {
            string cause = patience.IsCancellationRequested ? $"not done within {limit.TotalSeconds} s" : problem.Message;
            if (!_over.IsCancellationRequested)
                _failures.Enqueue($"{step}: {cause}");
            return false;
        }
    }

    private async Task StartAsync(CancellationToken cancellationToken)
    {
        await Task.WhenAll(_members.Select(member => member.WaitForHealthAsync(cancellationToken)));
        await Task.WhenAll(_clients.Select(client => client.ConnectAsync(cancellationToken)));
        int leader = await ClusterLoads.LeaderAsync([.. _members.Select(static member => member.Endpoint)]).WaitAsync(cancellationToken);
        string target = _members[(leader + (_options.IsAtFollower ? 1 : 0)) % _members.Length].Endpoint;
        int mostConnections = FloodClients.MostConnections / _kinds.Length;
        _floods = [.. _kinds.Select((kind, place) => new Flood(kind, target, $"f{place}", _options, mostConnections))];
        foreach (Flood flood in _floods)
            await flood.PrepareAsync(cancellationToken);
    }

    private async Task FloodAsync(CancellationToken cancellationToken)
    {
        using var flooding = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Task running = Task.WhenAll(
        [
            .. _clients.Select(client => Task.Run(() => client.RunAsync(flooding.Token), CancellationToken.None)),
            .. _floods.Select(flood => Task.Run(() => flood.RunAsync(flooding.Token), CancellationToken.None)),
        ]);
        await Task.WhenAny(Task.Delay(_options.Length, cancellationToken));
        await Task.WhenAny(Task.WhenAll(_floods.Select(static flood => flood.FirstWave)), Task.Delay(s_overtime, cancellationToken));
        await flooding.CancelAsync();
        await running;
        cancellationToken.ThrowIfCancellationRequested();
        foreach (string failure in _floods.Select(flood => flood.Judge(isAlone: _floods.Length == 1)).OfType<string>())
            _failures.Enqueue(failure);
    }

    private async Task VerifyAsync(CancellationToken cancellationToken)
    {
        string[] acknowledged = [.. _clients.SelectMany(static client => client.Acknowledged)];
        long[] revisions = await Task.WhenAll(_clients.Select(client => client.VerifyAsync(acknowledged, cancellationToken)));
        if (_members.Length > 1)
        {
            HashKVResponse[] hashes = await Task.WhenAll(_clients.Select(client => client.HashAsync(revisions.Min(), cancellationToken)));
            if (hashes.DistinctBy(static hash => hash.Hash).Skip(1).Any())
                _failures.Enqueue($"the members' hashes at revision {revisions.Min()} differ");
        }
        foreach (Flood flood in _floods)
            await flood.CleanUpAsync(cancellationToken);
        await Task.WhenAll(_clients.Select(client => client.FinishAsync(cancellationToken)));
    }
}

using Etcd.Store.Comparing;

namespace ApiResponses;

/// <summary>A difference that no row of <see cref="ListedDifferences"/> explains.</summary>
/// <param name="Kind">Stays the same while the steps are shrunk.</param>
internal sealed record Failure(string Kind, string Detail);

/// <summary>Two mixed clusters that get the same steps: one through our member, and one through Go's.</summary>
internal sealed class DifferentialRun(GoProgram go, bool usesCertificates) : IDisposable
{
    private readonly MixedCluster[] _clusters = [new(go, usesCertificates), new(go, usesCertificates)];

    public ObservedState State { get; } = new();

    public List<Step> Done { get; } = [];

    /// <summary>How many calls had each outcome.</summary>
    public Dictionary<string, int> Counts { get; } = [];

    /// <param name="comparesAfter">Whether the databases are compared after so many steps. They always are at the end.</param>
    /// <returns>The first failure, or null.</returns>
    /// <exception cref="TimeoutException">The outcome of a call is unknown, so the run says nothing.</exception>
    public async Task<Failure?> RunAsync(IEnumerable<Step> steps, Func<int, bool> comparesAfter)
    {
        try
        {
            await Task.WhenAll(_clusters.Select(static cluster => cluster.StartAsync()));
            foreach (Step step in steps)
            {
                Done.Add(step);
                if (step is Restart restart)
                    await Task.WhenAll(_clusters.Select(cluster => cluster.RestartAsync(restart)));
                else if (await SendAsync((Call)step) is { } failure)
                    return failure;
                if (comparesAfter(Done.Count) && await CompareAsync() is { } split)
                    return split;
            }
            return await CompareAsync();
        }
        catch (Exception lost) when (lost is HttpRequestException or TimeoutException or InvalidOperationException)
        {
            // A process closes its connections a moment before it has exited.
            if (!SpinWait.SpinUntil(() => _clusters.Any(static cluster => cluster.Crash is not null), TimeSpan.FromSeconds(1)))
                throw;
            Side side = _clusters[(int)Side.Ours].Crash is null ? Side.Go : Side.Ours;
            return new Failure($"crash, through {side}", _clusters[(int)side].Crash!);
        }
    }

    public void Dispose() => Array.ForEach(_clusters, static cluster => cluster.Dispose());

    private async Task<Failure?> SendAsync(Call call)
    {
        // The leader responds to these from its own state, which may be behind that of the member that took the last call.
        if (call.Method is "LeaseKeepAlive" or "LeaseTimeToLive")
            await Task.WhenAll(_clusters.Select(static cluster => cluster.SettleAsync()));
        var exchange = new Exchange(call, await _clusters[(int)Side.Ours].SendAsync(Side.Ours, call), go.Release, State);
        string? unsent = ListedDifferences.FindBeforeSending(exchange);
        Response? theirs = unsent is null ? await _clusters[(int)Side.Go].SendAsync(Side.Go, call) : null;
        State.Observe(call, exchange.Ours);
        if (theirs is not null && Responses.AreEqual(exchange.Ours, theirs))
            return Count(theirs.IsOk ? $"equal: {call.Method}" : "equal: rejected");
        if (exchange.Ours.IsOk && theirs is not { IsOk: true })
            await CatchUpAsync(_clusters[(int)Side.Go], Side.Ours, call);
        if (exchange.IsUndecodable && theirs is { IsOk: true })
            await CatchUpAsync(_clusters[(int)Side.Ours], Side.Go, call);
        if (theirs is null)
            return Count($"not sent to Go: {unsent}");
        if (ListedDifferences.Find(exchange, theirs) is { } listed)
            return Count($"differs: {listed}");
        return new Failure(
            $"{call.Method}: ours \"{exchange.Ours.Error}\", Go \"{theirs.Error}\"", $"ours {exchange.Ours}\nGo   {theirs}");
    }

    /// <summary>Keeps the two clusters alike after a request that only one program has accepted.</summary>
    private static async Task CatchUpAsync(MixedCluster cluster, Side accepting, Call call)
    {
        await cluster.SettleAsync();
        await cluster.SendAsync(accepting, call);
        await cluster.SettleAsync();
    }

    private async Task<Failure?> CompareAsync()
    {
        IReadOnlyList<Difference>[] found = await Task.WhenAll(_clusters.Select(static cluster => cluster.CompareAsync()));
        return Array.FindIndex(found, static each => each.Count > 0) is >= 0 and var side
            ? new Failure($"the members differ, through {(Side)side}", string.Join("; ", found[side]))
            : null;
    }

    private Failure? Count(string outcome)
    {
        Counts[outcome] = Counts.GetValueOrDefault(outcome) + 1;
        return null;
    }
}

using System.Diagnostics;

namespace Etcd.Benchmarks.Load.Sickness;

/// <summary>One fault on a new cluster, which gives one row of the table of <c>benchmarks/Load/sick</c>.</summary>
internal sealed class FaultTrial(SickCluster cluster, LocalClients clients, Fault fault)
{
    private const double WarmUpSeconds = 1, HealthySeconds = 2, SettlingSeconds = 5;

    /// <summary>A median is normal up to this multiple of the healthy cluster's.</summary>
    private const double NormalFactor = 3;

    /// <summary>Above this healthy median, a put that waits for the fault could pass as normal.</summary>
    private const double SlowestHealthyMs = 40;

    private static readonly SampleKind[] s_kinds = Enum.GetValues<SampleKind>();

    private long _began;
    private int _sick;

    /// <summary>Prints the row's cells, and to standard error the start of the fault and each failed request.</summary>
    public async Task RunAsync(TimeSpan length)
    {
        using var ending = new CancellationTokenSource();
        Task load = clients.RunAsync(ending.Token);
        // The driver's first requests wait for handshakes and for its compiler, which must not count as the healthy latency.
        await clients.FirstEvent.WaitAsync(TimeSpan.FromMinutes(1), CancellationToken.None);
        await ClusterLoads.LeaderAsync(cluster.Endpoints);
        await Task.Delay(TimeSpan.FromSeconds(WarmUpSeconds + HealthySeconds), CancellationToken.None);
        ulong firstTerm = await cluster.TermAsync();
        int leader = await ClusterLoads.LeaderAsync(cluster.Endpoints);
        (_sick, _began) = (fault.StrikesLeader ? leader : (leader + 1) % SickCluster.Size, Stopwatch.GetTimestamp());
        await Console.Error.WriteLineAsync($"{DateTime.UtcNow:O}: m{leader} leads, and m{_sick} becomes sick");
        Task striking = fault.RunAsync(new Victim(cluster, _sick, leader, ending.Token));
        await Task.Delay(length, CancellationToken.None);
        await ending.CancelAsync();
        cluster.Heal();
        await Task.WhenAll(striking, load);

        foreach (Sample one in Failed())
            await Console.Error.WriteLineAsync($"{one.Kind} at m{one.Member}, {Age(one):F3} s, {one.Milliseconds:F0} ms: {one.Failure}");
        Console.WriteLine(string.Join(
            " | ", Format(HealthyMedian), Cells(atSick: true), Cells(atSick: false), await cluster.TermAsync() - firstTerm,
            $"{clients.Lost.Count}; {clients.Repeated.Count}; {clients.StaleReads}", string.Join(", ", Misses().DefaultIfEmpty("met"))));
    }

    private static string Format(Func<SampleKind, double> median) =>
        string.Join("; ", s_kinds.Select(median).Select(static ms => ms < 10 ? $"{ms:F1}" : $"{ms:N0}"));

    private string Cells(bool atSick) =>
        $"{Format(kind => SettledMedian(kind, atSick))} | {Failed().Count(one => (one.Member == _sick) == atSick)}";

    private IEnumerable<string> Misses()
    {
        if (clients.Lost.Count + clients.Repeated.Count + clients.StaleReads > 0)
            yield return "wrong data";
        if (Failed().Any())
            yield return "failures";
        if (HealthyMedian(SampleKind.Put) > SlowestHealthyMs)
            yield return "machine too busy";
        if (IsSlow(atSick: true, fault.SickExtraMs))
            yield return "sick member slow";
        if (IsSlow(atSick: false, fault.OthersExtraMs))
            yield return "others slow";
    }

    private bool IsSlow(bool atSick, double extraMs) =>
        s_kinds.Any(kind => SettledMedian(kind, atSick) > (NormalFactor * HealthyMedian(kind)) + extraMs);

    private IEnumerable<Sample> Failed() => clients.Samples.Where(one => one.Failure is not null && Age(one) >= -HealthySeconds);

    private double HealthyMedian(SampleKind kind) => Median(kind, one => Age(one) is >= -HealthySeconds and < 0);

    /// <summary>Events count only for puts through a healthy member, so that they show the delay at the watcher's member.</summary>
    private double SettledMedian(SampleKind kind, bool atSick) => Median(
        kind, one => Age(one) >= SettlingSeconds && (one.Member == _sick) == atSick && (kind != SampleKind.Event || one.Sender != _sick));

    private double Median(SampleKind kind, Func<Sample, bool> counts)
    {
        double[] sorted = [.. clients.Samples.Where(one => one.Kind == kind && counts(one)).Select(static one => one.Milliseconds).Order()];
        return sorted.Length > 0 ? sorted[sorted.Length / 2] : double.PositiveInfinity;
    }

    /// <summary>Seconds from the start of the fault to the request.</summary>
    private double Age(Sample sample) => Stopwatch.GetElapsedTime(_began, sample.Sent).TotalSeconds;
}

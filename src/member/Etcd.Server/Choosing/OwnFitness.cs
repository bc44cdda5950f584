using System.Runtime.CompilerServices;
using Etcd.Server.Peers;
using Etcd.Store.Membership;

namespace Etcd.Server.Choosing;

/// <summary>Measures this member's <see cref="Fitness"/>. Thread-safe.</summary>
/// <param name="mayLead">As <see cref="Fitness.MayLead"/>.</param>
internal sealed class OwnFitness(
    ulong memberId, Cluster cluster, Vitals vitals, Func<bool> mayLead, PeerQuestions peers, MemberOptions options, TimeProvider clock,
    CancellationToken stopping)
{
    private readonly Lock _lock = new();
    private Task<Fitness>? _measuring;

    /// <summary>Two of these fit into the election timeout that the leader waits for a report.</summary>
    public TimeSpan PingLimit => options.ElectionTimeout * 0.4;

    /// <summary>Callers share a measurement that is under way, so no number of questions makes this member flood the others.</summary>
    public Task<Fitness> MeasureAsync()
    {
        lock (_lock)
            return _measuring is { IsCompleted: false } running ? running : _measuring = MeasureAnewAsync();
    }

    private async Task<Fitness> MeasureAnewAsync()
    {
        StoredMember[] others = [.. cluster.Current.Members.Where(member => member.Id != memberId)];
        TimeSpan?[] times = await Task.WhenAll(others.Select(MeasureRoundTripAsync));
        var roundTrips = others.Zip(times).Where(static each => each.Second is not null)
            .ToDictionary(static each => each.First.Id, static each => each.Second!.Value);
        (long? millicores, bool isThrottled) = vitals.MeasureCpuLimit();
        return new Fitness(options.LeaderPriority, mayLead(), vitals.Disk, vitals.Cpu, roundTrips)
        {
            Millicores = millicores,
            IsThrottled = isThrottled,
        };
    }

    /// <summary>A slow ping is repeated, because it may have had to open a connection.</summary>
    private async Task<TimeSpan?> MeasureRoundTripAsync(StoredMember member)
    {
        TimeSpan? first = await PingAsync(member);
        return first > LeaderRule.Tolerance(options) / 5 && await PingAsync(member) is { } second && second < first ? second : first;
    }

    private async Task<TimeSpan?> PingAsync(StoredMember member) =>
        (await peers.AskAsync("a response to a ping", member.Id, member.PeerUrls, PingLimit, async (calls, url, token) =>
        {
            long began = clock.GetTimestamp();
            await calls.PingAsync(url, memberId, token);
            return new StrongBox<TimeSpan>(clock.GetElapsedTime(began));
        }, stopping))?.Value;
}

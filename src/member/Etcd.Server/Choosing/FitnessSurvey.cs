using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Etcd.Server.Loop;
using Etcd.Server.Peers;
using Etcd.Store.Membership;

namespace Etcd.Server.Choosing;

/// <summary>Collects the fitness of all members for the leader. Thread-safe.</summary>
internal sealed class FitnessSurvey
{
    private readonly ulong _memberId;
    private readonly Cluster _cluster;
    private readonly OwnFitness _own;
    private readonly PeerQuestions _peers;
    private readonly MemberOptions _options;
    private readonly TimeProvider _clock;

    // When each member last responded to a heartbeat. A box is written without the dictionary's lock.
    private readonly ConcurrentDictionary<ulong, StrongBox<long>> _heard = new();

    public FitnessSurvey(
        ulong memberId, Cluster cluster, RaftView view, OwnFitness own, PeerQuestions peers, MemberOptions options, TimeProvider clock)
    {
        (_memberId, _cluster, _own, _peers, _options, _clock) = (memberId, cluster, own, peers, options, clock);
        view.HeartbeatAnswered += (id, _) => Volatile.Write(ref _heard.GetOrAdd(id, static _ => new()).Value, clock.GetTimestamp());
    }

    /// <summary>Counts the other members that have stopped responding to heartbeats.</summary>
    public int CountSilent() => _cluster.Current.Members.Count(member => member.Id != _memberId && !IsHeard(member.Id));

    /// <param name="hasFasterDisk">Asked about a member that makes no report, such as one of Go's.</param>
    public async Task<LeaderRule> RunAsync(Func<ulong, bool> hasFasterDisk, CancellationToken cancellationToken)
    {
        ClusterView cluster = _cluster.Current;
        Fitness own = await _own.MeasureAsync();
        StoredMember[] reached = [.. cluster.Members.Where(member => own.RoundTrips.ContainsKey(member.Id))];
        Fitness?[] responses = await Task.WhenAll(reached.Select(member => _peers.AskAsync(
            "the fitness", member.Id, member.PeerUrls, _options.ElectionTimeout,
            async (calls, url, token) => await calls.FitnessAsync(url, token) ?? Assume(member.Id, own, hasFasterDisk(member.Id)),
            cancellationToken)));
        var reports = reached.Zip(responses).Where(static each => each.Second is not null)
            .ToDictionary(static each => each.First.Id, static each => each.Second!);
        reports[_memberId] = WithHeardMembers(own, cluster);
        return new LeaderRule(cluster, _memberId, reports, _options);
    }

    /// <summary>Finds the successors of a leader that has to go, the best first.</summary>
    /// <returns>Empty if the rule is switched off, or the member has stopped.</returns>
    public async Task<IReadOnlyList<ulong>> RankVotersAsync()
    {
        if (!_options.MovesLeaderByRule)
            return [];
        try
        {
            return [.. (await RunAsync(static _ => false, CancellationToken.None)).Candidates.Select(static voter => voter.Id)];
        }
        catch (OperationCanceledException)
        {
            return [];
        }
    }

    /// <summary>A member that makes no report is taken to be like the leader, except where the leader has seen better.</summary>
    private static Fitness Assume(ulong id, Fitness leader, bool hasFasterDisk) => leader with
    {
        IsReported = false,
        Priority = 0,
        MayLead = true,
        Disk = hasFasterDisk ? TimeSpan.Zero : leader.Disk,
        RoundTrips = leader.RoundTrips.Where(link => link.Key != id).ToDictionary(),
    };

    /// <summary>A member that responds to heartbeats is reached, even if it was too slow for a ping.</summary>
    private Fitness WithHeardMembers(Fitness own, ClusterView cluster)
    {
        var roundTrips = own.RoundTrips.ToDictionary();
        foreach (StoredMember member in cluster.Members.Where(member => IsHeard(member.Id)))
            roundTrips.TryAdd(member.Id, _own.PingLimit);
        return own with { RoundTrips = roundTrips };
    }

    private bool IsHeard(ulong id) =>
        _heard.TryGetValue(id, out StrongBox<long>? at) && _clock.GetElapsedTime(Volatile.Read(ref at.Value)) < _options.ElectionTimeout;
}

using Etcd.Foundation.Health;
using Etcd.Foundation.Logging;
using Etcd.Raft;
using Etcd.Server.Applying;
using Etcd.Server.Loop;
using Etcd.Server.Membership;
using Etcd.Server.Peers;
using Etcd.Server.Workers;
using Etcd.Store;
using Etcd.Store.Membership;

namespace Etcd.Server.Choosing;

/// <summary>Creates and connects the parts that measure a member and decide who leads.</summary>
internal sealed class ChoiceParts
{
    private readonly FitnessHealth _health;
    private readonly LeaderChoice _choice;
    private readonly CancellationToken _stopping;

    public ChoiceParts(
        ulong memberId, StoreRooms rooms, RaftView view, LoopInbox inbox, Connections connections, PeerQuestions peers, Func<bool> mayLead,
        Func<CancellationToken, Task<RaftStatus>> askStatus, LeaseClock leaseClock, MemberOptions options, TimeProvider clock, Logger log,
        CancellationToken stopping)
    {
        Cluster cluster = rooms.Cluster;
        Logger ownLog = log.For("server/leadership");
        Stalls = new StallWatch(options, clock, log.For("server/stalls"));
        Vitals = new Vitals(options, Stalls, () => rooms.Backend.CommitTime, clock);
        Fitness = new OwnFitness(memberId, cluster, Vitals, mayLead, peers, options, clock, stopping);
        var survey = new FitnessSurvey(memberId, cluster, view, Fitness, peers, options, clock);
        _health = new FitnessHealth(cluster, view, Vitals, options, clock);
        _choice = new LeaderChoice(
            memberId, view, inbox, Vitals, survey, _health, connections, askStatus, leaseClock, options, clock, ownLog);
        Calls = new LeadershipCalls(memberId, cluster, view, inbox, connections, survey.RankVotersAsync, askStatus, options, clock, ownLog);
        _stopping = stopping;
    }

    public StallWatch Stalls { get; }

    public Vitals Vitals { get; }

    public OwnFitness Fitness { get; }

    public LeadershipCalls Calls { get; }

    /// <summary>Declares the health checks, and schedules the leader's decision.</summary>
    public void Attach(HealthChecks checks, Upkeep upkeep)
    {
        _health.Declare(checks);
        upkeep.Timers.Every(LeaderChoice.Interval, "choice of leader", () => _choice.StepAsync(_stopping));
    }
}

using Etcd.Foundation.Logging;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Raft;
using Etcd.Server.Leading;
using Etcd.Server.Loop;
using Etcd.Server.Membership;
using Etcd.Server.Peers;
using Etcd.Store;
using Etcd.Store.Membership;

namespace Etcd.Server.Autopilot;

/// <summary>The leader job that observes the members, and carries out what <see cref="AutopilotRules"/> decides.</summary>
internal sealed class AutopilotJob
{
    /// <summary>Rounds for which a reason to wait must hold before it is logged. An ordinary join passes through several in less.</summary>
    private const int QuietRounds = 10;

    private readonly StoreRooms _rooms;
    private readonly MembershipCalls _membership;
    private readonly Connections _connections;
    private readonly PeerQuestions _questions;
    private readonly AutopilotOptions _options;
    private readonly IMemberObserver _observer;
    private readonly TimeProvider _clock;
    private readonly Logger _log;
    private readonly AutopilotRules _rules;
    private readonly Lock _lock = new();

    // By member, the term of its last response to a heartbeat in this round. Under the lock.
    private Dictionary<ulong, ulong> _responses = [];
    private Dictionary<Decision, int> _waits = [];
    private long _lastRound;

    public AutopilotJob(
        StoreRooms rooms, RaftView view, MembershipCalls membership, Connections connections, PeerQuestions questions,
        MemberOptions options, IMemberObserver observer, TimeProvider clock, Logger log)
    {
        (_rooms, _membership, _connections, _questions) = (rooms, membership, connections, questions);
        (_options, _observer, _clock, _log) = (options.Autopilot, observer, clock, log);
        Interval = options.ElectionTimeout;
        _rules = new AutopilotRules(_options, Interval);
        view.HeartbeatAnswered += NoteResponse;
    }

    /// <summary>A round has at least five heartbeats.</summary>
    public TimeSpan Interval { get; }

    public async Task StepAsync(LeaderTerm term)
    {
        RaftStatus status = await _membership.AskStatusAsync(term.Cancellation);
        ClusterView cluster = _rooms.Cluster.Current;
        // Raft learns of a change of membership a moment after the store.
        bool agree = status.Config.Voters.Order().SequenceEqual(cluster.Voters.Select(static voter => voter.Id).Order());
        if (!agree || status.Basic.HardState.Term != term.Number || status.Progress.Count == 0)
            return;
        var waits = new List<Decision>();
        foreach (Decision decision in _rules.Decide(Observe(status, cluster)))
        {
            if (await CarryOutAsync(decision, cluster.Find(decision.MemberId)!, term, status.Config.Voters) is { } wait)
                waits.Add(wait);
        }
        Report(waits, cluster);
    }

    // Member loop. Raft's own RecentActive is cleared as often as rounds come, so a round could always find it cleared.
    private void NoteResponse(ulong memberId, ulong term)
    {
        lock (_lock)
            _responses[memberId] = term;
    }

    private Observation Observe(RaftStatus status, ClusterView cluster)
    {
        Dictionary<ulong, ulong> responses;
        lock (_lock)
            (responses, _responses) = (_responses, []);
        long now = _clock.GetTimestamp();
        TimeSpan elapsed = _clock.GetElapsedTime(_lastRound, now);
        _lastRound = now;
        ulong term = status.Basic.HardState.Term;
        IReadOnlyList<AlarmMember> alarms = _rooms.Alarms.Get(AlarmType.Corrupt);
        return new Observation(
            term, status.Basic.HardState.Commit, elapsed,
            [.. cluster.Members.Where(member => !_options.IsStandby(member)).Select(ObserveOne)]);

        ObservedMember ObserveOne(StoredMember member)
        {
            MemberProgress progress = status.Progress.FirstOrDefault(each => each.Id == member.Id);
            return new ObservedMember(member.Id)
            {
                IsLearner = member.IsLearner,
                Responded = member.Id == status.Basic.Id || responses.GetValueOrDefault(member.Id) == term,
                IsConnected = _connections.IsConnected(member.Id, TimeSpan.Zero),
                ReceivesSnapshot = progress.State == ProgressState.Snapshot,
                HasPublished = member.IsStarted && member.ClientUrls.Count > 0,
                HasCorruptAlarm = alarms.Any(alarm => alarm.MemberID == member.Id),
                MatchIndex = progress.MatchIndex,
            };
        }
    }

    /// <returns>Why the member stays as it is; null if there is nothing to tell.</returns>
    private async Task<Decision?> CarryOutAsync(Decision decision, StoredMember member, LeaderTerm term, IReadOnlyList<ulong> voters)
    {
        try
        {
            return decision.Kind switch
            {
                DecisionKind.Promote => await PromoteAsync(member, term, voters),
                DecisionKind.Remove => await RemoveAsync(member, term, voters),
                _ => decision,
            };
        }
        catch (EtcdException rejection)
        {
            DecisionKind kind = decision.Kind == DecisionKind.Promote ? DecisionKind.KeepLearner : DecisionKind.KeepDead;
            return new Decision(kind, member.Id, rejection.Error.Message);
        }
    }

    private async Task<Decision?> PromoteAsync(StoredMember learner, LeaderTerm term, IReadOnlyList<ulong> voters)
    {
        // Raft knows what is in a member's log, not what it has applied. This question takes a linearizable read there, from 3.5 on.
        object? read = await _questions.AskAsync<object>(
            "a linearizable read", learner.Id, learner.PeerUrls, Interval,
            static async (calls, url, token) => await calls.DowngradeEnabledAsync(url, token), term.Cancellation);
        if (read is null)
            return new Decision(DecisionKind.KeepLearner, learner.Id, "it has not applied its log, or its peer URL cannot be reached");
        await _membership.ChangeAsLeaderAsync(new MembershipRequest(MembershipAction.Promote, learner.Id, []), term, new OwnChange(voters));
        _observer.Happened(MemberEvent.LearnerPromoted, times: 1);
        _observer.Happened(MemberEvent.PromotedAutomatically, times: 1);
        _log.Info("promoted a healthy learner (--auto-promote-learners)", LogField.Hex("member-id", learner.Id), ("name", learner.Name));
        return null;
    }

    private async Task<Decision?> RemoveAsync(StoredMember dead, LeaderTerm term, IReadOnlyList<ulong> voters)
    {
        // A member that fetches a database does not listen. Only its source knows of it.
        if (await IsAnyRepairRunningAsync(dead, term.Cancellation))
        {
            _rules.NoteAlive(dead.Id);
            return null;
        }
        // A member that is starting may listen without taking part in raft.
        if (await _questions.VersionsAsync(dead, term.Cancellation) is not null)
        {
            _rules.NoteAlive(dead.Id);
            _log.Warn(
                "a member takes no part in raft, but something responds at its peer URL; it is not removed",
                LogField.Hex("member-id", dead.Id), ("name", dead.Name), ("peer-urls", dead.PeerUrls));
            return null;
        }
        await _membership.ChangeAsLeaderAsync(new MembershipRequest(MembershipAction.Remove, dead.Id, []), term, new OwnChange(voters));
        _observer.Happened(MemberEvent.RemovedAutomatically, times: 1);
        _log.Warn(
            "removed a dead member (--auto-remove-dead-members-after)",
            LogField.Hex("member-id", dead.Id), ("name", dead.Name), ("silent-for", _options.RemovesDeadAfter));
        return null;
    }

    private async Task<bool> IsAnyRepairRunningAsync(StoredMember dead, CancellationToken cancellationToken) =>
        (await Task.WhenAll(_rooms.Cluster.Current.Voters.Where(voter => voter.Id != dead.Id).Select(voter => _questions.AskAsync<object>(
            "the condition", voter.Id, voter.PeerUrls, Interval,
            static async (calls, url, token) => await calls.ConditionAsync(url, token), cancellationToken))))
        .Any(static condition => condition is DatabaseCondition.Sending);

    private void Report(List<Decision> waits, ClusterView cluster)
    {
        _waits = waits.ToDictionary(static wait => wait, wait => Math.Min(_waits.GetValueOrDefault(wait), QuietRounds) + 1);
        foreach (Decision wait in waits.Where(wait => _waits[wait] == QuietRounds))
        {
            _log.Warn(
                wait.Kind == DecisionKind.KeepLearner ? "a learner is not promoted yet" : "a dead member is not removed",
                LogField.Hex("member-id", wait.MemberId), ("name", cluster.Find(wait.MemberId)!.Name), ("reason", wait.Reason));
        }
    }
}

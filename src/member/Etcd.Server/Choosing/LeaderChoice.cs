using Etcd.Foundation.FailPoints;
using Etcd.Foundation.Logging;
using Etcd.Protocol.Errors;
using Etcd.Raft;
using Etcd.Server.Applying;
using Etcd.Server.Loop;
using Etcd.Server.Peers;

namespace Etcd.Server.Choosing;

/// <summary>The leader's job that hands leadership to a member that <see cref="LeaderRule"/> ranks higher.</summary>
/// <remarks>It only asks raft for an ordinary transfer, so a wrong choice costs speed and never safety.</remarks>
internal sealed class LeaderChoice(
    ulong memberId, RaftView view, LoopInbox inbox, Vitals vitals, FitnessSurvey survey, FitnessHealth health, Connections connections,
    Func<CancellationToken, Task<RaftStatus>> askStatus, LeaseClock leaseClock, MemberOptions options, TimeProvider clock, Logger log)
{
    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    /// <summary>For this long, every survey must find a better member.</summary>
    private static readonly TimeSpan s_evidence = TimeSpan.FromSeconds(1.45);

    /// <summary>A problem that doctor shows is looked at this often, so that it goes soon after its cause.</summary>
    private static readonly TimeSpan s_problemInterval = TimeSpan.FromSeconds(5);

    private readonly LeaderTenure _tenure = new(view, clock);
    private readonly SurveyPace _pace = new(clock);
    private (ulong Term, long At)? _firstFound;
    private ulong _lastIndexAtSurvey;
    private ulong _transferTerm;

    /// <summary>Called every <see cref="Interval"/>, on every member.</summary>
    public async Task StepAsync(CancellationToken stopping)
    {
        if (!view.IsLeader || view.IsSoleVoter || !_pace.TryBegin(FindSymptoms()))
            return;
        try
        {
            RaftStatus before = await askStatus(stopping);
            LeaderRule rule = await survey.RunAsync(id => HasSavedMore(before, id), stopping);
            _lastIndexAtSurvey = before.Progress.Select(static member => member.MatchIndex).DefaultIfEmpty().Max();
            if (health.Note(rule, before.Basic.HardState.Term))
                _pace.RepeatWithin(s_problemInterval);
            RaftStatus after = await askStatus(stopping);
            if (options.MovesLeaderByRule && IsUndisturbed(before, after))
                Consider(rule, before.Basic.HardState.Commit, after);
        }
        catch (EtcdException stopped) when (stopped.Error == EtcdError.Stopped)
        {
            // There is nothing left to lead.
        }
    }

    private static bool IsUndisturbed(RaftStatus before, RaftStatus after) =>
        after.Basic is { SoftState.Role: RaftRole.Leader, LeadTransferee: RaftIds.None }
        && after.Basic.HardState.Term == before.Basic.HardState.Term;

    private static ulong MatchOf(RaftStatus status, ulong id) => status.Progress.FirstOrDefault(member => member.Id == id).MatchIndex;

    private static string NameReason(Advantage advantage, Standing own) => advantage switch
    {
        Advantage.Reach => "another member reaches more members than this one",
        Advantage.Priority => "another member has a higher --leader-priority",
        _ when own.Fitness.IsThrottled => "this member is throttled by a lower CPU limit than another has",
        _ when own.Link > own.Fitness.OwnDelay => "this member is much farther from a quorum than another",
        _ when 2 * own.Fitness.Cpu >= own.Fitness.Disk => "this member gets much less CPU than the others",
        _ => "this member's disk is much slower than those of the others",
    };

    private Symptoms FindSymptoms()
    {
        double delay =
            Math.Max(Math.Max(vitals.Disk.Ticks, vitals.Cpu.Ticks), vitals.Commit.Ticks) / (double)LeaderRule.Tolerance(options).Ticks;
        return new Symptoms(view.Term, survey.CountSilent(), delay < 1 ? 0 : 1 + (int)Math.Log2(delay));
    }

    /// <summary>Whether that member has all that anybody had at the last survey, and this one still has not.</summary>
    private bool HasSavedMore(RaftStatus status, ulong id) =>
        MatchOf(status, id) >= _lastIndexAtSurvey && MatchOf(status, memberId) < _lastIndexAtSurvey;

    /// <param name="commitIndex">Of the moment before the survey. Writes wait during a transfer, so a successor must have
    /// that much.</param>
    private void Consider(LeaderRule rule, ulong commitIndex, RaftStatus status)
    {
        ulong term = status.Basic.HardState.Term;
        Standing? own = rule.Ranking.FirstOrDefault(voter => voter.Id == memberId);
        Standing? best = rule.Candidates.FirstOrDefault(voter => voter.Id != memberId && MatchOf(status, voter.Id) >= commitIndex);
        Planted.Bug("TransferWithoutEvidence", () => inbox.Tell(new LoopEvent.TransferLeader(
            own?.Delay > options.HeartbeatInterval ? rule.Ranking.LastOrDefault(voter => voter != own)?.Id ?? memberId : memberId)));
        if (own is null || best?.FindAdvantageOver(own) is not { } advantage)
        {
            // A member with a higher priority may be about to catch up.
            if (own is not null && rule.Ranking[0].FindAdvantageOver(own) is not null)
                _pace.RepeatWithin(s_problemInterval);
            _firstFound = null;
            return;
        }
        TimeSpan wait = FindWait(advantage, own, best);
        _pace.RepeatWithin(wait - s_evidence);
        if (_firstFound?.Term != term || wait > s_evidence)
            _firstFound = wait > s_evidence ? null : (term, clock.GetTimestamp());
        else if (wait <= TimeSpan.Zero && clock.GetElapsedTime(_firstFound.Value.At) >= s_evidence)
            Transfer(own, best, advantage, term);
    }

    private TimeSpan FindWait(Advantage advantage, Standing own, Standing best)
    {
        bool isUrgent = advantage == Advantage.Reach || own.Delay >= options.ElectionTimeout;
        // A leader that applies nothing renews no lease, so its first attempt to go does not wait.
        if (isUrgent && leaseClock.IsStopped && _transferTerm != view.Term)
            return TimeSpan.Zero;
        TimeSpan left = _tenure.FindTimeLeft(advantage, isUrgent);
        // A preferred member that keeps restarting must not take the leadership each time.
        bool hasJustReturned =
            advantage == Advantage.Priority && !connections.IsConnected(best.Id, _tenure.FindTenure(advantage, isUrgent));
        return hasJustReturned && left < s_problemInterval ? s_problemInterval : left;
    }

    private void Transfer(Standing own, Standing successor, Advantage advantage, ulong term)
    {
        if (_transferTerm == term)
            _tenure.NoteChange(); // The last attempt has failed.
        (_transferTerm, _firstFound) = (term, null);
        log.Write(
            advantage == Advantage.Priority ? LogLevel.Info : LogLevel.Warn,
            $"transferring leadership: {NameReason(advantage, own)}",
            LogField.Hex("local-member-id", memberId), LogField.Hex("transferee-member-id", successor.Id), ("path", options.LogDirectory),
            ("stalled-for", own.Fitness.Disk), ("cpu-delay", own.Fitness.Cpu), ("quorum-round-trip", own.Link),
            ("transferee-delay", successor.Delay));
        inbox.Tell(new LoopEvent.TransferLeader(successor.Id));
    }
}

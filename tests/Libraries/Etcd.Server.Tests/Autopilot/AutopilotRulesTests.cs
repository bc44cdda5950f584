using Etcd.Server.Autopilot;

namespace Etcd.Server.Tests.Autopilot;

public sealed class AutopilotRulesTests
{
    private const int DeadAfter = 100;
    private static readonly TimeSpan s_second = TimeSpan.FromSeconds(1);

    private readonly AutopilotOptions _options = new() { PromotesLearners = true, RemovesDeadAfter = DeadAfter * s_second };
    private readonly AutopilotRules _rules;
    private ulong _term = 2;

    public AutopilotRulesTests() => _rules = new AutopilotRules(_options, s_second);

    public static TheoryData<string> Problems => ["snapshot", "respond", "caught up", "serve", "CORRUPT"];

    [Fact]
    public void Learner_Healthy_IsPromotedAfterFiveSecondsAndNotBefore()
    {
        Assert.Empty(Changes(5, Voter(1), Learner(2)));
        Assert.Equal([Promote(2)], Changes(1, Voter(1), Learner(2)));
    }

    [Theory]
    [MemberData(nameof(Problems))]
    public void Learner_UnhealthyForOneRound_BeginsAgain(string problem)
    {
        ObservedMember ill = problem switch
        {
            "snapshot" => Learner(2) with { ReceivesSnapshot = true },
            "respond" => Learner(2) with { Responded = false },
            "caught up" => Learner(2) with { MatchIndex = 999 },
            "serve" => Learner(2) with { HasPublished = false },
            _ => Learner(2) with { HasCorruptAlarm = true },
        };
        Changes(5, Voter(1), Learner(2));
        Assert.Contains(problem, Assert.Single(Round(Voter(1), ill)).Reason, StringComparison.Ordinal);
        Assert.Empty(Changes(5, Voter(1), Learner(2)));
        Assert.Equal([Promote(2)], Changes(1, Voter(1), Learner(2)));
    }

    [Fact]
    public void Learner_LessThanARoundBehindABusyLeader_IsPromoted()
    {
        IReadOnlyList<Decision> last = [];
        for (ulong committed = 50_000; committed <= 350_000; committed += 50_000)
        {
            ObservedMember[] members = [Voter(1) with { MatchIndex = committed }, Learner(2) with { MatchIndex = committed - 20_000 }];
            last = _rules.Decide(new Observation(_term, committed, s_second, members));
        }
        Assert.Equal([Promote(2)], last);
    }

    [Fact]
    public void Learner_TheVotersLackAHealthyQuorum_Waits()
    {
        Assert.Empty(Changes(20, Voter(1), Voter(2) with { MatchIndex = 5 }, Dead(3), Learner(4)));
        Assert.Equal([Promote(4)], Changes(6, Voter(1), Voter(2), Dead(3), Learner(4)));
    }

    [Fact]
    public void Options_Off_DecideNothing()
    {
        (_options.PromotesLearners, _options.RemovesDeadAfter) = (false, TimeSpan.Zero);
        Assert.Empty(Changes(2 * DeadAfter, Voter(1), Voter(2), Voter(3), Dead(4), Learner(5)));
    }

    [Fact]
    public void DeadVoters_TwoOfFive_GoOneAtATimeWithAPause()
    {
        Assert.Empty(Changes(DeadAfter, Voter(1), Voter(2), Voter(3), Dead(4), Dead(5)));
        Assert.Equal([Remove(4)], Changes(1, Voter(1), Voter(2), Voter(3), Dead(4), Dead(5)));
        Assert.Empty(Changes(60, Voter(1), Voter(2), Voter(3), Dead(5)));
        Assert.Equal([Remove(5)], Changes(1, Voter(1), Voter(2), Voter(3), Dead(5)));
    }

    [Fact]
    public void DeadVoter_OneOfThree_StaysUntilItsReplacementVotes()
    {
        Assert.Empty(Changes(2 * DeadAfter, Voter(1), Voter(2), Dead(3)));
        Assert.Equal(DecisionKind.KeepDead, Assert.Single(Round(Voter(1), Voter(2), Dead(3))).Kind);
        Assert.Equal([Promote(4)], Changes(6, Voter(1), Voter(2), Dead(3), Learner(4)));
        Assert.Equal([Remove(3)], Changes(61, Voter(1), Voter(2), Dead(3), Voter(4)));
    }

    [Fact]
    public void DeadLearner_BesideOneVoter_IsRemoved() =>
        Assert.Equal([Remove(2)], Changes(DeadAfter + 1, Voter(1), Dead(2) with { IsLearner = true, HasPublished = false }));

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void SilentMember_ReceivesOrLoadsASnapshot_IsNotDead(bool receives, bool isConnected)
    {
        ObservedMember busy = Dead(4) with { ReceivesSnapshot = receives, IsConnected = isConnected };
        Assert.Empty(Changes(2 * DeadAfter, Voter(1), Voter(2), Voter(3), busy));
        Assert.Empty(Changes(DeadAfter - 1, Voter(1), Voter(2), Voter(3), Dead(4)));
    }

    [Fact]
    public void DeadVoter_TheOthersLackAHealthyQuorum_Stays() =>
        Assert.Empty(Changes(2 * DeadAfter, Voter(1), Voter(2), Voter(3) with { MatchIndex = 5 }, Dead(4)));

    [Fact]
    public void Leader_NewTerm_CountsFromZero()
    {
        Changes(DeadAfter, Voter(1), Voter(2), Voter(3), Dead(4));
        _term++;
        Assert.Empty(Changes(DeadAfter, Voter(1), Voter(2), Voter(3), Dead(4)));
        Assert.Equal([Remove(4)], Changes(1, Voter(1), Voter(2), Voter(3), Dead(4)));
    }

    [Theory]
    [InlineData(86_400)]
    [InlineData(-86_400)]
    [InlineData(0)]
    public void Clock_JumpsOrStandsStill_NobodyBecomesDeadOrStable(int seconds)
    {
        var seen = new Observation(_term, 1000, seconds * s_second, [Voter(1), Voter(2), Voter(3), Dead(4), Learner(5)]);
        for (int round = 0; round < 2 * DeadAfter; round++)
            Assert.Equal(DecisionKind.KeepLearner, Assert.Single(_rules.Decide(seen)).Kind);
    }

    [Fact]
    public void DeadVoter_NotedAlive_BeginsAgain()
    {
        Changes(DeadAfter + 1, Voter(1), Voter(2), Voter(3), Dead(4));
        _rules.NoteAlive(4);
        Assert.Empty(Changes(DeadAfter - 1, Voter(1), Voter(2), Voter(3), Dead(4)));
    }

    private static ObservedMember Voter(ulong id) =>
        new(id) { Responded = true, IsConnected = true, HasPublished = true, MatchIndex = 1000 };

    private static ObservedMember Learner(ulong id) => Voter(id) with { IsLearner = true };

    private static ObservedMember Dead(ulong id) => Voter(id) with { Responded = false, IsConnected = false };

    private static Decision Promote(ulong id) => new(DecisionKind.Promote, id);

    private static Decision Remove(ulong id) => new(DecisionKind.Remove, id);

    private IReadOnlyList<Decision> Round(params ObservedMember[] members) =>
        _rules.Decide(new Observation(_term, 1000, s_second, members));

    private Decision[] Changes(int rounds, params ObservedMember[] members) =>
    [
        .. Enumerable.Range(0, rounds).SelectMany(_ => Round(members))
            .Where(static decision => decision.Kind is DecisionKind.Promote or DecisionKind.Remove),
    ];
}

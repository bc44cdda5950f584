using Etcd.Pki.Rotating;

namespace Etcd.Pki.Tests.Rotating;

/// <summary>Every combination of facts.</summary>
public sealed class RotationMachineTests
{
    private static readonly (RotationFacts Facts, RotationMove Move)[] s_all =
    [
        .. Enum.GetValues<RotationStep>().SelectMany(static step => Enumerable.Range(0, 64).Select(bits => new RotationFacts(step)
        {
            IsSettled = (bits & 1) != 0,
            IsAtGoal = (bits & 2) != 0,
            HasOldCallers = (bits & 4) != 0,
            HasBridge = (bits & 8) != 0,
            CanBridge = (bits & 16) != 0,
            EndsOldTrust = (bits & 32) != 0,
        })).Select(static facts => (facts, RotationMachine.Decide(facts))),
    ];

    [Fact]
    public void OldTrust_EndsOnlyWhenTheOperatorSaysSo() =>
        AssertOnlyIf(static facts => facts.EndsOldTrust, RotationMove.RemoveBridge, RotationMove.MoveServers);

    [Fact]
    public void Bridge_IsBuiltOnlyIfPossibleAndWanted() =>
        AssertOnlyIf(static facts => facts is { CanBridge: true, EndsOldTrust: false }, RotationMove.MoveServersWithBridge);

    [Fact]
    public void Servers_MoveOnlyAfterAllCallers() => AssertOnlyIf(
        static facts => facts is { Step: RotationStep.Callers, HasOldCallers: false },
        RotationMove.MoveServers, RotationMove.MoveServersWithBridge);

    [Fact]
    public void Done_NeedsTheGoal_AndNoBridgeThatShouldBeGone() =>
        AssertOnlyIf(static facts => facts.IsAtGoal && facts is not { EndsOldTrust: true, HasBridge: true }, RotationMove.Done);

    [Fact]
    public void Members_ThatDiffer_HoldUpEverything() =>
        Assert.All(s_all, static one => Assert.Equal(!one.Facts.IsSettled, one.Move == RotationMove.WaitForMembers));

    private static void AssertOnlyIf(Func<RotationFacts, bool> holds, params RotationMove[] moves)
    {
        Assert.All(moves, static move => Assert.Contains(s_all, one => one.Move == move));
        Assert.All(s_all.Where(one => moves.Contains(one.Move)), one => Assert.True(holds(one.Facts), $"{one}"));
    }
}

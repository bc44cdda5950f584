using Etcd.TestKit.Histories;

namespace Etcd.Simulation.Tests.Checkers;

/// <summary>Histories of writes with short deadlines that break one promise, each.</summary>
public sealed class HastyWriteJudgeTests
{
    private readonly HastyWrite _old = new("k", 1, TimeSpan.FromSeconds(1));
    private readonly HastyWrite _new = new("k", 2, TimeSpan.FromSeconds(10));

    public HastyWriteJudgeTests() => _new.Acknowledge(7, TimeSpan.FromSeconds(11));

    [Fact]
    public void Judge_UnansweredWriteHappensOnce_IsAccepted()
    {
        _old.Refuse(isCertain: false, TimeSpan.FromSeconds(2));
        Assert.Empty(Judge((6, "k.1"), (7, "k.2")));
    }

    [Fact]
    public void Judge_WriteHappensTwice_IsFound() => Assert.Equal(["applied twice"], Judge((5, "k.1"), (6, "k.1"), (7, "k.2")));

    [Fact]
    public void Judge_ClientWasToldThatItDidNotHappen_IsFound()
    {
        _old.Refuse(isCertain: true, TimeSpan.FromSeconds(2));
        Assert.Equal(["refused but applied"], Judge((6, "k.1"), (7, "k.2")));
    }

    [Fact]
    public void Judge_RefusedWriteHappensAfterANewerOne_IsFound()
    {
        _old.Refuse(isCertain: false, TimeSpan.FromSeconds(2));
        Assert.Equal(["refused write came back"], Judge((7, "k.2"), (8, "k.1")));
    }

    // Both writes waited for a frozen leader, which takes them in any order.
    [Theory]
    [InlineData(1.5, 9, true)]
    [InlineData(1.5, 3, false)]
    [InlineData(6, 9, false)]
    public void Judge_TimedOutWriteHappensAfterANewerOne_IsAcceptedOnlyAcrossAFreeze(double from, double to, bool isAccepted)
    {
        _old.Refuse(isCertain: false, TimeSpan.FromSeconds(2));
        (TimeSpan, TimeSpan) freeze = (TimeSpan.FromSeconds(from), TimeSpan.FromSeconds(to));
        Assert.Equal(isAccepted, !HastyWriteJudge.Judge([_old, _new], [(7, "k.2"), (8, "k.1")], freezes: [freeze]).Any());
    }

    // Its client never heard of it again: it may happen at any time.
    [Fact]
    public void Judge_UnansweredWriteHappensAfterANewerOne_IsAccepted()
    {
        _old.GiveUp();
        Assert.Empty(Judge((7, "k.2"), (8, "k.1")));
    }

    [Fact]
    public void Judge_AcknowledgedWriteIsMissing_IsFound() => Assert.Equal(["acknowledged write lost"], Judge((6, "k.1")));

    private string[] Judge(params (long Revision, string Value)[] changes) => [.. HastyWriteJudge.Judge([_old, _new], changes).Select(static found => found.Promise)];
}

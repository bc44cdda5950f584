using Etcd.Server.Lifecycle;
using Microsoft.Extensions.Time.Testing;

namespace Etcd.Server.Tests.Boot;

public sealed class RestartPolicyTests
{
    private static readonly RunOutcome s_damaged = new(RunEnd.Damaged, Cause: null), s_lost = new(RunEnd.LostLog, Cause: null);

    private readonly FakeTimeProvider _clock = new();
    private readonly RestartPolicy _policy;

    public RestartPolicyTests() => _policy = new RestartPolicy(_clock);

    [Theory]
    [InlineData(1, 5)]
    [InlineData(13, 20)]
    public void Damage_IsFollowedByANewStart_AtMostFiveTimesInAnHour(int minutesApart, int expected)
    {
        int repairs = 0;
        for (; repairs < 20 && _policy.Decide(s_damaged, canRejoin: false) == NextRun.Repair; repairs++)
            _clock.Advance(TimeSpan.FromSeconds(60 * minutesApart));
        Assert.Equal(expected, repairs);
    }

    [Fact]
    public void LostLog_OfAPlainMember_IsTheEnd() => Assert.Equal(NextRun.None, _policy.Decide(s_lost, canRejoin: false));

    [Fact]
    public void LostLog_AfterARejoin_LeadsToAnotherOnlyIfTheMemberHasServed() => Assert.Equal(
        [NextRun.Rejoin, NextRun.Rejoin, NextRun.None],
        new[] { s_lost, s_lost with { HasServed = true }, s_lost }.Select(end => _policy.Decide(end, canRejoin: true)).ToArray());

    [Fact]
    public void Damage_AfterARejoin_KeepsTheNewId() => Assert.Equal(
        (NextRun.Rejoin, NextRun.Repair), (_policy.Decide(s_lost, canRejoin: true), _policy.Decide(s_damaged, canRejoin: false)));
}

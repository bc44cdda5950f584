namespace Etcd.Foundation.Tests;

/// <summary>The deadline of a process that cannot go on. The crash tests show that a server exits at it.</summary>
public sealed class ProcessEndTests
{
    [Fact]
    public void Begin_BetweenLongerDeadlines_LeavesFourSecondsAtMost()
    {
        ProcessEnd.Within(TimeSpan.FromHours(1));
        ProcessEnd.Begin(new IOException());
        ProcessEnd.Within(TimeSpan.FromHours(1));

        Assert.InRange(ProcessEnd.MillisecondsLeft, long.MinValue, 4000);
    }
}

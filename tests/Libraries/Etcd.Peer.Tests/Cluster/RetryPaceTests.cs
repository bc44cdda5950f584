using Etcd.Peer.Connections;
using Etcd.TestKit;

namespace Etcd.Peer.Tests.Cluster;

public sealed class RetryPaceTests
{
    private static readonly TimeSpan s_interval = TimeSpan.FromMilliseconds(100);

    private readonly ManualTimerClock _clock = new();

    [Theory]
    [InlineData(0.5, 0)]
    [InlineData(3, 300)]
    [InlineData(10, 1000)]
    [InlineData(3600, 1000)]
    public void Posts_ToASilentMember_PauseForATenthOfTheSilence(double silentSeconds, int pauseMilliseconds)
    {
        var pace = new RetryPace(s_interval, _clock);
        Assert.True(pace.MayPost());
        pace.Failed(_clock.GetTimestamp());
        _clock.Advance(TimeSpan.FromSeconds(silentSeconds));
        Assert.True(pace.MayPost());
        Assert.Equal(pauseMilliseconds == 0, pace.MayPost());
        _clock.Advance(TimeSpan.FromMilliseconds(pauseMilliseconds * 1.2));
        Assert.True(pace.MayPost());
        pace.Failed(_clock.GetTimestamp());
        pace.Heard();
        Assert.True(pace.MayPost());
        Assert.True(pace.MayPost());
    }

    [Fact]
    public async Task Stream_OfASilentMember_IsDialledWhenTheMemberIsHeard()
    {
        var pace = new RetryPace(s_interval, _clock);
        pace.Failed(_clock.GetTimestamp());
        _clock.Advance(TimeSpan.FromHours(1));
        long began = _clock.GetTimestamp();
        _clock.Advance(s_interval);
        Task pause = pace.WaitAsync(began, CancellationToken.None); // The clock stands still, so it would last for ever.
        Assert.False(pause.IsCompleted);
        pace.Heard();
        await pause;
        await pace.WaitAsync(began, CancellationToken.None);
    }
}

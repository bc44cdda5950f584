using System.Text;

namespace Etcd.Cli.Tests;

public sealed class ProgressLineTests
{
    [Theory]
    [InlineData(false, "1 of 2\nresult\n2 of 2\n")]
    [InlineData(true, "\r\e[K1 of 2\r\e[Kresult\n\r\e[K2 of 2\r\e[K")]
    public void Progress_BetweenResults_KeepsEachOnItsOwnLine(bool isScreen, string shown)
    {
        using var screen = new MemoryStream();
        var clock = new HandTimer();
        var terminal = new Terminal(Stream.Null, new ByteWriter(screen), new ByteWriter(screen), new Dictionary<string, string>())
        {
            IsErrorOnScreen = () => isScreen,
        };

        using (var progress = new ProgressLine(terminal, clock))
        {
            progress.Show(static () => "too short to be seen");
            progress.Show(static () => "1 of 2");
            clock.Fire(null);
            progress.Print("result");
            progress.Show(static () => "2 of 2");
            clock.Fire(null);
        }
        clock.Fire(null);

        Assert.Equal(shown, Encoding.UTF8.GetString(screen.ToArray()));
    }

    private sealed class HandTimer : TimeProvider
    {
        public TimerCallback Fire { get; private set; } = static _ => { };

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            Fire = callback;
            return base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        }
    }
}

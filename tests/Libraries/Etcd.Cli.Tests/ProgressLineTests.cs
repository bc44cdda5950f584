using System.Text;
using Etcd.TestKit;

namespace Etcd.Cli.Tests;

public sealed class ProgressLineTests
{
    [Theory]
    [InlineData(false, "1 of 2\nresult\n2 of 2\n")]
    [InlineData(true, "\r\e[K1 of 2\r\e[Kresult\n\r\e[K2 of 2\r\e[K")]
    public void Progress_BetweenResults_KeepsEachOnItsOwnLine(bool isScreen, string shown)
    {
        using var screen = new MemoryStream();
        var clock = new ManualTimerClock();
        var terminal = new Terminal(Stream.Null, new ByteWriter(screen), new ByteWriter(screen), new Dictionary<string, string>())
        {
            IsErrorOnScreen = () => isScreen,
        };

        using (var progress = new ProgressLine(terminal, clock))
        {
            progress.Show(static () => "too short to be seen");
            progress.Show(static () => "1 of 2");
            clock.Fire();
            progress.Print("result");
            progress.Show(static () => "2 of 2");
            clock.Fire();
        }
        clock.Fire();

        Assert.Equal(shown, Encoding.UTF8.GetString(screen.ToArray()));
    }
}

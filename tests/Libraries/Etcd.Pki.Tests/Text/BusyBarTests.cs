using Etcd.Pki.Text;
using Etcd.TestKit;

namespace Etcd.Pki.Tests.Text;

public sealed class BusyBarTests
{
    private readonly StringWriter _screen = new();
    private readonly ManualTimerClock _clock = new();

    [Fact]
    public void Bar_QuickWork_DrawsNothing()
    {
        new BusyBar(_screen, "generating key", _clock).Dispose();
        Assert.Empty(_screen.ToString());
    }

    [Fact]
    public void Bar_SlowWork_MovesTurnsBackAndIsWipedAway()
    {
        var bar = new BusyBar(_screen, "generating key", _clock);
        _clock.Fire();
        Assert.Equal("\rgenerating key [===                 ] 0 s", _screen.ToString());
        for (int i = 0; i < 50; i++)
            _clock.Fire();
        Assert.Contains("[                 ===]", _screen.ToString(), StringComparison.Ordinal);
        int drawn = _screen.ToString().Length;
        bar.Dispose();
        string wiped = _screen.ToString()[drawn..];
        Assert.StartsWith("\r ", wiped, StringComparison.Ordinal);
        Assert.EndsWith("\r", wiped, StringComparison.Ordinal);
        _clock.Fire(); // A timer that was already on its way.
        bar.Dispose();
        Assert.Equal(drawn + wiped.Length, _screen.ToString().Length);
    }
}

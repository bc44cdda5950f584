using Etcd.Http.Http2.Streams;

namespace Etcd.Http.Tests.Http2.Streams;

public sealed class FlowWindowTests
{
    [Fact]
    public void Take_MoreThanTheWindow_IsToldAndCounted()
    {
        var window = new FlowWindow(10);
        Assert.True(window.Take(10));
        Assert.False(window.Take(1));
        Assert.Equal(-1, window.Bytes);
    }

    /// <summary>RFC 9113 §6.9.2: settings may leave less than nothing.</summary>
    [Fact]
    public void Open_ByLess_MayLeaveLessThanNothing()
    {
        var window = new FlowWindow(FlowWindow.InitialBytes);
        window.Take(60_000);
        Assert.True(window.Open(-FlowWindow.InitialBytes));
        Assert.Equal(-60_000, window.Bytes);
    }

    /// <summary>RFC 9113 §6.9.1.</summary>
    [Fact]
    public void Open_Above2ToThe31Minus1_IsTold()
    {
        var window = new FlowWindow(1);
        Assert.True(window.Open(int.MaxValue - 1));
        Assert.False(window.Open(1));
    }

    [Fact]
    public void Return_OpensInSteps()
    {
        var window = new FlowWindow(100);
        window.Take(100);
        Assert.Equal(0, window.Return(49, stepBytes: 50));
        Assert.Equal(0, window.Bytes);
        Assert.Equal(51, window.Return(2, stepBytes: 50));
        Assert.Equal(51, window.Bytes);
        Assert.Equal(0, window.Return(1, stepBytes: 50));
    }
}

using Etcd.Foundation.Logging;
using Etcd.Foundation.Metrics;
using Etcd.Peer.Connections;

namespace Etcd.Peer.Tests.Cluster;

public sealed class PeerStatusTests
{
    [Fact]
    public void PostFailed_CountsOnlyIfTheMemberHasNotConnectedSinceItBegan()
    {
        TimeProvider clock = TimeProvider.System;
        var metrics = new PeerMetrics(new MetricRegistry());
        var status = new PeerStatus(2, new(new FakeMember(1, 1), new PeerOptions(), metrics, dialer: null!, clock, Logger.None));
        long earlier = clock.GetTimestamp() - 1;
        status.Activate();

        status.PostFailed(earlier, new IOException("reset"));
        Assert.NotNull(status.ActiveFor);

        status.PostFailed(clock.GetTimestamp(), new IOException("reset"));
        Assert.Null(status.ActiveFor);
    }
}

using Etcd.Server.Membership;

namespace Etcd.Server.Tests.Membership;

public sealed class GoPeerUrlTests
{
    [Theory]
    [InlineData("https://node_1.example.:2380", true, true)]
    [InlineData("http://[fe80::1%25eth0]:2380", true, true)]
    [InlineData("http://[::ffff:192.0.2.1]:2380", true, true)]
    [InlineData("http://user:p%40ss@bücher.example:2380?a=b", true, true)]
    [InlineData("unix://socket:1", true, true)]
    [InlineData("unixs:///run/my socket", true, false)]
    [InlineData("unix:socket", true, false)]
    [InlineData("http://{{host}}:2380", false, false)]
    [InlineData("http://a\tb:2380", false, false)]
    [InlineData("http://[192.0.2.1]:2380", false, false)]
    [InlineData("unix://socket:x", false, false)]
    [InlineData("unix:///100%", false, false)]
    public void IsAccepted_FollowsGo(string url, bool byLaterReleases, bool byV34) =>
        Assert.Equal((byLaterReleases, byV34), (GoPeerUrl.IsAccepted(url, byV34: false), GoPeerUrl.IsAccepted(url, byV34: true)));
}

using Etcd.Foundation.Logging;
using Etcd.Store.Backend;
using Etcd.TestKit.Cluster;
using Etcd.TestKit.Disks;

namespace Etcd.Server.Tests.Crashes;

/// <summary>A cluster of one on a disk in memory.</summary>
internal static class LoneMember
{
    public static MemberOptions Options => new()
    {
        Name = "m",
        DataDirectory = "/data",
        PeerUrls = [TestCluster.PeerUrl("m")],
        ClientUrls = ["http://m:2379"],
        InitialCluster = TestCluster.InitialCluster("m"),
        HeartbeatInterval = TimeSpan.FromMilliseconds(10),
        ElectionTimeout = TimeSpan.FromMilliseconds(100),
        WalSegmentBytes = 1 << 20,
        Backend = new BackendOptions { BatchInterval = TimeSpan.FromMilliseconds(2), QuotaBackendBytes = 8 << 20 },
    };

    public static Task<Member> StartAsync(CrashDisk disk, Logger? log = null, MemberOptions? options = null) =>
        Member.StartAsync(disk, options ?? Options, new MemoryNetwork().NewLinks(), new Unobserved(), TimeProvider.System, log ?? Logger.None, CancellationToken.None);
}

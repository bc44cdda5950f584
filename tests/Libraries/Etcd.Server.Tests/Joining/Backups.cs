using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Restoring.Offline.Restore;
using Etcd.Server.Boot;
using Etcd.Store.Backend;
using Etcd.TestKit.Cluster;

namespace Etcd.Server.Tests.Joining;

/// <summary>Snapshots of a test cluster's members, and data directories made of them.</summary>
internal static class Backups
{
    public static readonly string Three = TestCluster.InitialCluster("a", "b", "c");

    /// <returns>The file.</returns>
    public static string Save(this TestCluster cluster, string name)
    {
        string path = cluster.DataDirectory($"{Guid.NewGuid()}.db");
        using BackendSnapshot snapshot = cluster[name].Backend.OpenSnapshot();
        using FileStream file = File.Create(path);
        byte[] chunk = new byte[1 << 16];
        for (int read; (read = snapshot.Read(chunk)) > 0;)
            file.Write(chunk, 0, read);
        return path;
    }

    /// <summary>For a member of <see cref="Three"/>.</summary>
    public static Task RestoreAsync(this TestCluster cluster, string name, string snapshot)
    {
        var request = new RestoreRequest
        {
            SnapshotPath = snapshot,
            SkipsHashCheck = true,
            DataDirectory = cluster.DataDirectory(name),
            Name = name,
            PeerUrls = [TestCluster.PeerUrl(name)],
            InitialCluster = Three,
            InitialClusterToken = new MemberOptions().InitialClusterToken,
        };
        return new SnapshotRestore(RealFileSystem.Instance, request, TimeProvider.System, Logger.None).RunAsync(CancellationToken.None);
    }

    /// <summary>Why the member stopped by itself.</summary>
    public static async Task<BootException> RefusalAsync(this Member member) =>
        Assert.IsAssignableFrom<BootException>(await member.Stopped.WaitAsync(TimeSpan.FromSeconds(30), CancellationToken.None));
}

using System.Diagnostics;
using Etcd.Foundation.Files;
using Etcd.Server.Tests.Clusters;
using Etcd.Store.Backend;
using Etcd.TestKit;
using Etcd.TestKit.Cluster;
using Etcd.TestKit.Disks;

namespace Etcd.Server.Tests.Crashes;

/// <summary>What a killed process leaves must not keep the next start from serving.</summary>
public sealed class InterruptedStartTests
{
    [Fact]
    public async Task FirstStart_KilledWhileItCreatedTheDatabase_BeginsAgain()
    {
        var disk = new CrashDisk(1);
        foreach (string folder in new[] { "/data", "/data/member", "/data/member/snap" })
            disk.CreateDirectory(folder);
        using (IFile database = disk.OpenFile(LoneMember.Options.DatabasePath, FileOpenMode.Truncate))
            database.Write(0, new byte[3 * Environment.SystemPageSize]);
        await using Member member = await LoneMember.StartAsync(disk);
        await Wait.UntilAsync(() => member.IsReady, "it does not serve");
    }

    /// <summary>A defragmentation and a snapshot from the leader both replace the database by a rename.</summary>
    [Fact]
    public async Task Start_AfterAKillRightAfterTheDatabaseWasReplaced_KeepsTheNewFileInAPowerCut()
    {
        var disk = new CrashDisk(1);
        string database = LoneMember.Options.DatabasePath, copy = $"{database}.tmp.1";
        await using (Member first = await LoneMember.StartAsync(disk))
            await first.PutSoonAsync("k");
        disk.Install(copy, disk.ReadAllBytes(database));
        disk.Rename(copy, database);

        await using (Member second = await LoneMember.StartAsync(disk))
            await second.PutSoonAsync("k");

        CrashDisk synced = disk.AfterPowerCut(1, UnsyncedFates.Dropped);
        Assert.Equal(StoredPosition.Read(disk, database).Index, StoredPosition.Read(synced, database).Index);
    }

    /// <summary>The only follower needs a snapshot, and the survivor's database is ahead of the commit index in its log.</summary>
    [Fact, SystemTest]
    public async Task Survivor_WhoseCommitIndexWasNotSaved_StillSendsASnapshot()
    {
        await using var cluster = new TestCluster { Settings = static options => options with { SnapshotCount = 10, SnapshotCatchUpEntries = 1 } };
        await cluster.StartAsync("a", "b", "c");
        await cluster.StopAsync("c");
        for (int i = 0; i < 30; i++)
            await cluster["a"].PutSoonAsync("k");
        await cluster.StopAsync("a");
        // No snapshot covers the last entries.
        Member survivor = await cluster.StartOneAsync("a", "", settings: static options => options with { SnapshotCount = 1000 });
        await Wait.UntilAsync(() => survivor.IsReady, "it does not serve");
        long revision = await survivor.PutSoonAsync("k");
        // As kill -9 leaves it: a commit index alone is not written.
        Assert.True(survivor.Rooms.Backend.CommitNow());
        string killed = cluster.DataDirectory("killed");
        Copy(cluster.DataDirectory("a"), killed);
        await cluster.StopAsync("a");
        await cluster.StopAsync("b");
        await cluster.StartOneAsync("a", "", settings: options => options with { DataDirectory = killed });
        Member lagging = await cluster.StartOneAsync("c", "");
        await Wait.UntilAsync(() => lagging.Kv.CurrentRevision == revision, "no snapshot arrives");
    }

    private static void Copy(string from, string to)
    {
        using Process copy = Process.Start("cp", ["-r", from, to]);
        copy.WaitForExit();
        Assert.True(File.Exists(Path.Combine(to, "member", "snap", "db")));
    }
}

using Etcd.Foundation.Files;
using Etcd.Restoring.Offline;
using Etcd.Restoring.Offline.Restore;
using Etcd.Store.Membership;
using Etcd.Store.V2;
using Etcd.TestKit;
using Etcd.TestKit.Disks;

namespace Etcdutl.Tests.Restore;

/// <summary>Wherever a restore in place stops, the old data exists, a start cannot begin empty, and a repeat finishes.</summary>
public sealed class ReplacementTests
{
    private const string Data = "/data", Log = "/log";
    private static readonly byte[] s_snapshot = Golden.ReadGzip("v35-mixed.snapshot.db");
    private static readonly string[] s_oldFiles = [$"{Data}/member/snap/db", $"{Log}/0-0.wal", $"{Log}/1-9.wal"];

    [Fact]
    public void Restore_PowerCutAtEveryOperation_LosesNothing()
    {
        string[] whole = Whole();
        CrashDisk disk = NewDisk();
        List<CrashDisk> cuts = [];
        disk.Fault = operation =>
        {
            cuts.Add(disk.AfterPowerCut((int)operation.Ordinal, UnsyncedFates.Dropped | UnsyncedFates.Kept));
            return DiskFault.None;
        };

        Run(disk);

        Assert.Contains(cuts, static cut => !cut.DirectoryExists($"{Data}/member"));
        Assert.All(cuts, cut => AssertRecovers(cut, whole));
        Assert.Equal(whole, DirectoryDump.Of(disk.AfterPowerCut(1, UnsyncedFates.Dropped), Data, Log));
    }

    [Fact]
    public void Restore_AnyOperationFails_LosesNothing()
    {
        string[] whole = Whole();
        CrashDisk counted = NewDisk();
        Run(counted);
        for (long failing = NewDisk().Operations; failing <= counted.Operations; failing++)
        {
            CrashDisk disk = NewDisk();
            long ordinal = failing;
            disk.Fault = operation => operation.Ordinal == ordinal ? DiskFault.NoSpace : DiskFault.None;
            Assert.True(Record.Exception(() => Run(disk)) is null or IOException or OfflineException, $"operation {failing}");
            disk.Fault = null;
            AssertRecovers(disk, whole);
        }
    }

    [Fact]
    public void Restore_AnotherIsRunning_IsRejectedAndLeavesItsDraft()
    {
        using var folder = new TempDirectory();
        using var first = new MemberReplacement(RealFileSystem.Instance, folder.Path, "");
        File.WriteAllText(first.Draft.Database, "half");

        OfflineException second = Assert.Throws<OfflineException>(() => new MemberReplacement(RealFileSystem.Instance, folder.Path, ""));

        Assert.StartsWith("another restore", second.Message, StringComparison.Ordinal);
        Assert.True(File.Exists(first.Draft.Database));
    }

    private static void AssertRecovers(CrashDisk disk, string[] whole)
    {
        bool isOld = disk.FileExists(s_oldFiles[0]) && IsOld(disk, s_oldFiles[0]);
        if (isOld)
            Assert.All(s_oldFiles, path => Assert.True(disk.FileExists(path), path));
        else if (!disk.DirectoryExists($"{Data}/member"))
            Assert.Equal(["member.before-restore-19700101T000000Z", "member.restoring"], disk.List(Data));
        else
            Assert.Equal(whole, DirectoryDump.Of(disk, Data, FilesBelow(disk, $"{Data}/member/wal").Any() ? "" : Log));

        Run(disk);

        Assert.Equal(whole, DirectoryDump.Of(disk, Data, Log));
        Assert.Equal(s_oldFiles.Length, FilesBelow(disk, Data).Concat(FilesBelow(disk, Log)).Count(path => IsOld(disk, path)));
    }

    private static bool IsOld(CrashDisk disk, string path)
    {
        using IFile file = disk.OpenFile(path, FileOpenMode.Read);
        return file.Length == "old"u8.Length;
    }

    private static IEnumerable<string> FilesBelow(CrashDisk disk, string folder) => disk.List(folder).Select(name => $"{folder}/{name}")
        .SelectMany(path => disk.DirectoryExists(path) ? FilesBelow(disk, path) : [path]);

    private static CrashDisk NewDisk()
    {
        var disk = new CrashDisk(seed: 1);
        disk.Install("/snapshot", s_snapshot);
        foreach (string folder in new[] { Data, $"{Data}/member", $"{Data}/member/snap", Log })
            disk.CreateDirectory(folder);
        foreach (string folder in new[] { "/", Data, $"{Data}/member" })
            disk.SyncDirectory(folder);
        foreach (string path in s_oldFiles)
            disk.Install(path, "old"u8);
        return disk;
    }

    private static string[] Whole()
    {
        CrashDisk disk = NewDisk();
        Run(disk);
        return DirectoryDump.Of(disk, Data, Log);
    }

    private static void Run(CrashDisk disk)
    {
        using var replacement = new MemberReplacement(disk, Data, Log);
        var restore = new MemberRestore(disk, replacement.Draft, CancellationToken.None);
        using SnapshotFile snapshot = SnapshotFile.Open(disk, "/snapshot");
        restore.Copy(snapshot, "/snapshot", skipsHashCheck: false);
        restore.Write([new StoredMember(1) { Name = "a", PeerUrls = ["http://a:1"] }], "a", 1_000_000, new V2Store(), version: null);
        replacement.Complete(DateTimeOffset.UnixEpoch, static _ => { });
    }
}

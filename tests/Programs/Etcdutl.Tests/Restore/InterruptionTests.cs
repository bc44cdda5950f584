using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Restoring.Offline.Restore;
using Etcd.TestKit;
using Etcd.TestKit.Disks;

namespace Etcdutl.Tests.Restore;

/// <summary>After an interrupted restore there is either a complete member or none.</summary>
public sealed class InterruptionTests
{
    private const string Data = "/data";
    private static readonly byte[] s_snapshot = Golden.ReadGzip("v35-mixed.snapshot.db");

    [Theory]
    [InlineData("")]
    [InlineData("/log")]
    public async Task Restore_PowerCutAtEveryOperation_LeavesAWholeMemberOrNone(string walDirectory)
    {
        string[] whole = await RestoreWholeAsync();
        CrashDisk disk = NewDisk();
        int members = 0;
        disk.Fault = operation =>
        {
            for (int cut = 0; cut < 3; cut++)
            {
                CrashDisk after = disk.AfterPowerCut(((int)operation.Ordinal * 10) + cut, UnsyncedFates.Dropped | UnsyncedFates.Kept);
                if (!after.DirectoryExists(Data + "/member"))
                    continue;
                members++;
                Assert.Equal(whole, DirectoryDump.Of(after, Data, walDirectory));
            }
            return DiskFault.None;
        };

        await RunAsync(disk, walDirectory, CancellationToken.None);

        Assert.True(members > 0, "the power never failed after the last step");
        Assert.Equal(whole, DirectoryDump.Of(disk.AfterPowerCut(1), Data, walDirectory));
    }

    [Theory]
    [InlineData(DiskFault.Error)]
    [InlineData(DiskFault.NoSpace)]
    public async Task Restore_AnyOperationFails_LeavesAWholeMemberOrNothing(DiskFault fault)
    {
        string[] whole = await RestoreWholeAsync();
        bool hasFailed = true;
        for (int failing = 1; hasFailed; failing++)
        {
            CrashDisk disk = NewDisk();
            long first = disk.Operations;
            disk.Fault = operation => operation.Ordinal == first + failing ? fault : DiskFault.None;
            hasFailed = await Record.ExceptionAsync(() => RunAsync(disk, "/log", CancellationToken.None)) is not null;
            if (disk.DirectoryExists(Data + "/member"))
                Assert.Equal(whole, DirectoryDump.Of(disk, Data, "/log"));
            else
                Assert.Equal(["snapshot"], disk.List("/").Where(static name => !name.StartsWith("log.broken.", StringComparison.Ordinal))); // Set aside: see Etcd.Wal.
        }
    }

    [Fact]
    public async Task Restore_Interrupted_LeavesNothing()
    {
        CrashDisk disk = NewDisk();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => RunAsync(disk, "", new CancellationToken(canceled: true)));

        Assert.Equal(["snapshot"], disk.List("/"));
    }

    [Fact]
    public async Task Restore_RoomForTheDatabaseButNotForTheLog_SaysSoAndLeavesNothing()
    {
        CrashDisk disk = NewDisk();
        disk.ReportedFreeBytes = 30_000_000;

        Exception failure = await Assert.ThrowsAnyAsync<Exception>(() => RunAsync(disk, "", CancellationToken.None));

        Assert.Contains("it needs 65 MB, and 30 MB are free", failure.Message, StringComparison.Ordinal);
        Assert.Equal(["snapshot"], disk.List("/"));
    }

    private static CrashDisk NewDisk()
    {
        var disk = new CrashDisk(seed: 1);
        disk.Install("/snapshot", s_snapshot);
        return disk;
    }

    private static async Task<string[]> RestoreWholeAsync()
    {
        CrashDisk disk = NewDisk();
        await RunAsync(disk, "", CancellationToken.None);
        return DirectoryDump.Of(disk, Data);
    }

    private static Task RunAsync(IFileSystem files, string walDirectory, CancellationToken cancellationToken)
    {
        var request = new RestoreRequest
        {
            SnapshotPath = "/snapshot",
            DataDirectory = Data,
            WalDirectory = walDirectory,
            Name = "m1",
            PeerUrls = ["http://a:1"],
            InitialCluster = "m1=http://a:1",
            InitialClusterToken = "t",
            InitialMapBytes = 1 << 20, // Native memory on this disk.
        };
        return new SnapshotRestore(files, request, TimeProvider.System, Logger.None).RunAsync(cancellationToken);
    }
}

using Etcd.Archive;
using Etcd.Archive.Format;
using Etcd.Archive.Recovery;
using Etcd.Archive.Stores;
using Etcd.Encryption;
using Etcd.Restoring.Job;
using Etcd.Restoring.Offline;
using Etcd.Restoring.Offline.Restore;
using Etcd.TestKit.Disks;
using Etcdutl.Tests.Encryption;
using Etcdutl.Tests.Recover;

namespace Etcdutl.Tests.Restore;

/// <summary>Wherever a restore stops, the old data exists, no half of the new data is in place, and a repeat works.</summary>
[Collection(StaleSurvivor.Name)]
[SystemTest]
public sealed class RestoreJobTests(StaleSurvivor lost) : IDisposable
{
    private const string Data = "/data", Member = "/data/member";

    private readonly IObjectStore _store = ObjectStores.Open(lost.Url);
    private readonly Dictionary<string, byte[]> _old = Directory.GetFiles($"{lost.Stale}/member", "*", SearchOption.AllDirectories)
        .Where(static path => Path.GetExtension(path) != ".tmp")
        .ToDictionary(path => Path.GetRelativePath($"{lost.Stale}/member", path), ReadFile);

    public static MatrixTheoryData<string, DiskFault> Cases =>
        new(["archive", "snapshot", "survivor", "survivor and archive"], [DiskFault.PowerCut, DiskFault.NoSpace, DiskFault.Error]);

    public void Dispose() => _store.Dispose();

    [Theory(Explicit = true)]
    [MemberData(nameof(Cases))]
    public Task Job_EachSourceWithEachFault_DestroysNothing(string source, DiskFault fault) =>
        Job_FaultAtEachDiskOperation_DestroysNothingAndCanBeRepeated(source, fault);

    [Theory]
    [InlineData("archive", DiskFault.NoSpace)]
    [InlineData("survivor and archive", DiskFault.PowerCut)]
    public async Task Job_FaultAtEachDiskOperation_DestroysNothingAndCanBeRepeated(string source, DiskFault fault)
    {
        CrashDisk whole = NewDisk();
        long first = whole.Operations;
        await RunAsync(whole, source);
        string[] expected = DirectoryDump.Database(whole, $"{Member}/snap/db");

        for (long ordinal = first; ordinal <= whole.Operations; ordinal++)
        {
            (CrashDisk disk, long failing) = (NewDisk(), ordinal);
            disk.Fault = operation => operation.Ordinal == failing ? fault : DiskFault.None;
            Exception? failure = await Record.ExceptionAsync(() => RunAsync(disk, source));
            Assert.True(failure is null || disk.IsOff || RestoreJob.Explain(failure) is not null, $"operation {failing}: {failure}");
            disk = disk.AfterPowerCut((int)failing);

            // A server rejects the directory of an interrupted replacement.
            if (failure is not null && (IsOld(disk, Member) || MemberReplacement.IsInterrupted(disk, Data)))
                await RunAsync(disk, source);

            Assert.Equal(expected, DirectoryDump.Database(disk, $"{Member}/snap/db"));
            Assert.NotNull(Claim.Read(disk, Member));
            Assert.Single(disk.List(Data), name => IsOld(disk, $"{Data}/{name}"));
        }
    }

    [Fact]
    public async Task Job_TheSourceDoesNotOpen_WritesNothing()
    {
        var disk = new CrashDisk(seed: 1);

        await Assert.ThrowsAsync<OfflineException>(() => RunAsync(disk, "snapshot"));

        Assert.Equal(0, disk.Operations);
    }

    [Fact]
    public async Task Job_ACopyInPlace_HasNewIdsAndNoClaim()
    {
        CrashDisk disk = NewDisk();
        ulong original = InPlace(disk).Directory.Survivor!.ClusterId;

        RestoreReport report = await RunAsync(disk, "survivor", isCopy: true);

        Assert.NotEqual(original, report.ClusterId);
        Assert.Equal(report.ClusterId, InPlace(disk).Directory.Survivor!.ClusterId);
        Assert.Null(Claim.Read(disk, Member));
    }

    /// <summary>Leaves out the megabytes of zeros that follow the log and the database.</summary>
    private static byte[] ReadFile(string path) => [.. EncryptedMember.Head(path).Take(64 << 10)];

    private static SurvivorSource InPlace(CrashDisk disk) => SurvivorSource.InPlace(disk, Data, "", Keyring.None, CancellationToken.None);

    private async Task<RestoreReport> RunAsync(CrashDisk disk, string kind, bool isCopy = false)
    {
        RestoreSource source = kind switch
        {
            "archive" => new ArchiveMoment(_store, new RecoveryTarget()),
            "snapshot" => new SnapshotSource("/snapshot") { SkipsHashCheck = true },
            "survivor" => InPlace(disk),
            _ => InPlace(disk) with { Archive = _store },
        };
        var request = new RestoreJobRequest(source, Data, NewMembers.Alone("b", ["http://b:1"], "token"))
        {
            IsCopy = isCopy,
            Fencing = Fencing.None,
            AssumesSilentArchive = true,
        };
        using var job = new RestoreJob(request, disk, Keyring.None, TimeProvider.System);
        RestoreReport report = await job.PrepareAsync(CancellationToken.None);
        job.Complete();
        return report;
    }

    private bool IsOld(CrashDisk disk, string folder) => _old.OrderBy(static file => file.Value.Length)
        .All(file => disk.FileExists($"{folder}/{file.Key}") && disk.ReadAllBytes($"{folder}/{file.Key}").SequenceEqual(file.Value));

    private CrashDisk NewDisk()
    {
        var disk = new CrashDisk(seed: 1);
        foreach (string directory in new[] { Data, Member, $"{Member}/snap", $"{Member}/wal" })
        {
            disk.CreateDirectory(directory);
            disk.SyncDirectory(Path.GetDirectoryName(directory)!);
        }
        foreach ((string name, byte[] content) in _old)
            disk.Install($"{Member}/{name}", content);
        disk.Install("/snapshot", _old["snap/db"]);
        return disk;
    }
}

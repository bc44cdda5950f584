using Etcd.Encryption;
using Etcd.Foundation.Files;
using Etcd.Restoring.Job;
using Etcd.Restoring.Offline.Recover;
using Etcd.Restoring.Offline.Restore;
using Etcd.Store.Membership;
using Etcd.TestKit.Disks;
using Etcd.Wal;

namespace Etcdutl.Tests.Recover;

public sealed class RecoverInterruptionTests
{
    private const string Data = "/data", Log = "/log";

    [Fact]
    public void Recover_PowerCutAtEveryOperation_LeavesTheSurvivorOrTheNewMember()
    {
        CrashDisk disk = NewDisk();
        string old = SurvivorSummary.Write(Read(disk).Survivor!);
        List<CrashDisk> cuts = CutsOf(disk, () => Recover(disk));
        SurvivorDirectory whole = Read(disk);
        string[] content = DirectoryDump.Of(disk, Data, Log);

        CrashDisk[] interrupted = [.. cuts.Where(static cut => MemberReplacement.IsInterrupted(cut, Data))];
        Assert.NotEmpty(interrupted);
        // The power may fail again while the old data is put back.
        cuts.AddRange(CutsOf(interrupted[^1], () => PutBack(interrupted[^1])));
        foreach (CrashDisk cut in cuts)
        {
            PutBack(cut);
            SurvivorDirectory found = Read(cut);
            Assert.Null(found.Damage);
            if (found.Survivor!.ClusterId == whole.Survivor!.ClusterId)
                Assert.Equal(content, DirectoryDump.Of(cut, Data, found.Folders.Wal));
            else
                Assert.Equal(old, SurvivorSummary.Write(found.Survivor));
        }
    }

    private static List<CrashDisk> CutsOf(CrashDisk disk, Action work)
    {
        List<CrashDisk> cuts = [];
        disk.Fault = operation =>
        {
            cuts.Add(disk.AfterPowerCut((int)operation.Ordinal, UnsyncedFates.Dropped | UnsyncedFates.Kept));
            return DiskFault.None;
        };
        work();
        disk.Fault = null;
        return cuts;
    }

    private static SurvivorDirectory Read(CrashDisk disk) => SurvivorDirectory.Read(disk, Data, Log, Keyring.None, CancellationToken.None);

    private static void Recover(CrashDisk disk)
    {
        SurvivorDirectory source = Read(disk);
        var self = new StoredMember(source.Survivor!.MemberId) { Name = "m1", PeerUrls = ["http://a:1"] };
        var request = new RestoreJobRequest(new SurvivorSource(source), Data, NewMembers.Alone(self)) { WalDirectory = Log };
        using var job = new RestoreJob(request, disk, Keyring.None, TimeProvider.System);
        job.PrepareAsync(CancellationToken.None).GetAwaiter().GetResult();
        // Every cut would read its 64 MB of zeros.
        using (IFile log = disk.OpenFile(WalReader.Segments(disk, $"{Data}/member.restoring/wal")[0], FileOpenMode.ReadWrite))
        {
            log.SetLength(4096);
            log.Sync();
        }
        job.Complete();
    }

    private static void PutBack(CrashDisk disk) => MemberReplacement.UndoInterruption(disk, Data, Log);

    private static CrashDisk NewDisk()
    {
        var disk = new CrashDisk(seed: 1);
        foreach (string directory in new[] { Log, Data, $"{Data}/member", $"{Data}/member/snap" })
        {
            disk.CreateDirectory(directory);
            disk.SyncDirectory(Path.GetDirectoryName(directory)!);
        }
        foreach ((string name, byte[] content) in SmallGolden.Read("v35-mixed"))
            disk.Install(name.EndsWith(".wal", StringComparison.Ordinal) ? $"{Log}/{Path.GetFileName(name)}" : $"{Data}/{name}", content);
        return disk;
    }
}

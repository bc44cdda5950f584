using Etcd.Audit.Format;
using Etcd.Audit.Reading;
using Etcd.Audit.Writing;
using Etcd.Foundation.Health;
using Etcd.TestKit.Disks;

namespace Etcd.Audit.Tests;

[OnlyOn(OsKind.Linux, "the audit log")]
public sealed class HealthTests : IDisposable
{
    private readonly Bench _bench = new();

    private string Failing
    {
        get
        {
            var checks = new HealthChecks();
            AuditHealth.Declare(checks, _bench.Log);
            return string.Join(' ', checks.Run().Where(static each => each.Level != Severity.Ok).Select(static each => each.Check));
        }
    }

    public void Dispose() => _bench.Dispose();

    [Theory]
    [InlineData(DiskOperationKind.Write, Bench.LogPath, "audit-log")]
    [InlineData(DiskOperationKind.Rename, Bench.LogPath, "audit-rotation")]
    [InlineData(DiskOperationKind.Delete, "/log/", "audit-rotation")]
    [InlineData(DiskOperationKind.Write, "/data/", "audit-checkpoint")]
    public void DiskFault_FailsItsCheck_UntilItPasses(DiskOperationKind kind, string path, string check)
    {
        (_bench.Options.MaxBytes, _bench.Options.MaxBackups) = (1, 1);
        _bench.Start();
        Assert.Equal("", Failing);
        Fail(kind, path);
        Write(afterSeconds: 0);
        Write(afterSeconds: 0);
        Assert.Equal(check, Failing);
        _bench.Disk.Fault = null;
        Write(afterSeconds: 60);
        Assert.Equal("", Failing);
        Assert.Empty(_bench.Verify().Problems);
    }

    [Fact]
    public async Task FileThatCannotBeRenamed_StillTakesIntents()
    {
        _bench.Options.MaxBytes = 1;
        _bench.Start();
        Fail(DiskOperationKind.Rename, Bench.LogPath);
        for (int i = 0; i < 3; i++)
        {
            Task<bool> written = _bench.AnnounceAsync();
            _bench.Step(afterSeconds: 40);
            Assert.True(await written);
        }
    }

    [Fact]
    public void LostLines_WarnForAnHour_AndAGapDoesNot()
    {
        _bench.Start().Log.Skip(new Gap(GapCause.Repair, 1, 6));
        Assert.Equal("", Failing);
        _bench.Log.LoseAtMost(3);
        Tick(3600);
        Assert.Equal("audit-lost-lines", Failing);
        Tick(1);
        Assert.Equal("", Failing);
    }

    [Fact]
    public void LossAndGap_WhoseSyncFails_AreWrittenAgain()
    {
        _bench.Start().Log.LoseAtMost(1000);
        _bench.Log.Skip(new Gap(GapCause.Snapshot, 1, 6));
        Fail(DiskOperationKind.Sync, Bench.LogPath);
        _bench.Step(afterSeconds: 10);
        _bench.Disk.Fault = null;
        _bench.Step();
        Assert.InRange(_bench.Verify().Chains[0].LostAtMost, 1000, 1010);
        Assert.Equal(6, Assert.Single(_bench.Verify().Gaps).Number("lastIndex"));
    }

    [Theory]
    [InlineData(6, false, 0)]
    [InlineData(4, false, 1)]
    [InlineData(6, true, 2)]
    public void Gap_IsClosedOnlyByALogThatHasItsEntries(ulong otherIndex, bool otherHasGap, int open)
    {
        using var other = new Bench { Index = otherIndex };
        other.Member = other.Member with { CommittedIndex = otherIndex };
        other.Start();
        if (otherHasGap)
            other.Log.Skip(new Gap(GapCause.Snapshot, 2, 3));
        other.Put("key");
        other.Step(afterSeconds: 70);
        _bench.Start().Log.Skip(new Gap(GapCause.Snapshot, 1, 6));
        _bench.Step(afterSeconds: 10);

        Assert.Equal(open, ChainVerifier.Verify([.. _bench.Files, .. other.Files], [], []).OpenGaps.Count());
    }

    [Fact]
    public void Start_AfterAKill_SyncsTheLinesThatItContinues_EvenIfItCannotWrite()
    {
        _bench.Start();
        Write(afterSeconds: 0);
        _bench.Disk.EndProgram();
        using var next = new Bench { Disk = _bench.Disk, Index = _bench.Index };
        Fail(DiskOperationKind.Write, Bench.LogPath);

        next.Start();

        Assert.Equal(next.Disk.ReadAllBytes(Bench.LogPath), next.Disk.AfterPowerCut(1, UnsyncedFates.Dropped).ReadAllBytes(Bench.LogPath));
    }

    [Fact]
    public void Start_AfterAFailedSync_ContinuesOnlyLinesThatAreOnTheDisk()
    {
        _bench.Start();
        _bench.Put(new string('k', 5000));
        Fail(DiskOperationKind.Sync, Bench.LogPath);
        Write(afterSeconds: 10);
        _bench.Disk.EndProgram();
        _bench.Disk.Fault = null;
        using var next = new Bench { Disk = _bench.Disk, Index = _bench.Index };

        next.Start();

        next.Disk = next.Disk.AfterPowerCut(1, UnsyncedFates.Dropped);
        Assert.Empty(next.Verify().Problems);
    }

    private void Fail(DiskOperationKind kind, string path) => _bench.Disk.Fault = operation =>
        operation.Kind == kind && operation.Path.StartsWith(path, StringComparison.Ordinal) ? DiskFault.Error : DiskFault.None;

    private void Write(int afterSeconds)
    {
        _bench.Put("k");
        _bench.Step(afterSeconds);
    }

    private void Tick(int seconds)
    {
        for (int i = 0; i < seconds; i++)
            _bench.Tick();
    }
}

using Etcd.Audit.Format;
using Etcd.Audit.Reading;
using Etcd.Audit.Records;
using Etcd.Foundation.Files;
using Etcd.TestKit.Disks;

namespace Etcd.Audit.Tests;

[OnlyOn(OsKind.Linux, "the audit log")]
public sealed class WritingTests : IDisposable
{
    private readonly Bench _bench = new();

    public void Dispose() => _bench.Dispose();

    [Fact]
    public void Chain_OverRotationsAndRestarts_IsOne()
    {
        _bench.Options.MaxBytes = 2000;
        for (int run = 0; run < 3; run++)
        {
            _bench.Start();
            Assert.Equal((_bench.Index, false), (_bench.Log.StartIndex, _bench.Log.FollowsCrash));
            PutAndStep(20);
            _bench.Log.Dispose();
        }
        Verification verified = _bench.Verify();
        Assert.Empty(verified.Problems.Concat(verified.Notes));
        Assert.Equal(1, Assert.Single(verified.Chains).FirstSequence);
        Assert.Equal(60, Puts());
        Assert.True(_bench.Files.Length > 5);
    }

    [Theory]
    [InlineData(2, 0, 3)]
    [InlineData(0, 1, 2)]
    public void Rotation_WithLimits_DeletesTheOldest(int backups, int days, int files)
    {
        (_bench.Options.MaxBytes, _bench.Options.MaxBackups, _bench.Options.MaxAgeDays) = (1, backups, days);
        _bench.Start();
        PutAndStep(5);
        _bench.Put("late");
        _bench.Step(afterSeconds: 2 * 86_400);
        Assert.Equal(files, _bench.Files.Length);
        Assert.Empty(_bench.Verify().Problems);
    }

    [Fact]
    public void Idle_StillSigns()
    {
        _bench.Start().Step(afterSeconds: 59);
        _bench.Step(afterSeconds: 1);
        _bench.Put("k");
        _bench.Step(afterSeconds: 10);
        Assert.Equal(["audit.start", "audit.checkpoint", "put", "audit.checkpoint"], _bench.Lines.Select(static line => line.Verb));
    }

    [Fact]
    public void Checkpoint_Requested_CoversEntriesWithoutLines()
    {
        _bench.Start().Log.Advance(600);

        _bench.Log.RequestCheckpoint();
        Assert.True(_bench.Log.OwesCheckpoint);
        _bench.Step();
        _bench.Step();

        Assert.False(_bench.Log.OwesCheckpoint);
        Assert.Equal(["audit.start", "audit.checkpoint"], _bench.Lines.Select(static line => line.Verb));
        Assert.Equal(600UL, _bench.Log.LastCheckpoint!.Index);
    }

    [Fact]
    public void FullDisk_KeepsWhatFitsInMemory_AndCountsTheRest()
    {
        _bench.Start().Disk.CapacityBytes = _bench.Disk.UsedBytes + 100;
        for (int i = 1; i <= 10_000; i++)
        {
            _bench.Put("k");
            if (i % 1000 == 0)
                _bench.Step();
        }
        Assert.NotNull(_bench.Log.Status.Problem);
        Assert.InRange(_bench.Log.Bytes, 1, _bench.Member.QueueBytes);
        _bench.Disk.CapacityBytes = long.MaxValue;
        _bench.Step();
        Verification verified = _bench.Verify();
        Assert.Empty(verified.Problems);
        Assert.InRange(verified.Chains[0].Lost, 1, 9000);
        Assert.Equal((10_000, verified.Chains[0].Lost), (Puts() + verified.Chains[0].Lost, _bench.Log.Status.LostLines));
        Assert.Null(_bench.Log.Status.Problem);
    }

    [Fact]
    public void MovedFile_IsReplaced_AndADeletedOneLeavesAGap()
    {
        _bench.Start();
        PutAndStep(2);
        _bench.Disk.Rename(Bench.LogPath, "/log/audit.log.1");
        PutAndStep(2);
        Assert.Equal((4, 0), (Puts(), _bench.Verify().Problems.Count));
        _bench.Disk.DeleteFile(Bench.LogPath);
        PutAndStep(1);
        Assert.Contains("seq 4 to 6 are missing before this file", Assert.Single(_bench.Verify().Problems), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(DiskFault.PowerCut)]
    [InlineData(DiskFault.Error)]
    [InlineData(DiskFault.NoSpace)]
    public void Fault_AtEveryDiskOperation_LeavesAnIntactChainThatSaysHowFarItIsComplete(DiskFault fault)
    {
        for (int at = 0; at < 70; at++)
        {
            using var bench = new Bench();
            bench.Disk.SyncDirectory("/");
            bench.Options.MaxBytes = 4000;
            long failing = bench.Start().Disk.Operations + 1 + at;
            bench.Disk.Fault = operation => operation.Ordinal == failing ? fault : DiskFault.None;
            for (int i = 1; i <= 45; i++)
            {
                bench.Put("k");
                if (i % 3 == 0)
                    bench.Step(afterSeconds: 4);
            }
            bench.Disk = bench.Disk.AfterPowerCut(at, UnsyncedFates.Dropped | UnsyncedFates.Kept);
            bench.Start();
            Verification verified = bench.Verify();
            Assert.True(verified.Problems.Count == 0, $"operation {at}: {string.Join('\n', verified.Problems)}");
            Assert.True(bench.Log.FollowsCrash);
            int recorded = bench.Lines.Where(line => line.Verb == "put" && line.Index <= bench.Log.StartIndex)
                .DistinctBy(static line => line.Index).Count();
            Assert.True(recorded + verified.Chains[0].LostAtMost >= (long)bench.Log.StartIndex, $"operation {at}");
        }
    }

    [Fact]
    public async Task Intents_ShareOneSync_AndFailWhileTheDiskDoes()
    {
        _bench.Start();
        int syncs = 0;
        _bench.Disk.Fault = operation => (syncs += operation.Kind == DiskOperationKind.Sync ? 1 : 0) > 1 ? DiskFault.Error : DiskFault.None;
        Task<bool>[] waiting = [_bench.AnnounceAsync(), _bench.AnnounceAsync()];
        Assert.DoesNotContain(waiting, static task => task.IsCompleted);
        _bench.Step();
        Assert.DoesNotContain(false, await Task.WhenAll(waiting));

        Task<bool> failing = _bench.AnnounceAsync();
        _bench.Step();
        Assert.Equal((false, false), (await failing, await _bench.AnnounceAsync()));
        _bench.Disk.Fault = null;
        _bench.Step();
        Task<bool> again = _bench.AnnounceAsync();
        _bench.Step();
        Assert.True(await again);
    }

    [Fact]
    public async Task StuckDisk_RejectsThoseWhoWait_AndBlocksNobodyElse()
    {
        Task<bool> waiting = _bench.Start().AnnounceAsync();
        string? problem = null;
        _bench.Disk.Fault = _ =>
        {
            for (int second = 0; second < 6; second++)
                _bench.Tick();
            _bench.Put("meanwhile");
            (problem, _bench.Disk.Fault) = (_bench.Log.Status.Problem, null);
            return DiskFault.None;
        };
        _bench.Step();
        Assert.False(await waiting);
        Assert.Equal("a write has not returned for 5 seconds", problem);
    }

    [Fact]
    public void Keys_WhateverTheirBytes_StayOneStringOnOneLine()
    {
        byte[][] keys =
            [[.. Enumerable.Range(0, 256).Select(static i => (byte)i)], [.. "\\x41\\u0041\"}\r\n\u2028\u202eé😀"u8], [0xed, 0xa0, 0x80, 0xf0]];
        _bench.Start();
        foreach (byte[] key in keys)
            _bench.Add(Verbs.Put, subject => subject.Add(KeyUse.Put, key));
        _bench.Step();
        Assert.Equal(keys, _bench.Lines.Skip(1).Select(static line => KeyText.ToBytes(line.Keys.Single().Key)));
        Assert.Equal(4, _bench.Disk.ReadAllBytes(Bench.LogPath).Count(static each => each < ' '));
    }

    [Fact]
    public void ManyLongKeys_AreSplitIntoBoundedLines_AndStillFound()
    {
        static byte[] Key(int number) => [(byte)number, .. Enumerable.Repeat((byte)0xff, 5000)];
        _bench.Start().Add(Verbs.LeaseExpire, static subject =>
        {
            for (int i = 1; i <= 100; i++)
                subject.AddDeleted(Key(i));
        });
        _bench.Step();
        Assert.All(_bench.Lines, static line => Assert.InRange(line.Bytes.Length, 1, 64 << 10));
        Assert.Equal(100, _bench.Lines[^1].Number("deleted"));
        Assert.Equal(
            ["deleted", "deletedBetween", "deletedBetween", null],
            ((int[])[20, 50, 100, 101]).Select(i =>
                new AuditSearch { Key = Key(i) }.Run(_bench.Files, 10).Matches.SingleOrDefault()?.Keys[0].Operation));
    }

    [Fact]
    public void Restore_EvenAfterACrash_IsAGap_AndSetsTheIndexBack()
    {
        _bench.Disk.SyncDirectory("/");
        _bench.Start();
        PutAndStep(5);
        _bench.Disk = _bench.Disk.AfterPowerCut(1, UnsyncedFates.Kept);
        (_bench.Member, _bench.Index) = (_bench.Member with { IsRestored = true }, 1);
        Assert.Equal(1UL, _bench.Start().Log.StartIndex);
        Assert.Equal("restore", Assert.Single(_bench.Verify().Gaps).Text("cause"));
    }

    [Fact]
    public void Stop_BeforeTheMemberHasRecoveredFromACrash_IsNotASecondCrash()
    {
        _bench.Disk.SyncDirectory("/");
        _bench.Start();
        _bench.Disk = _bench.Disk.AfterPowerCut(1, UnsyncedFates.Kept);
        _bench.Start().Log.Dispose();
        Assert.True(_bench.Start().Log.FollowsCrash);
        Assert.Contains("had crashed", Assert.Single(_bench.Verify().Notes), StringComparison.Ordinal);

        _bench.Disk = _bench.Disk.AfterPowerCut(1, UnsyncedFates.Kept);
        Assert.Equal(2, _bench.Start().Verify().Notes.Count);
    }

    [Fact]
    public void NewSigningKey_BeginsANewChain_InTheSameFile()
    {
        _bench.Start().Log.Dispose();
        _bench.Disk.DeleteFile("/data/audit/signing.key");
        _bench.Start();
        Assert.Equal((2, 0), (_bench.Verify().Chains.Count, _bench.Verify().Problems.Count));
    }

    [Theory]
    [InlineData(Bench.LogPath, "is not an audit log")]
    [InlineData("/data/audit/signing.key", "is not an Ed25519 private key")]
    [InlineData("/data/audit/checkpoint", "is damaged")]
    public void Start_OnAForeignFile_SaysSo_AndLeavesIt(string path, string message)
    {
        _bench.Start().Log.Dispose();
        using (IFile file = _bench.Disk.OpenFile(path, FileOpenMode.Truncate))
            file.Write(0, "other\n"u8);
        Assert.Contains(message, Assert.Throws<AuditException>(_bench.Start).Message, StringComparison.Ordinal);
        Assert.Equal("other\n"u8, _bench.Disk.ReadAllBytes(path));
    }

    private long Puts() => _bench.Lines.Count(static line => line.Verb == "put");

    private void PutAndStep(int count)
    {
        for (int i = 0; i < count; i++)
        {
            _bench.Put($"k{i}");
            _bench.Step();
        }
    }
}

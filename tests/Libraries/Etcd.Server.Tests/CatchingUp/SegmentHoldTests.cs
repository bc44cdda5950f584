using Etcd.Foundation.Logging;
using Etcd.Protocol.Raft;
using Etcd.Raft;
using Etcd.Server.CatchingUp;
using Etcd.Server.Workers;
using Etcd.TestKit;
using Etcd.TestKit.Disks;
using Etcd.Wal;

namespace Etcd.Server.Tests.CatchingUp;

/// <summary>A log of ten segments, each with one entry of about 10 KB.</summary>
public sealed class SegmentHoldTests : IDisposable
{
    private readonly CrashDisk _disk = new(1);
    private readonly WriteAheadLog _log;

    public SegmentHoldTests()
    {
        _log = WriteAheadLog.Create(_disk, "/wal", [1], new WalOptions { SegmentBytes = 5000, PreparesSegmentsInBackground = false });
        for (ulong index = 1; index <= 10; index++)
            _log.Save(default, [new Entry(1, index, EntryType.Normal, new byte[9900])]);
    }

    public void Dispose() => _log.Dispose();

    [Theory]
    [InlineData(100_000, null, 3)]
    [InlineData(100_000, 240_000L, 3)]
    [InlineData(100_000, 200_000L, 6)] // The disk has no room for the first member's entries,
    [InlineData(60_000, null, 6)] // or a snapshot is smaller.
    [InlineData(100_000, 100_000L, 0)]
    [InlineData(10_000, null, 0)]
    public void Segments_StayForTheOldestMemberWithinBothBounds(long databaseBytes, long? freeBytes, int keptEntry) => Assert.Equal(
        keptEntry,
        Kept(new MemberOptions(), databaseBytes, freeBytes, At(ProgressState.Replicate, 6, next: 11), At(ProgressState.Probe, 0, next: 4)));

    [Fact]
    public void Switch_Off_KeepsOnlyWhatFollowsASnapshot() => Assert.Equal(
        7,
        Kept(
            new MemberOptions { CatchesUpFromDisk = false }, 100_000, null, At(ProgressState.Probe, 2, next: 3),
            At(ProgressState.Snapshot, 0, next: 7)));

    [Fact]
    public async Task Disk_HasNoRoomForTwoSegments_KeepsFewerThanItIsToldTo()
    {
        var options = new MemberOptions { DataDirectory = "/data", WalDirectory = "/wal", MaxWalFiles = 7 };
        foreach (string folder in (string[])[options.DataDirectory, options.MemberDirectory, options.SnapDirectory])
            _disk.CreateDirectory(folder);
        var hold = new SegmentHold(_log.Index, new CatchUpCosts(static () => 100_000, options), isOn: false);
        _log.ReleaseLockTo(10);
        var end = new MemberEnd(Logger.None);
        using var purger = new FilePurger(_disk, _log, 0, hold, options, end, TimeProvider.System, Logger.None, CancellationToken.None);
        purger.Start();
        Assert.Equal(7, _disk.List("/wal").Count(static name => name.EndsWith(".wal", StringComparison.Ordinal)));

        _disk.ReportedFreeBytes = options.WalSegmentBytes;
        purger.LookAtRoom();

        await Wait.UntilAsync(() => _disk.List("/wal").Count(static name => name.EndsWith(".wal", StringComparison.Ordinal)) <= 3);
    }

    [Fact]
    public async Task Disk_FillsBetweenTwoPurges_GetsTheKeptSegmentsBack()
    {
        var options = new MemberOptions { DataDirectory = "/data", WalDirectory = "/wal", MaxWalFiles = 1 };
        foreach (string folder in (string[])[options.DataDirectory, options.MemberDirectory, options.SnapDirectory])
            _disk.CreateDirectory(folder);
        var hold = new SegmentHold(_log.Index, new CatchUpCosts(static () => 100_000, options), isOn: true);
        hold.Follow([At(ProgressState.Probe, 0, next: 4)]);
        _log.ReleaseLockTo(10);
        var end = new MemberEnd(Logger.None);
        using var purger = new FilePurger(_disk, _log, 0, hold, options, end, TimeProvider.System, Logger.None, CancellationToken.None);
        purger.Start();
        Assert.InRange(Segments(), 8, 9);

        _disk.ReportedFreeBytes = 10_000;
        purger.LookAtRoom();

        await Wait.UntilAsync(() => Segments() <= 3, "the segments stay");

        int Segments() => WalReader.Segments(_disk, "/wal").Count;
    }

    private static MemberProgress At(ProgressState state, ulong match, ulong next) =>
        new() { Id = next, MatchIndex = match, NextIndex = next, State = state };

    /// <returns>The entry in the oldest segment that stays; 0 if none does.</returns>
    private int Kept(MemberOptions options, long databaseBytes, long? freeBytes, params MemberProgress[] members)
    {
        var hold = new SegmentHold(_log.Index, new CatchUpCosts(() => databaseBytes, options), options.CatchesUpFromDisk);
        hold.Follow(members);
        return WalReader.Segments(_disk, Path.GetFullPath("/wal")).ToList().IndexOf(hold.FindOldest(freeBytes)!) + 1;
    }
}

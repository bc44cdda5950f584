using System.Text;
using Etcd.Bolt;
using Etcd.Encryption;
using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Server.Snapshots;
using Etcd.TestKit;
using Etcd.TestKit.Disks;
using Etcd.TestKit.Keys;
using Etcd.Wal.Snapshots;
using Microsoft.Extensions.Time.Testing;

namespace Etcd.Server.Tests.Snapshots;

/// <summary>A database that arrives in parts (docs/formats/peer.md#snapshots-in-parts).</summary>
public sealed class SnapshotReceiverTests : IDisposable
{
    private const ulong Index = 1000;
    private const int PartBytes = 10;

    private static readonly byte[] s_database = Encoding.ASCII.GetBytes("the bytes of a database");

    private readonly CrashDisk _disk = new(1);
    private readonly FakeTimeProvider _clock = new();
    private readonly LogLines _lines = new();
    private readonly MemberOptions _options = new() { DataDirectory = "/data" };
    private readonly SnapshotDirectory _directory;
    private readonly SnapshotReceiver _receiver;

    public SnapshotReceiverTests()
    {
        foreach (string folder in (string[])[_options.DataDirectory, _options.MemberDirectory, _options.SnapDirectory])
            _disk.CreateDirectory(folder);
        _directory = new SnapshotDirectory(_disk, _options.SnapDirectory);
        _receiver = new SnapshotReceiver(_directory, _disk, _options, _clock, _lines.Log);
    }

    private static byte[] GoldenPart => File.ReadAllBytes(Path.Combine(Golden.Root, "snapshot-part-v1.bin"));

    public void Dispose() => _receiver.Dispose();

    [Fact]
    public async Task GoldenPart_IsTheWholeDatabase()
    {
        var whole = new SnapshotPart(7, Index, s_database.Length, 0, s_database.Length, Crc32C.Update(0, s_database));
        Assert.Equal(whole, await SaveAsync(GoldenPart));
        AssertSaved();
        Assert.Equal(GoldenPart[..44], Part(0, bytes: s_database.Length)[..44]); // Another zstd may choose other bytes for the rest.
    }

    [Fact]
    public async Task Parts_EachRepeated_AreSavedOnce()
    {
        for (int offset = 0; offset < s_database.Length; offset += PartBytes)
        {
            Assert.False(_receiver.HasDatabase(Index));
            Assert.NotNull(await SaveAsync(Part(offset)));
            Assert.NotNull(await SaveAsync(Part(offset)));
        }
        AssertSaved();
    }

    [Fact]
    public async Task Part_OutOfOrderOrOfAnotherTransfer_IsRejected_AndHarmsNothing()
    {
        Assert.Null(await SaveAsync(Part(10)));
        await SaveAsync(Part(0));
        Assert.Null(await SaveAsync(Part(20)));
        Assert.Null(await SaveAsync(Part(10, transferId: 8)));
        await SaveAsync(Part(10));
        await SaveAsync(Part(20));
        AssertSaved();
    }

    [Fact]
    public async Task Part_WithAnyByteChanged_NeverGivesAnotherDatabase()
    {
        await SaveAsync(Part(0));
        for (int at = 0; at < Part(10).Length; at++)
        {
            byte[] changed = Part(10);
            changed[at] ^= 1;
            SnapshotPart? saved = null;
            Exception? failure = await Record.ExceptionAsync(async () => saved = await SaveAsync(changed));
            Assert.True(saved is null && failure is null or IOException, $"byte {at}: {saved} {failure}");
        }
        await SaveAsync(Part(10));
        await SaveAsync(Part(20));
        AssertSaved();
    }

    [Fact]
    public async Task Part_IsTakenBeforeItIsWritten()
    {
        using var isReleased = new ManualResetEventSlim();
        _disk.Fault = operation =>
            operation.Kind != DiskOperationKind.Write || isReleased.Wait(TimeSpan.FromSeconds(30)) ? DiskFault.None : DiskFault.NoSpace;
        Assert.NotNull(await SaveAsync(Part(0)));
        isReleased.Set();
        await SaveAsync(Part(10));
        await SaveAsync(Part(20));
        AssertSaved();
    }

    [Fact]
    public async Task Disk_FullInTheMiddle_FailsTheNextPart_AndGetsItsRoomBack()
    {
        _disk.Fault = static operation => operation.Kind == DiskOperationKind.Write ? DiskFault.NoSpace : DiskFault.None;
        await SaveAsync(Part(0));
        Assert.True(DiskErrors.IsNoSpace(await Assert.ThrowsAnyAsync<IOException>(() => SaveAsync(Part(10)))));
        Assert.Empty(_disk.List(_options.SnapDirectory));
        Assert.Null(await SaveAsync(Part(10)));
    }

    [Fact]
    public async Task Disk_FullAtTheLastPart_FailsThatPart_AlsoIfItIsRepeated()
    {
        _disk.Fault = static operation => operation.Kind == DiskOperationKind.Write ? DiskFault.NoSpace : DiskFault.None;
        for (int attempt = 0; attempt < 2; attempt++)
            await Assert.ThrowsAnyAsync<IOException>(() => SaveAsync(GoldenPart));
        Assert.Empty(_disk.List(_options.SnapDirectory));
    }

    [Fact]
    public async Task StreamOfAGoLeader_FillsTheDisk_IsReportedUntilItFits()
    {
        _disk.Fault = static operation => operation.Kind == DiskOperationKind.Write ? DiskFault.NoSpace : DiskFault.None;
        await Assert.ThrowsAnyAsync<IOException>(ReceiveAsync);
        Assert.Equal("has no room for the leader's snapshot", Assert.Single(_receiver.FindProblems()).Summary);
        _disk.Fault = null;
        await ReceiveAsync();
        Assert.Empty(_receiver.FindProblems());

        Task ReceiveAsync() => _receiver.SaveAsync(Index, new MemoryStream(s_database), CancellationToken.None);
    }

    [Fact]
    public async Task Database_LargerThanTheFreeDisk_IsRejectedAtItsFirstPart()
    {
        using var folder = new TempDirectory();
        var options = new MemberOptions { DataDirectory = folder.Path };
        Directory.CreateDirectory(options.SnapDirectory);
        using var receiver = new SnapshotReceiver(
            new SnapshotDirectory(RealFileSystem.Instance, options.SnapDirectory), RealFileSystem.Instance, options, _clock, _lines.Log);
        for (int attempt = 0; attempt < 2; attempt++)
            await Assert.ThrowsAsync<IOException>(() => receiver.SavePartAsync(Part(0, databaseBytes: 1L << 60), CancellationToken.None));
        Assert.StartsWith("no room for the leader's snapshot", Assert.Single(_lines.All), StringComparison.Ordinal);
        Assert.Empty(Directory.GetFiles(options.SnapDirectory));
        Assert.Equal("has no room for the leader's snapshot", Assert.Single(receiver.FindProblems()).Summary);
        await receiver.SavePartAsync(Part(0), CancellationToken.None);
        Assert.Empty(receiver.FindProblems());
    }

    [Fact]
    public async Task Transfer_Abandoned_IsDeleted()
    {
        await SaveAsync(Part(0));
        _clock.Advance(SnapshotReceiver.IdleLimit / 2);
        _receiver.Look(appliedIndex: Index - 1);
        Assert.Single(_disk.List(_options.SnapDirectory));
        _clock.Advance(SnapshotReceiver.IdleLimit / 2);
        _receiver.Look(appliedIndex: Index - 1);
        Assert.Empty(_disk.List(_options.SnapDirectory));
    }

    [Fact]
    public async Task Transfer_OvertakenByEntries_IsDeleted()
    {
        await SaveAsync(Part(0));
        _receiver.Look(appliedIndex: Index);
        Assert.Empty(_disk.List(_options.SnapDirectory));
    }

    [Fact]
    public async Task Transfer_BesideTheFileOfAnEarlierOne_OpensTheKeyOfThatFile()
    {
        using Keyring leaders = MemoryKeySource.NewKeyring();
        using (BoltDatabase earlier = BoltDatabase.Open(_disk, _directory.DatabasePath(Index)))
        using (BoltWriteTransaction writing = earlier.BeginWrite())
        {
            writing.CreateBucketIfMissing("meta"u8).Put("encryption"u8, leaders.Current!.Header.Span);
            writing.Commit();
        }
        using var source = new MemoryKeySource { IsSealed = true };
        _options.Keys = new Keyring([source]);

        IOException rejection = await Assert.ThrowsAsync<IOException>(() => SaveAsync(Part(0, s_database.Length)));

        Assert.IsType<KeyException>(rejection.InnerException);
    }

    private static byte[] Part(int offset, int bytes = PartBytes, ulong transferId = 7, long? databaseBytes = null)
    {
        int end = Math.Min(offset + bytes, s_database.Length);
        var part = new SnapshotPart(
            transferId, Index, databaseBytes ?? s_database.Length, offset, end - offset, Crc32C.Update(0, s_database.AsSpan(0, end)));
        byte[] encoded = new byte[SnapshotPart.RoomFor(bytes)];
        return encoded[..part.Encode(s_database.AsSpan(offset..end), encoded)];
    }

    private Task<SnapshotPart?> SaveAsync(byte[] part) => _receiver.SavePartAsync(part, CancellationToken.None);

    private void AssertSaved()
    {
        Assert.Equal(s_database, _disk.ReadAllBytes(_directory.DatabasePath(Index)));
        Assert.Single(_disk.List(_options.SnapDirectory));
    }
}

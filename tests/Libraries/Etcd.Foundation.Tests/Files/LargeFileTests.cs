using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using Etcd.Foundation.Files;
using Etcd.TestKit;
using Etcd.TestKit.Disks;

namespace Etcd.Foundation.Tests.Files;

[SupportedOSPlatform("linux")]
public sealed partial class LargeFileTests
{
    private const int Megabyte = 1 << 20;

    [Fact]
    public void Append_InPiecesOfAnySize_NeverLeavesMuchUnsynced()
    {
        var disk = new CrashDisk(1);
        long unsynced = 0, most = 0;
        disk.Fault = operation =>
        {
            unsynced = operation.Kind == DiskOperationKind.Sync ? 0 : unsynced + operation.Bytes;
            most = Math.Max(most, unsynced);
            return DiskFault.None;
        };
        byte[] bytes = new byte[9 * Megabyte];
        new Random(1).NextBytes(bytes);
        using IFile file = disk.OpenFile("/copy", FileOpenMode.Truncate);
        var writer = new BulkWriter(file, bytes.Length);

        writer.Append(bytes.AsSpan(0, 1000));
        writer.Append(bytes.AsSpan(1000));

        Assert.Equal(BulkWriter.UnsyncedBytes, most);
        Assert.Equal(bytes, disk.ReadAllBytes("/copy"));
    }

    [Fact]
    [OnlyOn(OsKind.Linux, "a file that cannot be synced")]
    public void SyncBehind_ThatFails_FailsEveryLaterSync()
    {
        using IFile file = RealFileSystem.Instance.OpenFile("/dev/null", FileOpenMode.ReadWrite);

        file.SyncBehind(finalBytes: 0);

        IOException failure = Assert.Throws<IOException>(() => file.SyncBehind(finalBytes: 0));
        Assert.Same(failure, Assert.Throws<IOException>(file.SyncData));
        Assert.Same(failure, Assert.Throws<IOException>(file.Sync));
    }

    [Fact]
    public void RequireRoom_ForMoreThanIsFree_FailsAsAFullDiskDoes()
    {
        var disk = new CrashDisk(1) { ReportedFreeBytes = 5_000_000 };
        disk.RequireRoom("/copy", 5_000_000);

        IOException full = Assert.Throws<IOException>(() => disk.RequireRoom("/copy", 7_500_000));

        Assert.True(DiskErrors.IsNoSpace(full));
        Assert.Equal("write /copy: no space left on device: it needs 8 MB, and 5 MB are free", full.Message);
    }

    [Fact]
    [OnlyOn(OsKind.Linux, "control of the page cache")]
    public unsafe void PrefetchOnce_OverALongFile_LeavesTheCacheAsItWas()
    {
        const int Bytes = 128 * Megabyte, HotOffset = 8 * Megabyte;
        using var folder = new TempDirectory();
        using IFile file = RealFileSystem.Instance.OpenFile(folder.Combine("db"), FileOpenMode.Truncate);
        new BulkWriter(file, finalBytes: long.MaxValue).Append(new byte[Bytes]);
        file.SyncData();
        using IFileMapping map = file.Map(Bytes);
        long Missing(long offset, long length) => CountMissingBytes(map, offset, length);
        bool IsZero(long offset) => !new ReadOnlySpan<byte>(map.Pointer + offset, Megabyte).ContainsAnyExcept((byte)0);
        Assert.SkipWhen(new DriveInfo(file.Path).DriveType == DriveType.Ram, "the temporary folder is in memory");
        Assert.Equal(Bytes, Missing(0, Bytes));
        Assert.True(IsZero(HotOffset));

        for (long offset = 0; offset < Bytes; offset += Megabyte)
        {
            map.PrefetchOnce(offset, Megabyte);
            Assert.True(IsZero(offset));
        }

        Assert.Equal(0, Missing(HotOffset, Megabyte));
        Assert.InRange(Missing(0, Bytes / 2), Bytes * 3L / 8, Bytes / 2);
    }

    [Fact]
    [OnlyOn(OsKind.Linux, "control of the page cache")]
    public void PrefetchOnce_OverACachedFile_EvictsNothing()
    {
        const int Bytes = 96 * Megabyte;
        using var folder = new TempDirectory();
        using IFile file = RealFileSystem.Instance.OpenFile(folder.Combine("db"), FileOpenMode.Truncate);
        new BulkWriter(file, Bytes).Append(new byte[Bytes]);
        using IFileMapping map = file.Map(Bytes);

        for (long offset = 0; offset < Bytes; offset += Megabyte)
            map.PrefetchOnce(offset, Megabyte);

        Assert.Equal(0, CountMissingBytes(map, 0, Bytes));
    }

    private static unsafe long CountMissingBytes(IFileMapping map, long offset, long length)
    {
        byte[] states = new byte[length / Environment.SystemPageSize];
        Assert.Equal(0, mincore(map.Pointer + offset, (nuint)length, states));
        return states.LongCount(static state => (state & 1) == 0) * Environment.SystemPageSize;
    }

    [LibraryImport("libc")]
    private static unsafe partial int mincore(byte* address, nuint length, [Out] byte[] states);
}

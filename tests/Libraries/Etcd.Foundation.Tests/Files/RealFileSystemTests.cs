using System.Runtime.Versioning;
using Etcd.Foundation.Files;
using Etcd.Foundation.Platform;
using Etcd.TestKit;

namespace Etcd.Foundation.Tests.Files;

[SupportedOSPlatform("linux")]
public sealed class RealFileSystemTests : IDisposable
{
    private static readonly RealFileSystem s_files = RealFileSystem.Instance;
    private readonly TempDirectory _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [OnlyOn(OsKind.Linux, "SEEK_DATA")]
    [InlineData(true)]
    [InlineData(false)]
    public void WrittenLength_OfAPreallocatedFile_PassesItsHoles_AndEndsAfterItsLastWrite(bool isSynced)
    {
        const long Bytes = 64 << 20;
        using IFile file = s_files.OpenFile(_folder.Combine("segment"), FileOpenMode.OpenOrCreate);
        file.Preallocate(Bytes);
        foreach (long offset in (long[])[0, 9_000_000, 30_000_000, Bytes - 1])
        {
            file.Write(offset, [1]);
            if (isSynced)
                file.SyncData();
            Assert.InRange(file.FindWrittenLength(), offset + 1, Math.Min(offset + (4 << 20), Bytes));
        }
    }

    /// <summary>Monitoring shows this figure as the member's writes to the disk.</summary>
    [Fact]
    [OnlyOn(OsKind.Linux, "/proc")]
    public void WriteZeros_AheadOfSmallRecords_EachSyncCountsOnlyItsPages()
    {
        const int Records = 20, Start = 100, Zeros = 256 << 10;
        using IFile file = s_files.OpenFile(_folder.Combine("segment"), FileOpenMode.OpenOrCreate);
        file.WriteZeros(Start, Zeros);
        file.SyncData();
        long before = CountWrittenBytes();
        for (int i = 0; i < Records; i++)
        {
            file.Write((Zeros / 2) + (i * 1000), new byte[1000]);
            file.SyncData();
        }
        Assert.InRange(CountWrittenBytes() - before, 0, Records * 4 * Environment.SystemPageSize);
        Assert.Equal(Start + Zeros, file.Length);

        // A kernel without this accounting has no such file.
        static long CountWrittenBytes() => !File.Exists("/proc/thread-self/io") ? 0 : long.Parse(
            File.ReadLines("/proc/thread-self/io").First(static line => line.StartsWith("write_bytes", StringComparison.Ordinal))[12..]);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void FreeSlowly_FileThatOthersCanRead_StaysWhole(bool hasName)
    {
        const int Bytes = 8 << 20;
        string path = _folder.Combine("segment");
        using IFile file = s_files.OpenFile(path, FileOpenMode.OpenOrCreate);
        file.SetLength(Bytes);
        using IFile? backup = hasName ? null : s_files.OpenFile(path, FileOpenMode.Read);
        if (hasName)
            s_files.Rename(path, _folder.Combine("backup"));
        else
            s_files.DeleteFile(path);
        file.FreeSlowly(CancellationToken.None);
        Assert.Equal(Bytes, file.Length);
    }

    [Fact]
    [OnlyOn(OsKind.Linux, "file leases")]
    public void FreeSlowly_FileThatIsStillMapped_StaysWholeUntilTheMapIsGone()
    {
        const int Bytes = 8 << 20;
        string path = _folder.Combine("db");
        IFileMapping map;
        using (IFile database = s_files.OpenFile(path, FileOpenMode.OpenOrCreate))
        {
            database.SetLength(Bytes);
            map = database.Map(Bytes);
        }
        using IFile file = s_files.OpenFile(path, FileOpenMode.ReadWrite);
        s_files.DeleteFile(path);
        file.FreeSlowly(CancellationToken.None);
        Assert.Equal(Bytes, file.Length);
        Assert.True(file.HasOtherUsers);

        map.Dispose();
        // A process that another test starts shares the map until its exec.
        Wait.Until(() => !file.HasOtherUsers);
        file.FreeSlowly(CancellationToken.None);
        Assert.InRange(file.Length, 0, Bytes / 4);
    }

    [Fact]
    [OnlyOn(OsKind.Unix, "file modes")]
    public void OpenFile_Created_HasTheModeBitsAsked()
    {
        string path = _folder.Combine("private");
        s_files.OpenFile(path, FileOpenMode.OpenOrCreate).Dispose();
        Assert.Equal(FilePermissions.Private, File.GetUnixFileMode(path));
    }

    [Fact]
    public void CreateDirectory_Created_IsPrivate()
    {
        string path = _folder.Combine("wal");
        s_files.CreateDirectory(path);
        s_files.CreateDirectory(path);
        if (Os.IsUnix)
            Assert.Equal(FilePermissions.PrivateDirectory, File.GetUnixFileMode(path));
        Assert.Throws<DirectoryNotFoundException>(() => s_files.CreateDirectory(_folder.Combine("missing/wal")));
    }

    [Theory]
    [InlineData(FileOpenMode.Read)]
    [InlineData(FileOpenMode.ReadWrite)]
    public void OpenFile_Missing_Throws(FileOpenMode mode) =>
        Assert.Throws<FileNotFoundException>(() => s_files.OpenFile(_folder.Combine("missing"), mode));

    [Fact]
    public void OpenFile_Existing_KeptOrEmptiedAsAsked()
    {
        string path = _folder.Combine("f");
        File.WriteAllBytes(path, [1, 2, 3]);
        using (IFile kept = s_files.OpenFile(path, FileOpenMode.OpenOrCreate))
            Assert.Equal(3, kept.Length);
        using (IFile emptied = s_files.OpenFile(path, FileOpenMode.Truncate))
            Assert.Equal(0, emptied.Length);
    }

    [Fact]
    public void Read_PastTheEnd_ReturnsWhatIsThere()
    {
        using IFile file = s_files.OpenFile(_folder.Combine("f"), FileOpenMode.OpenOrCreate);
        file.Write(4, [1, 2, 3]);
        byte[] buffer = new byte[10];
        Assert.Equal(7, file.Read(0, buffer));
        Assert.Equal([0, 0, 0, 0, 1, 2, 3, 0, 0, 0], buffer);
        Assert.Equal(0, file.Read(7, buffer));
    }

    [Fact]
    public void Preallocate_Larger_GrowsWithZerosAndNeverShrinks()
    {
        using IFile file = s_files.OpenFile(_folder.Combine("f"), FileOpenMode.OpenOrCreate);
        file.Write(0, [1]);
        file.Preallocate(1_000_000);
        Assert.Equal(1_000_000, file.Length);
        file.Preallocate(10);
        Assert.Equal(1_000_000, file.Length);
        file.SetLength(1);
        Assert.Equal(1, file.Length);
        file.SyncData();
        file.Sync();
    }

    [Fact]
    public void List_MixedNames_OrdinalOrder()
    {
        foreach (string name in (string[])["b", "D", "a1", "a", "é"])
            File.WriteAllText(_folder.Combine(name), "");
        Directory.CreateDirectory(_folder.Combine("c"));
        Assert.Equal(["D", "a", "a1", "b", "c", "é"], s_files.List(_folder.Path));
    }

    [Fact]
    public void Rename_FileOntoFile_Replaces()
    {
        File.WriteAllText(_folder.Combine("from"), "new");
        File.WriteAllText(_folder.Combine("to"), "old");
        s_files.Rename(_folder.Combine("from"), _folder.Combine("to"));
        Assert.Equal("new", File.ReadAllText(_folder.Combine("to")));
        Assert.False(s_files.FileExists(_folder.Combine("from")));
    }

    [Fact]
    [OnlyOn(OsKind.Unix, "to rename a folder with open files")]
    public void Rename_DirectoryWithAnOpenLockedFile_FileStaysUsableAndLocked()
    {
        s_files.CreateDirectory(_folder.Combine("wal.tmp"));
        using IFile file = s_files.OpenFile(_folder.Combine("wal.tmp/f"), FileOpenMode.OpenOrCreate);
        Assert.True(file.TryLock(FileLockKind.OpenFileDescription));
        s_files.Rename(_folder.Combine("wal.tmp"), _folder.Combine("wal"));
        file.Write(0, [9]);
        using IFile other = s_files.OpenFile(_folder.Combine("wal/f"), FileOpenMode.ReadWrite);
        Assert.Equal(1, other.Length);
        Assert.False(other.TryLock(FileLockKind.OpenFileDescription));
    }

    [Fact]
    public void Delete_NotThere_DoesNothing()
    {
        s_files.DeleteFile(_folder.Combine("missing"));
        s_files.DeleteDirectory(_folder.Combine("missing"));
        s_files.SyncDirectory(_folder.Path);
        Assert.Throws(
            Os.IsUnix ? typeof(IOException) : typeof(DirectoryNotFoundException), () => s_files.SyncDirectory(_folder.Combine("missing")));
    }

    [Fact]
    public unsafe void Map_WrittenThroughTheFile_SeenInTheMapping()
    {
        using IFile file = s_files.OpenFile(_folder.Combine("f"), FileOpenMode.OpenOrCreate);
        file.SetLength(8192);
        using IFileMapping mapping = file.Map(16384);
        file.Write(5000, [42]);
        Assert.Equal(42, mapping.Pointer[5000]);
        Assert.Equal(Os.IsUnix ? 16384 : 8192, mapping.Length);
    }

    [Fact]
    [OnlyOn(OsKind.Linux, "/dev/full")]
    public void IsNoSpace_FullDevice_IsToldFromOtherErrors()
    {
        using IFile full = s_files.OpenFile("/dev/full", FileOpenMode.ReadWrite);
        IOException noSpace = Assert.ThrowsAny<IOException>(() => full.Write(0, [1]));
        Assert.True(DiskErrors.IsNoSpace(noSpace));
        Assert.False(DiskErrors.IsNoSpace(new IOException("other")));
        Assert.False(DiskErrors.IsNoSpace(new InvalidOperationException { HResult = 28 }));
        Assert.Equal("make room on that disk", DiskErrors.SimpleFixFor(new IOException("cannot save", noSpace)));
    }

    [Fact]
    public void SimpleFixFor_HeldFile_IsToldFromOtherErrors()
    {
        var other = new IOException("other");
        Assert.Equal("close the program that has that file open", DiskErrors.SimpleFixFor(new FileInUseException(other)));
        Assert.Null(DiskErrors.SimpleFixFor(other));
    }
}

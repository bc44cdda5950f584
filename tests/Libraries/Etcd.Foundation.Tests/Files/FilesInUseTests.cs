using Etcd.Foundation.Files;
using Etcd.TestKit;

namespace Etcd.Foundation.Tests.Files;

/// <summary>What Unix does with open files by itself, and the seam must do on Windows.</summary>
public sealed unsafe class FilesInUseTests : IDisposable
{
    private static readonly RealFileSystem s_files = RealFileSystem.Instance;
    private readonly TempDirectory _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void Rename_OverAMappedAndLockedFile_ReplacesIt_AndTheReaderKeepsTheOldBytes()
    {
        using (IFile old = Create("db", 1))
        using (IFileMapping map = old.Map(1))
        {
            Assert.True(old.TryLock(FileLockKind.FlockExclusive));
            using IFile fresh = Create("new", 2);

            s_files.Rename(fresh.Path, old.Path);

            Assert.Equal(1, *map.Pointer);
            Assert.Equal(["db"], s_files.List(_folder.Path));
        }
        Assert.Equal([2], File.ReadAllBytes(Assert.Single(Directory.GetFiles(_folder.Path))));
    }

    [Fact]
    public void Rename_OfAMissingFile_LeavesTheOpenTarget()
    {
        using IFile old = Create("db", 1);

        Assert.Throws<FileNotFoundException>(() => s_files.Rename(_folder.Combine("new"), old.Path));

        Assert.Equal([old.Path], Directory.GetFiles(_folder.Path));
    }

    [Fact]
    public void Rename_OfAFileThatAnotherProgramHolds_WorksOrNamesThatFile()
    {
        using IFile held = Create("0.tmp", 1);
        using var other = File.OpenHandle(held.Path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);

        Exception? failure = Record.Exception(() => s_files.Rename(held.Path, _folder.Combine("new")));

        if (OperatingSystem.IsWindows())
            Assert.StartsWith($"rename {held.Path}: ", Assert.IsType<FileInUseException>(failure).Message, StringComparison.Ordinal);
        else
            Assert.Null(failure);
    }

    [Fact]
    public void Delete_OfAMappedFile_FreesItsNameAtOnce()
    {
        using IFile old = Create("db", 1);
        using IFileMapping map = old.Map(1);

        s_files.DeleteFile(old.Path);

        Assert.Empty(s_files.List(_folder.Path));
        using IFile again = Create("db", 2);
        Assert.Equal(1, *map.Pointer);
    }

    [Fact]
    public void Delete_OfAReadOnlyFile_LeavesNoCopy()
    {
        Create("db", 1).Dispose();
        File.SetAttributes(_folder.Combine("db"), FileAttributes.ReadOnly);

        s_files.DeleteFile(_folder.Combine("db"));

        Assert.Empty(Directory.GetFiles(_folder.Path));
    }

    [Fact]
    public void Delete_OfAFileThatItsReaderSharesOnlyForDeletion_LeavesNoCopy()
    {
        Create("db", 1).Dispose();

        using (File.OpenHandle(_folder.Combine("db"), FileMode.Open, FileAccess.Read, FileShare.Delete))
            s_files.DeleteFile(_folder.Combine("db"));

        Assert.Empty(Directory.GetFiles(_folder.Path));
    }

    [Theory]
    [InlineData(FileLockKind.FlockExclusive)]
    [InlineData(FileLockKind.OpenFileDescription)]
    public void Lock_KeepsNoReaderOut_AndMayBeTakenAgain(FileLockKind kind)
    {
        using IFile file = Create("db", 1);
        Assert.True(file.TryLock(kind) && file.TryLock(kind));

        using IFile reader = s_files.OpenFile(file.Path, FileOpenMode.Read);

        Assert.Equal(1, reader.Read(0, new byte[2]));
        reader.Sync();
    }

    private IFile Create(string name, byte content)
    {
        IFile file = s_files.OpenFile(_folder.Combine(name), FileOpenMode.CreateNew);
        file.Write(0, [content]);
        return file;
    }
}

using Etcd.Foundation.Files;
using Etcd.Foundation.Platform;
using Etcd.Store.Backend;
using Etcd.TestKit;

namespace Etcd.Store.Tests.Backend;

public sealed class HeldDatabaseTests
{
    /// <summary>On Windows, a reader that does not allow deletion keeps the copy from taking the database's name.</summary>
    [Fact]
    public void Defragment_WhileAnotherProgramReadsTheFile_LeavesAWorkingDatabase()
    {
        using var folder = new TempDirectory();
        string path = folder.Combine("db");
        var options = new BackendOptions { ChecksumPath = folder.Combine("checksums") };
        using (var backend = BatchingBackend.Open(RealFileSystem.Instance, path, options, TimeProvider.System))
        {
            using IDisposable reader = Os.IsUnix
                ? RealFileSystem.Instance.OpenFile(path, FileOpenMode.Read)
                : File.OpenHandle(path, share: FileShare.ReadWrite);

            Assert.Equal(Os.IsUnix ? null : typeof(FileInUseException), Xunit.Record.Exception(backend.Defragment)?.GetType());

            backend.Apply(1, () => backend.AppendRecord(2, "v"));
            Assert.True(backend.CommitNow());
        }
        using var reopened = BatchingBackend.Open(RealFileSystem.Instance, path, options, TimeProvider.System);
        reopened.Defragment();
        Assert.Equal(1UL, reopened.ConsistentIndex);
    }
}

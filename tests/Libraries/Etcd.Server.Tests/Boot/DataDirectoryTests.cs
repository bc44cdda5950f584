using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Server.Boot;
using Etcd.TestKit;

namespace Etcd.Server.Tests.Boot;

public sealed class DataDirectoryTests : IDisposable
{
    private readonly TempDirectory _folder = new();

    [Fact]
    public void Prepare_NothingThere_CreatesFoldersForTheOwnerOnly()
    {
        MemberOptions options = Options(_folder.Combine("deep/er/data"));
        Prepare(options, Logger.None);
        Assert.True(Directory.Exists(options.SnapDirectory));
        if (!OperatingSystem.IsWindows())
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute, File.GetUnixFileMode(options.DataDirectory));
        Assert.Equal(["member"], Directory.GetFileSystemEntries(options.DataDirectory).Select(Path.GetFileName));
        Prepare(options, Logger.None);
    }

    [Fact]
    public void Prepare_AFileInItsPlace_IsRefusedWithItsPath()
    {
        string path = _folder.Combine("file");
        File.WriteAllText(path, "");
        BootException refusal = Assert.Throws<BootException>(() => Prepare(Options(path), Logger.None));
        Assert.Contains(path, refusal.Fix, StringComparison.Ordinal);
    }

    [Fact]
    public void Prepare_MemberAndProxy_IsRefused()
    {
        Directory.CreateDirectory(_folder.Combine("data/member"));
        Directory.CreateDirectory(_folder.Combine("data/proxy"));
        Assert.Throws<BootException>(() => Prepare(Options(_folder.Combine("data")), Logger.None));
    }

    [Fact]
    [OnlyOn(OsKind.Unix, "file modes")]
    public void Prepare_FoldersThatOthersMayRead_WarnsInEtcdsWords()
    {
        MemberOptions options = Options(_folder.Combine("data"));
        var log = new LogLines();
        var logger = new Logger(log, LogLevel.Warn, TimeProvider.System);
        Prepare(options, logger);
        Prepare(options, logger);
        Assert.Equal("", log.Text);
        File.SetUnixFileMode(options.MemberDirectory, FilePermissions.PrivateDirectory | UnixFileMode.GroupRead | UnixFileMode.GroupExecute | UnixFileMode.OtherRead | UnixFileMode.OtherExecute);
        Prepare(options, logger);
        Assert.Equal(
            $"check file permission error=directory \"{options.MemberDirectory}\" exist, but the permission is \"drwxr-xr-x\". The recommended permission is \"-rwx------\" to prevent possible unprivileged access to the data",
            log.Text);
    }

    /// <summary>The usual result of a restore with sudo.</summary>
    [Theory]
    [OnlyOn(OsKind.Unix, "file modes and owners")]
    [InlineData("root", "chown -R etcd /data")]
    [InlineData("etcd", "chmod -R u+rwX /data")]
    public void Check_FilesOfSomebodyElse_AreNamedWithTheCommandThatMendsIt(string owner, string fix)
    {
        MemberOptions options = Options("/data");
        BootException refusal = Assert.Throws<BootException>(() => DataDirectory.Check(new ForeignDisk(owner), options, Logger.None));
        Assert.Equal("cannot access data directory: /data/member/snap/db belongs to somebody else", refusal.Message);
        Assert.Equal(fix, refusal.Fix);
    }

    [Fact]
    public void CheckForNewMember_FullDisk_IsRefusedBeforeAnythingIsWritten()
    {
        BootException refusal = Assert.Throws<BootException>(() => DataDirectory.CheckForNewMember(new ForeignDisk("etcd"), Options("/data")));
        Assert.StartsWith(
            $"no space left on device: {Path.GetFullPath("/data/member")} has room for 5 MB, and a new member needs ",
            refusal.Message, StringComparison.Ordinal);
    }

    public void Dispose() => _folder.Dispose();

    private static void Prepare(MemberOptions options, Logger log)
    {
        DataDirectory.Check(RealFileSystem.Instance, options, log);
        DataDirectory.Create(RealFileSystem.Instance, options);
    }

    private static MemberOptions Options(string path) => new()
    {
        Name = "m1",
        DataDirectory = path,
        PeerUrls = [],
        ClientUrls = [],
        InitialCluster = "",
    };

    /// <summary>A disk with a database of another user, and little room.</summary>
    private sealed class ForeignDisk(string owner) : IFileSystem
    {
        public IFile OpenFile(string path, FileOpenMode mode, UnixFileMode permissions = FilePermissions.Private) => throw new IOException("nothing may be opened");

        public bool FileExists(string path) => path == "/data/member/snap/db";

        public bool DirectoryExists(string path) =>
            ((string[])["/data", "/data/member", "/data/member/snap"]).Select(Path.GetFullPath).Contains(Path.GetFullPath(path));

        public AccessProblem? FindAccessProblem(string path) => FileExists(path) ? new AccessProblem(path, $"{path} belongs to somebody else", owner, "etcd") : null;

        public long? FreeBytes(string directory) => 5_000_000;

        public void CreateDirectory(string path, UnixFileMode permissions = FilePermissions.PrivateDirectory) => throw new IOException("nothing may be written");

        public IReadOnlyList<string> List(string directory) => directory switch
        {
            "/data" => ["member"],
            "/data/member" => ["snap"],
            "/data/member/snap" => ["db"],
            _ => [],
        };

        public void DeleteFile(string path) => throw new IOException("nothing may be written");

        public void DeleteDirectory(string path) => throw new IOException("nothing may be written");

        public void Rename(string from, string to) => throw new IOException("nothing may be written");

        public void SyncDirectory(string path) => throw new IOException("nothing may be written");
    }
}

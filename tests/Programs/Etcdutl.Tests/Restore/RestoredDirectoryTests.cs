using Etcd.TestKit;

namespace Etcdutl.Tests.Restore;

/// <summary>Our restore writes the same as Go's.</summary>
public sealed class RestoredDirectoryTests : IDisposable
{
    // Go leaves the old cluster's configuration there, and no server reads it.
    private const string ConfState = "meta 636F6E665374617465 ";

    private readonly TempDirectory _folder = new();

    [Theory, SystemTest]
    [InlineData("v34-mixed")]
    [InlineData("v35-mixed")]
    [InlineData("v35-mixed", "--bump-revision", "1000000", "--mark-compacted")]
    [InlineData("v35-tree")]
    [InlineData("v37-mixed")]
    public async Task Restore_GoldenSnapshot_WritesWhatGoWrites(string set, params string[] flags)
    {
        string snapshot = Tool.Snapshot(_folder, set);
        string[] command =
        [
            "snapshot", "restore", snapshot, "--name", "m2", "--initial-cluster", "m1=http://a.test:1,m2=http://b.test:2,m3=http://c.test:3,m3=http://c.test:4",
            "--initial-advertise-peer-urls", "http://b.test:2", "--initial-cluster-token", "again", .. flags,
        ];
        string theirs = _folder.Combine("theirs"), ours = _folder.Combine("ours");

        Tool.RunReal([.. command, "--data-dir", theirs]).Succeeded();
        (await Tool.RunAsync([.. command, "--data-dir", ours])).Succeeded();

        Assert.Equal(DirectoryDump.Of(theirs).Where(IsRead), DirectoryDump.Of(ours).Where(IsRead));
        Assert.Equal(Names(theirs), Names(ours));
    }

    [Theory]
    [InlineData("v35-restored")]
    [InlineData("v35-restored-bump", "--bump-revision", "1000000", "--mark-compacted")]
    public async Task Restore_AsTheGoldenDirectoryWasMade_IsThatDirectory(string set, params string[] flags)
    {
        string snapshot = Tool.Snapshot(_folder, "v35-mixed"), ours = _folder.Combine("ours");

        (await Tool.RunAsync([.. RestoredServerTests.AsGolden(snapshot, ours), .. flags])).Succeeded();

        Assert.Equal(DirectoryDump.Of(Golden.Unpack(set, _folder.Path)).Where(IsRead), DirectoryDump.Of(ours).Where(IsRead));
    }

    [Fact]
    public async Task Restore_LogElsewhere_IsNotInTheDataDirectory()
    {
        string snapshot = Tool.Snapshot(_folder, "v35-mixed"), data = _folder.Combine("deep/down/data"), wal = _folder.Combine("other/wal");

        (await Tool.RunAsync("snapshot", "restore", snapshot, "--data-dir", data, "--wal-dir", wal)).Succeeded();

        Assert.Equal(["member", "member/snap", "member/snap/0000000000000001-0000000000000001.snap", "member/snap/db", "member/snap/db.tmp.restored"],
            Names(data));
        Assert.Equal(["0000000000000000-0000000000000000.wal"], Names(wal));
    }

    [Fact]
    [OnlyOn(OsKind.Unix, "file modes")]
    public async Task Restore_IntoAnEmptyDirectory_KeepsThatDirectory()
    {
        string snapshot = Tool.Snapshot(_folder, "v35-mixed");
        DirectoryInfo data = Directory.CreateDirectory(_folder.Combine("mounted"));
        // The directory may be a mount point, so it must not be replaced.
        data.UnixFileMode |= UnixFileMode.OtherRead;

        (await Tool.RunAsync("snapshot", "restore", snapshot, "--data-dir", data.FullName)).Succeeded();

        Assert.True(File.GetUnixFileMode(data.FullName).HasFlag(UnixFileMode.OtherRead));
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute, File.GetUnixFileMode(Path.Combine(data.FullName, "member")));
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(Path.Combine(data.FullName, "member/snap/db")));
    }

    public void Dispose() => _folder.Dispose();

    private static bool IsRead(string line) => !line.StartsWith(ConfState, StringComparison.Ordinal);

    private static IEnumerable<string> Names(string directory) =>
        Directory.EnumerateFileSystemEntries(directory, "*", SearchOption.AllDirectories)
            .Select(path => Path.GetRelativePath(directory, path).Replace('\\', '/')).Order(StringComparer.Ordinal);
}

using System.Runtime.Versioning;
using Etcd.Archive.Stores.Folders;
using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Foundation.Platform;
using Etcd.TestKit;

namespace Etcd.Archive.Stores.Tests;

[SupportedOSPlatform("linux")]
public sealed class FolderTests : StoreContract, IDisposable
{
    private readonly TempDirectory _folder = new();

    private string Url => "file://" + _folder.Path;

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Create_Always_IsPrivateAndLeavesNothingElse()
    {
        using IObjectStore store = ObjectStores.Open(Url);
        await store.CreateAsync("a/b/c", new byte[1], Token);
        Assert.Equal([_folder.Combine("a/b/c")], Directory.GetFiles(_folder.Path, "*", SearchOption.AllDirectories));
        if (Os.IsUnix)
        {
            Assert.Equal(FilePermissions.Private, File.GetUnixFileMode(_folder.Combine("a/b/c")));
            Assert.All(
                Directory.GetDirectories(_folder.Path, "*", SearchOption.AllDirectories),
                static folder => Assert.Equal(FilePermissions.PrivateDirectory, File.GetUnixFileMode(folder)));
        }
        await store.DeleteAsync(["a/b/c"], Token);
        Assert.Equal([_folder.Combine(ArchiveFolder.Incoming)], Directory.GetFileSystemEntries(_folder.Path));
    }

    [Fact]
    public async Task Read_NameIsAnAbsolutePath_IsRejected()
    {
        using IObjectStore store = ObjectStores.Open(Url);
        string name = _folder.Combine("x").Replace('\\', '/');
        await Failure.AssertAsync(store.ReadAsync(name, 1, Token), "is not the name of an object", "verify");
    }

    [Fact, SystemTest]
    public async Task Create_ByRootInTheMembersFolder_BelongsToTheirUser()
    {
        RealTool.RequireRoot();
        var members = new FileOwner(4321, 4321);
        members.Take(Directory.CreateDirectory(_folder.Combine("timeline")).FullName);
        using IObjectStore store = ObjectStores.Open(Url);
        await store.CreateAsync("timeline/fence", new byte[1], Token);
        Assert.Equal(members, FileOwner.Of(_folder.Combine("timeline/fence")));
    }

    [Theory]
    [OnlyOn(OsKind.Unix, "file modes")]
    [InlineData("2770", "2770", "640")]
    [InlineData("750", "2750", "640")]
    [InlineData("755", "700", "600")]
    public async Task Create_FolderIsMeantForAGroup_ItsRightsFollow(string root, string folders, string files)
    {
        File.SetUnixFileMode(_folder.Path, Mode(root));
        using IObjectStore store = ObjectStores.Open(Url + " ");
        await store.CreateAsync("a/b/c", new byte[1], Token);
        Assert.Equal(Mode(files), File.GetUnixFileMode(_folder.Combine("a/b/c")));
        Assert.All(
            Directory.GetDirectories(_folder.Path, "*", SearchOption.AllDirectories),
            folder => Assert.Equal(Mode(folders), File.GetUnixFileMode(folder)));

        static UnixFileMode Mode(string octal) => (UnixFileMode)Convert.ToInt32(octal, 8);
    }

    [Fact]
    public async Task Leftovers_OfACrash_AreNotListedAndOldOnesAreDeleted()
    {
        string incoming = Directory.CreateDirectory(_folder.Combine(ArchiveFolder.Incoming)).FullName;
        Directory.CreateDirectory(_folder.Combine("timeline-0002/log/000000000"));
        await File.WriteAllTextAsync($"{incoming}/old", "cut", Token);
        await File.WriteAllTextAsync($"{incoming}/being-written", "cut", Token);
        File.SetLastWriteTimeUtc($"{incoming}/old", DateTime.UtcNow.AddHours(-1));
        using IObjectStore store = ObjectStores.Open(Url);
        Assert.Empty(await store.ListAsync("", Token));
        await store.CreateAsync("a", new byte[1], Token);
        Assert.Equal([Path.Combine(incoming, "being-written")], Directory.GetFiles(incoming));
    }

    [Fact]
    public Task Create_OthersRemoveItsEmptyFolders_Succeeds() => Task.WhenAll(Enumerable.Range(0, 4).Select(async writer =>
    {
        using IObjectStore store = ObjectStores.Open(Url);
        for (int i = 0; i < 40; i++)
        {
            Assert.True(await store.CreateAsync($"a/b/c/{writer}", new byte[1], Token));
            Assert.Contains($"{writer}", await store.ListAsync("a/b/c", Token));
            await store.DeleteAsync([$"a/b/c/{writer}"], Token);
        }
    }));

    [Fact, SystemTest]
    public async Task Calls_MissingRoot_FailUntilTheFixIsRun()
    {
        using IObjectStore store = ObjectStores.Open(Url + "/not mounted/it's");
        const string Message = "does not exist";
        string install = $"for a new archive: {PosixShell.Sudo}install -d";
        await Failure.AssertAsync(store.ListAsync("", Token), Message, install);
        await Failure.AssertAsync(store.ReadAsync("a/b", 1, Token), Message, install);
        await Failure.AssertAsync(store.DeleteAsync(["a/b"], Token), Message, install);
        string fix = (await Failure.AssertAsync(store.CreateAsync("a/b", new byte[1], Token), Message, install)).Fix;
        Assert.Empty(Directory.GetFileSystemEntries(_folder.Path));
        RealTool.Run("/bin/sh", ["-c", fix[fix.IndexOf("install -d", StringComparison.Ordinal)..]]).Succeeded();
        Assert.True(await store.CreateAsync("a/b", new byte[1], Token));
    }

    /// <summary>Opening a pipe that has no writer blocks, as a call on a dead mount does.</summary>
    [Fact, SystemTest]
    public async Task Read_Hangs_EndsAtTheLimitWithBoundedThreads()
    {
        string pipe = _folder.Combine("pipe");
        RealTool.Run("mkfifo", [pipe]).Succeeded();
        using IObjectStore store = ObjectStores.Open(Url, TimeSpan.FromMilliseconds(200));
        await Task.WhenAll(Enumerable.Range(0, 100).Select(_ =>
            Failure.AssertAsync(store.ReadAsync("pipe", 1, Token), "did not respond within 200ms", "findmnt")));
        int threads = Directory.GetDirectories("/proc/self/task").Count(static task => NameOf(task) == "etcd-archive-io\n");
        RealFileSystem.Instance.OpenFile(pipe, FileOpenMode.ReadWrite).Dispose();
        // Threads of the test before may not have ended yet.
        Assert.InRange(threads, 1, 2 * FolderStore.MostThreads);
    }

    [Fact, SystemTest]
    public async Task Create_DiskFillsUp_LeavesTheReserveAndWorksAgainAfterADelete()
    {
        using var disk = new SmallDisk(_folder.Path, "size=10m");
        using IObjectStore store = ObjectStores.Open(Url);
        Assert.True(await store.CreateAsync("a/1", new byte[8 << 20], Token));
        await Failure.AssertAsync(store.CreateAsync("a/2", new byte[3 << 19], Token), "is full: its last 1 MiB", "--archive-retention");
        await store.DeleteAsync(["a/1"], Token);
        Assert.True(await store.CreateAsync("a/2", new byte[3 << 19], Token));
    }

    [Fact, SystemTest]
    public async Task Create_NoInodesLeft_SaysThatTheDiskIsFull()
    {
        using var disk = new SmallDisk(_folder.Path, "nr_inodes=3");
        using IObjectStore store = ObjectStores.Open(Url);
        await Failure.AssertAsync(store.CreateAsync("a/1", new byte[1], Token), "is full", "df -h");
        Assert.Empty(Directory.GetFiles(_folder.Path, "*", SearchOption.AllDirectories));
    }

    [Fact, SystemTest]
    public async Task Calls_ReadOnlyDisk_ReadAndDoNotWrite()
    {
        using var disk = new SmallDisk(_folder.Path, "size=1m");
        using IObjectStore store = ObjectStores.Open(Url);
        await store.CreateAsync("a/1", new byte[] { 7 }, Token);
        RealTool.Run("mount", ["-o", "remount,ro", _folder.Path]).Succeeded();
        Assert.Equal(7, Assert.Single(await store.ReadAsync("a/1", 10, Token) ?? []));
        Assert.Equal(["1"], await store.ListAsync("a", Token));
        await Failure.AssertAsync(store.CreateAsync("a/2", new byte[1], Token), "read-only", $"ReadWritePaths={_folder.Path}");
        await Failure.AssertAsync(store.DeleteAsync(["a/1"], Token), "read-only", "ReadWritePaths");
    }

    [Fact]
    public void Reserve_LargeDisk_IsBounded() => Assert.Equal(2L << 30, ArchiveFolder.ReserveOf(1L << 40));

    protected override Task<string> NewArchiveAsync() => Task.FromResult(Url);

    private static string? NameOf(string task)
    {
        try
        {
            return File.ReadAllText($"{task}/comm");
        }
        catch (IOException)
        {
            return null; // The thread has ended.
        }
    }

    private sealed class SmallDisk : IDisposable
    {
        private readonly string _path;

        public SmallDisk(string path, string options)
        {
            _path = path;
            Assert.SkipUnless(RealTool.Run("mount", ["-t", "tmpfs", "-o", options, "tmpfs", path]).ExitCode == 0, "may not mount a tmpfs");
        }

        public void Dispose() => RealTool.Run("umount", ["--lazy", _path]).Succeeded();
    }
}

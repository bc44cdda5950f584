using Etcd.Bolt;
using Etcd.Encryption;
using Etcd.Encryption.Sources;
using Etcd.Restoring.Offline;
using Etcd.Store.AtRest;
using Etcd.Store.Backend;
using Etcd.Store.Mvcc;
using Etcd.TestKit;
using Etcd.TestKit.Disks;
using Etcd.TestKit.Processes;
using Etcd.Wal;
using Etcdutl.Decrypt;
using static Etcdutl.Tests.Encryption.EncryptedMember;

namespace Etcdutl.Tests.Encryption;

[Collection(Tool.Servers)]
[SystemTest]
public sealed class EncryptedFilesTests(EncryptedMember member) : IClassFixture<EncryptedMember>, IDisposable
{
    private readonly TempDirectory _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("snapshot status SNAPSHOT", ", 2, ")]
    [InlineData("hashkv SNAPSHOT", ", 3, -1")]
    [InlineData("du SNAPSHOT", Marker)]
    [InlineData("hash DATA", "Hash: ")]
    [InlineData("dump db DATA key", Marker)]
    [InlineData("dump db DATA authUsers", Marker)]
    [InlineData("iterate-bucket DATA key", Marker)]
    [InlineData("dump scan-keys DATA", Marker)]
    [InlineData("dump log DATA", Marker)]
    [InlineData("dump log DATA --raw", Marker)]
    [InlineData("check v2store --data-dir DATA", "detected custom content in v2store")]
    [InlineData("backup --data-dir DATA --backup-dir OUT", "")]
    [InlineData("restore SNAPSHOT --data-dir OUT --name default", Marker)]
    [InlineData("restore SNAPSHOT --data-dir OUT --name default", "v2 keys   kept")]
    [InlineData("snapshot restore SNAPSHOT --data-dir OUT", "restored snapshot")]
    [InlineData("restore ARCHIVE --data-dir OUT --name default --copy", "v2 keys   kept")]
    [InlineData("recover DATA --data-dir OUT --yes", "v2 keys   kept")]
    [InlineData("archive export ARCHIVE OUT", "revision 3")]
    [InlineData("archive verify ARCHIVE", "no damage found")]
    public async Task Command_MissingWrongAndRightKey_SaysWhichAndWritesNothingReadable(string line, string expected)
    {
        await member.MakeAsync();
        string[] arguments = Arguments(line, member.Data), before = Listing(member.Data);

        await AssertFailsAsync("is encrypted, and no key was given", arguments);
        await AssertFailsAsync("wrong encryption key", [.. arguments, member.WrongKey]);
        Assert.Empty(Listing(_folder.Path));
        ToolResult result = await Tool.RunAsync([.. arguments, member.Key]);

        Assert.True(result.ExitCode == (arguments[0] == "check" ? 1 : 0), result.Error);
        Assert.Contains(expected, result.Output + result.Error, StringComparison.Ordinal);
        Assert.Equal(before, Listing(member.Data));
        Assert.Equal(line.Contains("OUT", StringComparison.Ordinal), Listing(_folder.Path).Length > 0);
        Assert.Empty(FilesWithMarker(_folder.Path));
    }

    [Theory]
    [InlineData("defrag --data-dir DATA")]
    [InlineData("list-bucket DATA")]
    [InlineData("dump db DATA members")]
    [InlineData("bbolt check SNAPSHOT")]
    [InlineData("archive list ARCHIVE")]
    [InlineData("archive verify ARCHIVE --skip-replay")]
    public async Task Command_ThatNeedsNoKey_WorksWithout(string line)
    {
        await member.MakeAsync();
        (await Tool.RunAsync(Arguments(line, member.CopyTo(_folder)))).Succeeded();
        Assert.Empty(FilesWithMarker(_folder.Path));
    }

    [Fact]
    public async Task Restore_KeyInTheMembersSettings_GivesAMemberThatServesIt()
    {
        await member.MakeAsync();
        string data = _folder.Combine("data"), settings = _folder.Combine("etcd.conf");
        await File.WriteAllTextAsync(
            settings, $"ETCD_DATA_DIR={data}\nETCD_ENCRYPTION_KEY={member.Key.Split('=')[1]}\n", TestContext.Current.CancellationToken);
        member.CopyTo(_folder);
        (await Tool.RunAsync("restore", member.Archive, "--env-file", settings, "--no-fence")).Succeeded();
        Assert.Empty(FilesWithMarker(data));
        await AssertServesAsync(EtcdProgram.Ours, data, member.Key);
    }

    [Theory]
    [InlineData("3.4")]
    [InlineData("3.5")]
    public async Task Decrypt_DirectoryOnWhichGoHasFailed_GoServesEverything(string release)
    {
        string go = release == "3.4" ? EtcdProgram.Debian() : RealTool.RequireEtcd35("etcd");
        await member.MakeAsync();
        string data = member.CopyTo(_folder), wal = _folder.Combine("log");
        Directory.Move(Path.Combine(data, "member/wal"), wal);
        using (var failing = new EtcdProcess(go, data, "default", "--wal-dir", wal))
            Assert.NotEqual(0, failing.RunToEnd());
        string[] decrypt = ["decrypt", "--data-dir", data, "--wal-dir", wal], before = Listing(_folder.Path);
        await AssertFailsAsync("no key was given", decrypt);
        await AssertFailsAsync("wrong encryption key", [.. decrypt, member.WrongKey]);
        await AssertFailsAsync("--wal-dir", ["decrypt", "--data-dir", data, member.Key]);
        Assert.Equal(before, Listing(_folder.Path));

        (await Tool.RunAsync([.. decrypt, member.Key])).Succeeded();

        Assert.Contains("is not encrypted", (await Tool.RunAsync(decrypt)).Succeeded().Output, StringComparison.Ordinal);
        await AssertServesAsync(go, data, "--wal-dir", wal, "--enable-v2");
    }

    [Fact]
    public async Task Decrypt_Snapshot_GoRestoresTheCopyAndFailsOnTheOriginal()
    {
        string go = RealTool.RequireEtcd35("etcd"), copy = _folder.Combine("plain.db");
        await member.MakeAsync();
        Tool.RunReal("snapshot", "restore", member.Snapshot, "--data-dir", _folder.Combine("encrypted"));
        using (var failing = new EtcdProcess(go, _folder.Combine("encrypted")))
            Assert.NotEqual(0, failing.RunToEnd());

        (await Tool.RunAsync("decrypt", member.Snapshot, copy, member.Key)).Succeeded();

        Tool.RunReal("snapshot", "restore", copy, "--data-dir", _folder.Combine("data")).Succeeded();
        using var server = new EtcdProcess(go, _folder.Combine("data"), "default", "--heartbeat-interval=10", "--election-timeout=100");
        server.Start();
        Assert.Equal($"{Marker}\n{Marker}\n", server.Ctl.Run("get", Marker));
    }

    [Fact]
    public async Task Decrypt_AlteredRecord_SaysDamagedAndChangesNothing()
    {
        await member.MakeAsync();
        string data = member.CopyTo(_folder), database = MemberFolders.Of(data).Database;
        byte[] bytes = await File.ReadAllBytesAsync(database, TestContext.Current.CancellationToken);
        byte[] revision = [0, 0, 0, 0, 0, 0, 0, (byte)member.Revision, (byte)'_', .. new byte[8]];
        for (int at = 0, next; (next = bytes.AsSpan(at).IndexOf(revision)) >= 0; at += next + 1)
            bytes[at + next + revision.Length + 20] ^= 1;
        await File.WriteAllBytesAsync(database, bytes, TestContext.Current.CancellationToken);
        string[] before = Listing(data);

        await AssertFailsAsync("was altered; the key is right", ["decrypt", "--data-dir", data, member.Key]);
        await AssertFailsAsync("was altered; the key is right", ["hashkv", database, member.Key]);

        Assert.Equal(before, Listing(data));
    }

    [Fact]
    public async Task Decrypt_PowerCutAtEveryOperation_LeavesAllDataAndASecondRunFinishes()
    {
        await member.MakeAsync();
        var disk = new CrashDisk(1);
        foreach (string folder in new[] { "/data", "/data/member", "/data/member/snap", "/data/member/wal" })
        {
            disk.CreateDirectory(folder);
            disk.SyncDirectory(Path.GetDirectoryName(folder)!);
        }
        foreach (string path in Directory.GetFiles(member.Data, "*", SearchOption.AllDirectories))
            disk.Install("/data" + path[member.Data.Length..], Head(path));
        string whole = Describe(disk, Keys());
        List<CrashDisk> cuts = [];
        disk.Fault = operation =>
        {
            cuts.Add(disk.AfterPowerCut((int)operation.Ordinal));
            return DiskFault.None;
        };

        Assert.True(Decrypt(disk));

        Assert.True(cuts.Count > 10);
        foreach (CrashDisk cut in cuts)
        {
            Assert.Equal(whole, Describe(cut, Keys()));
            Decrypt(cut);
            Assert.Equal(whole, Describe(cut, Keyring.None));
        }
    }

    private static OfflineDatabase DatabasesOf(CrashDisk disk) => new(disk, TimeSpan.FromSeconds(1), CancellationToken.None);

    /// <summary>What a start would read.</summary>
    private static string Describe(CrashDisk disk, Keyring keys)
    {
        MemberFolders folders = MemberFolders.Of("/data");
        var log = StoppedMember.Read(disk, folders, keys);
        using BoltDatabase database = DatabasesOf(disk).Read(folders.Database);
        using BoltReadTransaction reading = database.BeginRead();
        Assert.Null(StoredKeySpace.Read(reading, DatabaseFormat.Read(reading, keys, "db")).Hash(0, out KeyValueHash hash));
        return string.Join(' ', log.Entries.Select(static entry => $"{entry.Index}:{Convert.ToHexString(entry.Data.Span)}"))
            + $" {Convert.ToHexString(log.Snapshot!.Data.Span)} {WalReader.Verify(disk, folders.Wal, log.Start, keys)} "
            + hash.Hash;
    }

    private static async Task AssertFailsAsync(string text, string[] arguments)
    {
        ToolResult result = await Tool.RunAsync(arguments);
        Assert.True(result.ExitCode == 1 && result.Error.Contains(text, StringComparison.Ordinal), result.ToString());
    }

    private static async Task AssertServesAsync(string program, string data, params string[] flags)
    {
        using var server = new EtcdProcess(program, data, "default", ["--heartbeat-interval=10", "--election-timeout=100", .. flags]);
        server.Start();
        server.Ctl.Run("put", "later", "too");
        Assert.Equal($"early\nfrom Go\nlater\ntoo\n{Marker}\n{Marker}\n", server.Ctl.Run("get", "", "--prefix"));
        Assert.Equal($"{Marker}\n", server.Ctl.Run("user", "list"));
        Assert.Contains(Marker, await V2Async(server.ClientPort), StringComparison.Ordinal);
    }

    private Keyring Keys() => new KeySources(static _ => null).Open(member.Key.Split('=')[1]);

    private bool Decrypt(CrashDisk disk) =>
        new MemberDecryption(disk, MemberFolders.Of("/data"), DatabasesOf(disk), Keys(), Etcd.Foundation.Logging.Logger.None).Run();

    private string[] Arguments(string line, string data) => [.. line.Split(' ').Select(word => word switch
    {
        "DATA" => data,
        "SNAPSHOT" => member.Snapshot,
        "ARCHIVE" => member.Archive,
        "OUT" => _folder.Combine("out"),
        _ => word,
    })];
}

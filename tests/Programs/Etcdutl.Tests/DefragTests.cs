using Etcd.Bolt;
using Etcd.Foundation.Files;
using Etcd.Restoring.Offline;
using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace Etcdutl.Tests;

[Collection(Tool.Servers)]
public sealed class DefragTests : IDisposable
{
    private readonly TempDirectory _folder = new();

    [Fact]
    public async Task Defrag_StoppedMember_MakesTheFileSmallerAndKeepsEveryRecord()
    {
        string data = Golden.Unpack("v35-mixed", _folder.Path), path = Path.Combine(data, "member/snap/db");
        string[] before = DirectoryDump.Of(data);
        long size = new FileInfo(path).Length;

        ToolResult result = (await Tool.RunAsync("defrag", "--data-dir", data)).Succeeded();

        Assert.Equal(before, DirectoryDump.Of(data));
        Assert.True(new FileInfo(path).Length < size);
        Assert.Contains("\tfinished defragmenting directory\t{\"path\": \"", result.Error, StringComparison.Ordinal);
        Assert.Equal(["0000000000000002-0000000000000033.snap", "db"], Directory.GetFiles(Path.GetDirectoryName(path)!).Select(Path.GetFileName).Order());
    }

    [Theory, SystemTest]
    [InlineData("defrag")]
    [InlineData("migrate", "--target-version", "3.6")]
    public async Task Command_OnARunningMember_SaysWhoHoldsTheLock(params string[] command)
    {
        using EtcdProcess server = EtcdProcess.StartNew(_folder, EtcdProgram.Debian());

        ToolResult result = await Tool.RunAsync([.. command, "--data-dir", server.DataDirectory, "--timeout", "1ms"]);

        Assert.Equal(1, result.ExitCode);
        Assert.Contains($"cannot open database at {server.DataDirectory}/member/snap/db: timeout", result.Error, StringComparison.Ordinal);
        Assert.Contains("\nhint: another process, probably etcd, has the file open", result.Error, StringComparison.Ordinal);
        Assert.Equal("OK\n", server.Ctl.Run("put", "a", "1"));
    }

    [Fact]
    public async Task Defrag_LockGivenUpInTime_GoesOn()
    {
        string data = Golden.Unpack("v35-mixed", _folder.Path);
        BoltDatabase holder = BoltDatabase.Open(RealFileSystem.Instance, Path.Combine(data, "member/snap/db"));

        Task<ToolResult> defragmentation = Task.Run(() => Tool.RunAsync("defrag", "--data-dir", data, "--timeout", "0"), TestContext.Current.CancellationToken);
        holder.Dispose();

        (await defragmentation).Succeeded();
    }

    [Fact]
    public void Open_InterruptedWhileItWaits_GivesUp()
    {
        string path = Path.Combine(Golden.Unpack("v35-mixed", _folder.Path), "member/snap/db");
        using BoltDatabase holder = BoltDatabase.Open(RealFileSystem.Instance, path);
        var patient = new OfflineDatabase(RealFileSystem.Instance, lockTimeout: null, new CancellationToken(canceled: true));

        Assert.Throws<OperationCanceledException>(() => patient.Write(path));
    }

    [Fact]
    public async Task Defrag_NoMember_MakesNone()
    {
        string missing = _folder.Combine("missing"), database = _folder.Combine("missing/member/snap/db");

        Assert.Equal(
            new ToolResult(1, "", $"Error: Failed to defragment etcd data[{missing}] (open {database}: no such file or directory)\n"),
            await Tool.RunAsync("defrag", "--data-dir", missing));
        Assert.False(Directory.Exists(missing));
    }

    [Fact]
    public async Task Defrag_DamagedFile_LeavesItAsItWas()
    {
        string data = Golden.Unpack("v35-mixed--db-truncated", _folder.Path), path = Path.Combine(data, "member/snap/db");
        byte[] before = File.ReadAllBytes(path);

        ToolResult result = await Tool.RunAsync("defrag", "--data-dir", data);

        Assert.Equal(1, result.ExitCode);
        Assert.Contains("file size too small", result.Error, StringComparison.Ordinal);
        Assert.Equal(before, File.ReadAllBytes(path));
    }

    public void Dispose() => _folder.Dispose();
}

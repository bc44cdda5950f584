using Etcd.TestKit;

namespace Etcdctl.Tests.V2;

/// <summary>Real etcd starts a new cluster from the backup.</summary>
public sealed class V2BackupTests
{
    [Theory, SystemTest]
    [InlineData("1000", false)]
    [InlineData("1000", true)]
    [InlineData("4", false)]
    [InlineData("4", true)]
    public async Task Backup_OfAStoppedMember_StartsANewCluster(string snapshotCount, bool withV3)
    {
        await using RealEtcd member = await RealEtcd.StartAsync("--enable-v2", "--snapshot-count", snapshotCount);
        await FillAsync(member);
        await member.StopAsync();
        using var folder = new TempDirectory();
        string backup = folder.Combine("backup");

        ToolResult result = await OldForm.RunAsync(["backup", "--data-dir", member.DataDirectory, "--backup-dir", backup, .. withV3 ? (string[])["--with-v3"] : []]);

        Assert.True(result.Code == 0, result.Error);
        await using RealEtcd restored = await RealEtcd.StartAsync("--enable-v2", "--data-dir", backup, "--force-new-cluster");
        string url = "http://" + restored.Endpoint;
        Assert.Equal("9\n", (await OldForm.RunAsync("-C", url, "get", "kept")).Output);
        Assert.Matches($"^[0-9a-f]+: name={restored.Name} [^\n]* isLeader=true\n$", (await OldForm.RunAsync("-C", url, "member", "list")).Output);
        // Later writes must be kept as well, which shows that the index in the database matches the log.
        Assert.Equal(withV3 ? "v3\nkept\n" : "", (await Tool.RunAsync("get", "v3", "--endpoints", restored.Endpoint)).Output);
        await Tool.RunAsync("put", "new", "1", "--endpoints", restored.Endpoint);
        Assert.Equal("new\n1\n", (await Tool.RunAsync("get", "new", "--endpoints", restored.Endpoint)).Output);
    }

    [Fact]
    public async Task Backup_TargetInUseOrSourceMissing_IsRefusedAndNothingIsWritten()
    {
        using var folder = new TempDirectory();
        string source = folder.Combine("source"), target = folder.Combine("target");

        ToolResult missing = await OldForm.RunAsync("backup", "--data-dir", source, "--backup-dir", target);
        Assert.Equal((1, $"open {folder.Combine("source/member/snap")}: no such file or directory\n"), (missing.Code, missing.Error));
        Assert.False(Directory.Exists(target));

        Directory.CreateDirectory(Path.Combine(source, "member/snap"));
        Directory.CreateDirectory(Path.Combine(target, "member/snap/something"));
        string snap = folder.Combine("target/member/snap");
        ToolResult used = await OldForm.RunAsync("backup", "--data-dir", source, "--backup-dir", target);
        Assert.Equal(
            (1, $"failed creating backup snapshot dir {snap}: expected \"{snap}\" to be empty, got [\"something\"]\n"),
            (used.Code, used.Error));
    }

    private static async Task FillAsync(RealEtcd member)
    {
        string url = "http://" + member.Endpoint;
        for (int i = 0; i < 10; i++)
            await OldForm.RunAsync("-C", url, "set", "kept", $"{i}");
        await Tool.RunAsync("put", "v3", "kept", "--endpoints", member.Endpoint);
    }
}

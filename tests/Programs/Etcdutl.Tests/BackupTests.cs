using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace Etcdutl.Tests;

/// <summary>The contents of the copy are tested with etcdctl's old <c>backup</c>, which uses the same code.</summary>
[Collection(Tool.Servers)]
[SystemTest]
public sealed class BackupTests : IDisposable
{
    private readonly TempDirectory _folder = new();

    [Theory]
    [InlineData("v35-mixed")]
    [InlineData("v35-walcut")]
    public async Task Backup_StoppedMember_StartsANewCluster(string set)
    {
        string data = Golden.Unpack(set, _folder.Path), backup = _folder.Combine("backup");

        (await Tool.RunAsync("backup", "--data-dir", data, "--backup-dir", backup)).Succeeded();

        using var server = new EtcdProcess(RealTool.RequireEtcd35("etcd"), backup, "default", "--force-new-cluster");
        server.Start();
        Assert.Equal((long)GoldenServer.Expected(set)["count"]!, (long)server.Ctl.Json("get", "", "--prefix", "--keys-only")["count"]!);
        Assert.Equal("OK\n", server.Ctl.Run("put", "new", "1"));
        Assert.Equal("new\n1\n", server.Ctl.Run("get", "new"));
    }

    public void Dispose() => _folder.Dispose();
}

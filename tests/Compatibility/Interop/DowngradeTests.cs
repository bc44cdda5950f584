using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace Interop;

/// <summary>After <c>etcdctl downgrade enable</c>, the older release of Go's etcd takes over.</summary>
public sealed class DowngradeTests
{
    [Theory]
    [InlineData("3.6", "3.5", "3.5.0")]
    [InlineData("3.5", "3.4", "unknown")]
    public async Task Downgrade_LowersTheStorageVersion_AndGo35StartsLater(string from, string target, string storage)
    {
        string go35 = RealTool.RequireEtcd35("etcd");
        using var folder = new TempDirectory();
        using var member = new EtcdProcess(EtcdProgram.Ours, folder.Combine("data"), "default", "--logger=zap");
        member.Wrapper = ["env", $"ETCD_MAX_CLUSTER_VERSION={from}"];
        member.Start();
        member.Ctl.Run("put", "k", "v");
        await WaitForVersionsAsync(member, $"\"etcdcluster\":\"{from}.0\"");

        RunDowngrade(member, "enable", target);

        await WaitForVersionsAsync(member, $"\"etcdcluster\":\"{target}.0\",\"storage\":\"{storage}\"");
        foreach (string program in (string[])[EtcdProgram.Ours, target == "3.4" ? EtcdProgram.Debian() : go35, go35])
        {
            Replace(member, program);
            Assert.Equal("v", member.Ctl.Run("get", "k", "--print-value-only").Trim());
        }
    }

    [Theory]
    [InlineData("3.5")]
    [InlineData("3.4")]
    public async Task Cancel_AtVersion34_GivesBackTheVersionThatGoLeft(string version)
    {
        string go = version == "3.4" ? EtcdProgram.Debian() : RealTool.RequireEtcd35("etcd");
        using var folder = new TempDirectory();
        using var member = EtcdProcess.StartNew(folder, go);
        await AgreedVersion.WaitAsync(member.Endpoint);
        Replace(member, EtcdProgram.Ours);
        if (version == "3.5")
            RunDowngrade(member, "enable", "3.4");
        await WaitForVersionsAsync(member, "\"etcdcluster\":\"3.4.0\"");

        RunDowngrade(member, "cancel");

        await WaitForVersionsAsync(member, $"\"etcdcluster\":\"{version}.0\"");
        Replace(member, go);
        member.Ctl.Run("put", "k", "v");
    }

    private static void RunDowngrade(EtcdProcess member, params string[] arguments) =>
        RealTool.Run(OurProgram.Native("etcdctl"), [$"--endpoints={member.Endpoint}", "downgrade", .. arguments]).Succeeded();

    private static void Replace(EtcdProcess member, string program)
    {
        member.Stop();
        member.Start(program);
    }

    private static async Task WaitForVersionsAsync(EtcdProcess member, string expected)
    {
        using var http = new HttpClient();
        var url = new Uri($"http://{member.Endpoint}/version");
        await Wait.ForAsync(() => http.GetStringAsync(url), versions => versions.Contains(expected, StringComparison.Ordinal), expected);
    }
}

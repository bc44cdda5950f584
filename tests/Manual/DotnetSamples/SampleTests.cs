using Etcd.Client;
using Etcd.Testing;
using Etcd.TestKit;

namespace DotnetSamples;

public sealed class SampleTests(BuiltSamples samples) : IClassFixture<BuiltSamples>
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Readme_FirstProgram_RunsAsPrinted()
    {
        using RunningProgram program = samples.Start(GuideProjects.FirstProgram);

        Assert.Equal("b\n", await program.FinishAsync());
    }

    [Fact]
    public async Task Tools_InstalledFromThePackages_ServeAPutAndAGet()
    {
        string etcd = await samples.InstallToolAsync("etcd"), etcdctl = await samples.InstallToolAsync("etcdctl");
        string url = $"http://127.0.0.1:{Ports.Next()}";
        using var folder = new TempDirectory();
        using var server = new RunningProgram(
            etcd, "--data-dir", folder.Combine("data"), "--listen-client-urls", url, "--advertise-client-urls", url,
            "--listen-peer-urls", "http://127.0.0.1:0");
        string[] flags = ["--endpoints", url, "--dial-timeout", "2m", "--command-timeout", "2m"];

        using var put = new RunningProgram(etcdctl, [.. flags, "put", "hello", "world"]);
        Assert.Equal("OK\n", await put.FinishAsync());
        using var get = new RunningProgram(etcdctl, [.. flags, "get", "hello"]);
        Assert.Equal("hello\nworld\n", await get.FinishAsync());
    }

    [Theory]
    [InlineData("etcdutl", "version")]
    [InlineData("cfssl", "version")]
    [InlineData("cfssljson", "-version")]
    public async Task Tool_InstalledFromItsPackage_PrintsItsVersion(string name, string argument)
    {
        using var program = new RunningProgram(await samples.InstallToolAsync(name), argument);

        Assert.Contains("version: ", await program.FinishAsync(), StringComparison.OrdinalIgnoreCase);
    }

    [Fact]
    public async Task IntegrationTest_Passes()
    {
        using RunningProgram program = samples.Start("integration-test", "-noColor");

        Assert.Contains("Total: 1, Errors: 0, Failed: 0", await program.FinishAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Configuration_KeyChanges_PrintsTheNewValue()
    {
        await using EtcdTestServer etcd = await EtcdTestServer.StartAsync(Cancellation);
        using EtcdClient client = etcd.CreateClient();
        using RunningProgram program = samples.Start("configuration", etcd.ConnectionString);
        await program.WaitForLineAsync("mail comes from default@example.com");

        await client.Kv.PutAsync("/shop/Mail/From", "new@example.com", Cancellation);

        await program.WaitForLineAsync("mail comes from new@example.com");
    }

    [Theory]
    [InlineData("lock", "", "jobs/nightly", "working, with token 3")]
    [InlineData("worker", "--ConnectionStrings:store=", "cleaner", "cleaning up")]
    public async Task LockAndWorker_AnotherIsFirst_WorkAfterIt(string sample, string flag, string queue, string line)
    {
        await using EtcdTestServer etcd = await EtcdTestServer.StartAsync(Cancellation);
        using EtcdClient client = etcd.CreateClient();
        await client.Kv.PutAsync($"{queue}/first", "", Cancellation);
        using RunningProgram program = samples.Start(sample, flag + etcd.ConnectionString);
        Task working = program.WaitForLineAsync(line);
        await Wait.UntilAsync(
            async () => working.IsCompleted || (await client.Kv.RangeAsync(KeyRange.Prefix(queue), Cancellation)).Count >= 2);
        Assert.False(working.IsCompletedSuccessfully);

        await client.Kv.DeleteAsync($"{queue}/first", Cancellation);

        await working;
    }
}

using System.Globalization;
using Desktop.Guide;
using Etcd.TestKit;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Desktop;

public sealed class PortableUnixTests(StandIn unix) : SystemTests(unix), IClassFixture<StandIn>
{
    [Fact]
    public void TestsOfTheTestServer_WithTheFrameworksTls_Pass() =>
        Assert.Matches(@"Total: [1-9]\d*, Errors: 0, Failed: 0, Skipped: 0", RunTests("Testing"));

    /// <summary>The command and the connection string are those that the guide prints.</summary>
    [Fact]
    public async Task Examples_OfTheGuide_RunAsTheRecommendedClient_WhichIsUnhealthyWithoutItsPrefix()
    {
        string[] guide = File.ReadAllLines(Path.Combine(Golden.Root, "../../docs/start/dotnet.md"));
        string Printed(string start) => guide.Single(line => line.StartsWith(start, StringComparison.Ordinal));
        using var folder = new TempDirectory();
        using var member = new InitializedMember(folder);
        member.Etcdctl(Printed("etcdctl client add app --prefix /app/").Split(' ')[1..]).Succeeded();
        string connection = Printed("etcd://").Replace("m1:2379,m2:2379", member.Endpoint, StringComparison.Ordinal)
            .Replace("=app/", $"={Uri.EscapeDataString(folder.Path)}/app/", StringComparison.Ordinal);

        RunExamples(GuideProgram.Build(Machine.NewFolder(), hasTls: true), connection);

        IServiceCollection services = new ServiceCollection().AddLogging().AddEtcdCache()
            .AddSingleton<IConfiguration>(
                new ConfigurationBuilder().AddInMemoryCollection([new("ConnectionStrings:store", connection)]).Build())
            .AddEtcdClient("store", static options => options with { Prefix = "" });
        await using ServiceProvider provider = services.AddHealthChecks().AddEtcd(timeout: Wait.Limit).Services.BuildServiceProvider();
        HealthReport report = await provider.GetRequiredService<HealthCheckService>().CheckHealthAsync();
        Assert.Equal(HealthStatus.Unhealthy, report.Status);
        Assert.Contains("no permission for the prefix \"cache/\"", report.Entries["etcd"].Description, StringComparison.Ordinal);
    }

    [Fact]
    public async Task SlowReports_ThatNobodyReads_EndTheirCommands()
    {
        using var member = new DesktopMember(Machine);
        member.Start("--enable-v2");
        await WriteAsync(member, "any");
        int Run(string command) => Machine.RunInShell($"set -o pipefail; {command} | true", OurProgram.Jit("etcdctl")).ExitCode;

        Assert.Equal(141, Run($"ETCDCTL_API=2 \"$@\" --endpoints={member.Url} --total-timeout=3m cluster-health --forever"));
        Assert.Equal(141, Run($"\"$@\" --endpoints={member.Url} --dial-timeout=3m make-mirror --prefix=k --dest-prefix=m {member.Url}"));
    }

    /// <summary>Sparse files would let a full disk stop the member. Wine makes them, unlike NTFS, so Windows has no such test.</summary>
    [Fact]
    public async Task LogAndReserve_HaveTheirSpaceOnTheDisk()
    {
        using var member = new DesktopMember(Machine);
        member.Start();
        await WriteAsync(member, "any");
        string[] files = [Directory.GetFiles(member.Data + "/member/wal", "*.wal").Single(), member.Database + ".tmp.reserve"];
        await Wait.UntilAsync(() => new FileInfo(files[1]) is { Exists: true, Length: > 0 }, "the member makes no reserve");

        Assert.All(files, static file => Assert.InRange(
            long.Parse(RealTool.Run("du", ["--block-size=1", file]).Succeeded().Output.Split('\t')[0], CultureInfo.InvariantCulture),
            new FileInfo(file).Length, long.MaxValue));
    }

    [Fact]
    public async Task Start_OnWhatAKillOnWindowsHasLeft_NamesTheDatabase()
    {
        using var member = new DesktopMember(Machine);
        member.Start("--snapshot-count=10");
        await WriteAsync(member, "kept");
        await Wait.ForTextAsync(() => member.Log, "saved snapshot");
        await member.PressControlCAsync();
        File.Move(member.Database, member.Database + ".etcd-replaced");

        member.Start();

        await Wait.ForTextAsync(() => member.Log, "snap/db.etcd-replaced, and the log begins");
    }
}

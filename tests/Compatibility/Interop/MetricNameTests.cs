using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace Interop;

/// <summary>Dashboards and alerts that were made for Go's members find every metric, of the same type, on ours.</summary>
public sealed class MetricNameTests
{
    /// <summary>What ours has no use for, by the beginning of the name.</summary>
    private static readonly string[] s_left =
    [
        "go_", // Go's runtime; the few that dashboards draw are there.
        "etcd_grpc_proxy_", // Zero for ever in a server.
    ];

    [Theory]
    [InlineData("3.4")]
    [InlineData("3.5")]
    public async Task Metrics_AfterTheSameWork_HaveAllOfEtcdsNames(string version)
    {
        using var folder = new TempDirectory();
        string program = version == "3.4" ? EtcdProgram.Debian() : RealTool.RequireEtcd35("etcd");
        string[] theirs = await NamesAfterWorkAsync(folder, program), ours = await NamesAfterWorkAsync(folder, EtcdProgram.Ours);
        Assert.DoesNotContain(theirs.Except(ours), static line => !s_left.Any(line.StartsWith));
    }

    /// <returns>Name and type of each family.</returns>
    private static async Task<string[]> NamesAfterWorkAsync(TempDirectory folder, string program)
    {
        using EtcdProcess server = EtcdProcess.StartNew(folder, program);
        server.Ctl.Run("put", "a", "b");
        server.Ctl.Run("get", "a");
        server.Ctl.Run("del", "a");
        server.Ctl.Run("compaction", "2");
        server.Ctl.Run("defrag");
        server.Ctl.Run("endpoint", "health");
        using var http = new HttpClient { Timeout = TimeSpan.FromSeconds(10) };
        string text = await http.GetStringAsync(new Uri($"http://{server.Endpoint}/metrics"));
        const string Type = "# TYPE ";
        return [.. text.Split('\n').Where(static line => line.StartsWith(Type, StringComparison.Ordinal)).Select(static line => line[Type.Length..])];
    }
}

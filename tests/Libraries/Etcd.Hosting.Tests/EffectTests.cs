using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Etcd.Foundation.Logging;
using Etcd.Hosting.Configuration;
using Etcd.Networking.Sockets;
using Etcd.TestKit;
using Etcd.TestKit.Fakes;

namespace Etcd.Hosting.Tests;

/// <summary>Flags whose effect only a running server shows.</summary>
public sealed class EffectTests : IDisposable
{
    private readonly TempDirectory _folder = new();
    private readonly LogLines _log = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [OnlyOn(OsKind.Linux, "--socket-reuse-port")]
    [InlineData(true)]
    [InlineData(false)]
    public async Task SocketReusePort_LetsOthersListenBesideIt(bool isShared)
    {
        await using EtcdServer server = await StartAsync($"--socket-reuse-port={isShared}");
        using var other = new ListenSockets(isShared: true);
        if (isShared)
            other.Take(server.ClientEndPoints[0]).Dispose();
        else
            Assert.Throws<SocketException>(() => other.Take(server.ClientEndPoints[0]));
    }

    /// <summary>A silent client would be cut off at once if zero were the time it has for its answer.</summary>
    [Fact]
    public async Task KeepAliveTimeoutOfZero_SwitchesPingsOff()
    {
        await using EtcdServer server = await StartAsync("--grpc-keepalive-interval=100ms", "--grpc-keepalive-timeout=0");
        await using EtcdServer pinging = await StartAsync(
            $"--data-dir={_folder.Combine("pinging")}", "--grpc-keepalive-interval=300ms", "--grpc-keepalive-timeout=100ms");
        using RawHttp2 silent = await RawHttp2.ConnectAsync((IPEndPoint)server.ClientEndPoints[0]);
        using RawHttp2 later = await RawHttp2.ConnectAsync((IPEndPoint)pinging.ClientEndPoints[0]);

        // Once the other server has pinged and cut off a later client, this one's ping would be long overdue.
        Assert.NotNull(await NextPingAsync(later));
        Assert.Null(await NextPingAsync(later));

        await silent.SendAsync(RawHttp2.Ping, flags: 0, stream: 0, [.. "our ping"u8]);
        Assert.Equal("our ping"u8.ToArray(), await NextPingAsync(silent));

        static Task<byte[]?> NextPingAsync(RawHttp2 client) =>
            client.ReceiveUntilAsync(RawHttp2.Ping).WaitAsync(TimeSpan.FromSeconds(30), TestContext.Current.CancellationToken);
    }

    [Fact]
    public async Task FeatureGates_AreMetrics()
    {
        await using EtcdServer server = await StartAsync("--feature-gates=CompactHashCheck=false");
        using var http = new HttpClient();
        string metrics = await http.GetStringAsync(new Uri($"http://{server.ClientEndPoints[0]}/metrics"), TestContext.Current.CancellationToken);
        Assert.Contains("etcd_server_feature_enabled{name=\"CompactHashCheck\",stage=\"ALPHA\"} 0\n", metrics, StringComparison.Ordinal);
        Assert.Contains("etcd_server_feature_enabled{name=\"InitialCorruptCheck\",stage=\"ALPHA\"} 1\n", metrics, StringComparison.Ordinal);
        Assert.Contains("etcd_server_feature_enabled{name=\"FastLeaseKeepAlive\",stage=\"BETA\"} 1\n", metrics, StringComparison.Ordinal);
    }

    /// <summary>Three megabytes come and go; the next start with the flag gives them back to the disk. Every call counts as slow here.</summary>
    [Fact, SystemTest]
    public async Task DefragThresholdAndSlowCalls_AreHeeded()
    {
        string value = new('x', 1_000_000);
        await using (EtcdServer server = await StartAsync("--warning-unary-request-duration=1us"))
        {
            for (int i = 0; i < 3; i++)
                Run(server, value, "put", "k" + i.ToString(CultureInfo.InvariantCulture));
            Run(server, "", "del", "k", "--prefix");
            Run(server, "", "compaction", "5", "--physical");
        }
        Assert.Contains("request stats", _log.Messages);
        Assert.DoesNotContain("defragmented the database", _log.Messages);
        await using (await StartAsync("--bootstrap-defrag-threshold-megabytes=2"))
            Assert.Contains("defragmented the database", _log.Messages);
    }

    private static void Run(EtcdServer server, string input, params string[] arguments) =>
        RealTool.Run(
            RealTool.Require("etcdctl", "etcd-client"), ["--endpoints", server.ClientEndPoints[0].ToString()!, "--command-timeout=30s", .. arguments], input,
            environment: new Dictionary<string, string>(StringComparer.Ordinal) { ["ETCDCTL_API"] = "3" }).Succeeded();

    private Task<EtcdServer> StartAsync(params string[] flags)
    {
        string[] arguments =
        [
            $"--data-dir={_folder.Combine("data")}", "--listen-client-urls=http://127.0.0.1:0", "--advertise-client-urls=http://127.0.0.1:1", "--listen-peer-urls=http://127.0.0.1:0", "--unsafe-no-fsync", .. flags,
        ];
        ParsedCommandLine parsed = CommandLine.Parse(arguments, new Dictionary<string, string>(StringComparer.Ordinal));
        Assert.Null(parsed.Failure);
        return EtcdServer.StartAsync(parsed.Options, new Logger(_log, LogLevel.Info, TimeProvider.System), TestContext.Current.CancellationToken);
    }
}

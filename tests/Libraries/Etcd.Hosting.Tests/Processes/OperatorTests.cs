using System.Diagnostics;
using System.Net.Sockets;
using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace Etcd.Hosting.Tests.Processes;

/// <summary>What runbooks, dashboards and start scripts rely on.</summary>
[SystemTest]
public sealed class OperatorTests : IDisposable
{
    private const string Ready = "ready to serve client requests";
    private static readonly TimeSpan s_patience = TimeSpan.FromMinutes(1);

    private readonly TempDirectory _folder = new();

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    private string[] MemberFlags =>
    [
        $"--data-dir={_folder.Combine("data")}", "--unsafe-no-fsync",
        "--listen-client-urls=http://127.0.0.1:0", "--advertise-client-urls=http://127.0.0.1:1", "--listen-peer-urls=http://127.0.0.1:0",
    ];

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Maintenance_LeavesEtcdsLogLinesAndMetrics()
    {
        using EtcdProcess server = EtcdProcess.StartNew(_folder, EtcdProgram.Ours, "--unsafe-no-fsync", "--bcrypt-cost=4", "--warning-apply-duration=100ns");
        string[] patient = ["--dial-timeout=30s", "--command-timeout=30s"];
        server.Ctl.Run([.. patient, "snapshot", "save", _folder.Combine("s.db")]);
        foreach (string line in new[] { "put k v", "get k", "compaction --physical 2", "defrag", "member add b --learner --peer-urls http://127.0.0.1:1", "user add root:x", "auth enable" })
            server.Ctl.Run([.. patient, .. line.Split(' ')]);
        Assert.NotEqual(0, server.Ctl.As("root:wrong").Try([.. patient, "get", "k"]).ExitCode);

        string[] lines =
        [
            "\"quota-backend-bytes\":2147483648", "elected leader", "successfully sent database snapshot to client", "apply request took too long",
            "\"prefix\":\"read-only range \"", "finished scheduled compaction", "finished defragment", "added member", "added a user", "invalid authentication was requested",
        ];
        foreach (string line in lines)
            Wait.ForText(() => server.Log, line);
        using var http = new HttpClient();
        string metrics = await http.GetStringAsync(new Uri($"http://{server.Endpoint}/metrics"), Cancelled);
        Assert.Equal(2, metrics.Split('\n').Count(static line => line.StartsWith("etcd_network_known_peers{", StringComparison.Ordinal) && line.EndsWith(" 1", StringComparison.Ordinal)));
        Assert.Contains("\netcd_debugging_server_watch_send_loop_watch_stream_duration_seconds_count ", metrics, StringComparison.Ordinal);
    }

    [Fact]
    public async Task ReadyLine_ComesWhenTheSocketIsOpen_AlsoIfACrashLeftItsFile()
    {
        string path = _folder.Combine("s");
        for (int start = 0; start < 2; start++)
        {
            await AtLineAsync(Ready, EtcdProgram.Ours, [.. MemberFlags, $"--listen-client-urls=unix:{path}"], _ =>
            {
                using var client = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
                client.Connect(new UnixDomainSocketEndPoint(path));
            });
            Assert.True(File.Exists(path));
        }
    }

    [Fact]
    public Task SoftLimitOfOpenFiles_IsRaisedToTheHardOne() => AtLineAsync(
        Ready, "/bin/sh", ["-c", "ulimit -Sn 512 && ulimit -Hn 1024 && exec \"$0\" \"$@\"", EtcdProgram.Ours, .. MemberFlags],
        static server => Assert.Matches("Max open files +1024 +1024 ", File.ReadAllText($"/proc/{server.Id}/limits")));

    [Theory]
    [InlineData("gateway")]
    [InlineData("grpc-proxy")]
    public Task Flags_BeforeStart_Count(string command)
    {
        int port = Ports.Next();
        return AtLineAsync(
            "\"level\"", EtcdProgram.Ours, [command, "--endpoints=127.0.0.1:1", $"--listen-addr=127.0.0.1:{port}", "start"],
            proxy => Wait.Until(() => Sockets.Listens(proxy.Id, port)));
    }

    [Fact]
    public async Task DiscoveryService_IsVerifiedByGosRules()
    {
        int port = Ports.Next();
        using var service = new EtcdProcess(EtcdProgram.Ours, _folder.Combine("service"), "default", "--unsafe-no-fsync", "--auto-tls", $"--listen-client-urls=https://127.0.0.1:{port}");
        service.Launch();
        Wait.ForText(() => service.Log, Ready);
        await AtLineAsync("tls: failed to verify certificate: x509: ", EtcdProgram.Ours, [.. MemberFlags, $"--discovery=https://127.0.0.1:{port}/v2/keys/token"], static _ => { });
    }

    /// <summary>Starts a program, checks something as soon as it logs the text, and kills it.</summary>
    private static async Task AtLineAsync(string text, string program, string[] arguments, Action<Process> check)
    {
        using Process process = Process.Start(new ProcessStartInfo(program, arguments) { RedirectStandardError = true, UseShellExecute = false })!;
        using var limit = new CancellationTokenSource(s_patience);
        try
        {
            for (string log = ""; !log.Contains(text, StringComparison.Ordinal);)
                log += await process.StandardError.ReadLineAsync(Cancelled).AsTask().WaitAsync(limit.Token) ?? throw new InvalidOperationException($"it has ended: {log}");
            check(process);
        }
        finally
        {
            process.Kill();
            await process.WaitForExitAsync(Cancelled);
        }
    }
}

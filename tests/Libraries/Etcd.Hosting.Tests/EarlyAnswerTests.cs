using System.Net;
using Etcd.Foundation.Logging;
using Etcd.Hosting.Configuration;
using Etcd.TestKit;

namespace Etcd.Hosting.Tests;

/// <summary>A member that is alone of three: it answers what is asked of itself, from the first second.</summary>
[SystemTest]
public sealed class EarlyAnswerTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Start_WithoutAQuorum_AnswersForItselfAlone()
    {
        using var folder = new TempDirectory();
        int client = Ports.Next(), peer = Ports.Next();
        string[] arguments =
        [
            "--name=a", $"--data-dir={folder.Combine("data")}", $"--listen-client-urls=http://127.0.0.1:{client}", $"--advertise-client-urls=http://127.0.0.1:{client}", "--unsafe-no-fsync",
            $"--listen-peer-urls=http://127.0.0.1:{peer}", $"--initial-advertise-peer-urls=http://127.0.0.1:{peer}",
            $"--initial-cluster=a=http://127.0.0.1:{peer},b=http://127.0.0.1:{Ports.Next()},c=http://127.0.0.1:{Ports.Next()}",
        ];
        ParsedCommandLine parsed = CommandLine.Parse(arguments, new Dictionary<string, string>(StringComparer.Ordinal));
        Assert.Null(parsed.Failure);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        Task<EtcdServer> starting = EtcdServer.StartAsync(parsed.Options, Logger.None, stop.Token);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new Uri($"http://127.0.0.1:{client}") };
        string metrics = await GetSoonAsync(http, "/metrics", starting);
        Assert.Contains("\netcd_server_has_leader 0\n", metrics, StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.OK, (await http.GetAsync("/livez", Cancellation)).StatusCode);
        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await http.GetAsync("/health", Cancellation)).StatusCode);
        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await http.GetAsync("/console/data/watches", Cancellation)).StatusCode);
        await Assert.ThrowsAsync<HttpRequestException>(() => http.GetAsync("/v2/keys", Cancellation));
        string etcdctl = RealTool.Require("etcdctl", "etcd-client");
        var environment = new Dictionary<string, string>(StringComparer.Ordinal) { ["ETCDCTL_API"] = "3" };
        ToolResult status = RealTool.Run(
            etcdctl, ["--endpoints", $"127.0.0.1:{client}", "--command-timeout=1s", "endpoint", "status"], environment: environment);
        Assert.NotEqual(0, status.ExitCode);
        ToolResult write = RealTool.Run(etcdctl, ["--endpoints", $"127.0.0.1:{client}", "--command-timeout=1s", "put", "a", "b"], environment: environment);
        Assert.NotEqual(0, write.ExitCode);
        Assert.False(starting.IsCompleted);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => starting);
    }

    private static async Task<string> GetSoonAsync(HttpClient http, string path, Task starting)
    {
        return await Wait.WhileThrowsAsync(
            () => http.GetStringAsync(path, Cancellation), (HttpRequestException _) => !starting.IsCompleted);
    }
}

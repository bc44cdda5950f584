using System.Diagnostics;
using Etcd.TestKit;

namespace Etcd.Console.Tests;

/// <summary>Our servers as processes: three that archive and lose members, and a lone one with users and small limits.</summary>
public sealed class Servers : IAsyncDisposable
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(60);

    private readonly TempDirectory _folder = new();
    private readonly List<Process> _processes = [];

    /// <summary>Where clients reach it, and its process.</summary>
    public sealed record Server(string Url, int ProcessId);

    /// <param name="names">Of the members of one cluster.</param>
    public async Task<Server[]> StartAsync(params string[] names)
    {
        string[] peers = [.. names.Select(static _ => $"http://127.0.0.1:{Ports.Next()}")];
        string cluster = string.Join(',', names.Zip(peers, static (name, peer) => $"{name}={peer}"));
        Server[] servers = [.. names.Zip(peers, (name, peer) => Start(name, peer, cluster))];
        using var http = new HttpClient();
        foreach (Server server in servers)
        {
            var waited = Stopwatch.StartNew();
            while (!await IsHealthyAsync(http, server.Url))
            {
                Assert.True(waited.Elapsed < s_patience && !_processes.Any(static process => process.HasExited), $"{server.Url} does not become healthy");
                await Task.Delay(50);
            }
        }
        return servers;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (Process process in _processes)
        {
            if (!process.HasExited)
                process.Kill();
            await process.WaitForExitAsync();
            process.Dispose();
        }
        _folder.Dispose();
    }

    private Server Start(string name, string peer, string cluster)
    {
        string client = $"http://127.0.0.1:{Ports.Next()}";
        ProcessStartInfo start = OurProgram.Server(
        [
            "--name", name, "--data-dir", _folder.Combine($"m{_processes.Count}"), "--listen-client-urls", client, "--advertise-client-urls", client,
            "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer, "--initial-cluster", cluster, "--log-outputs", _folder.Combine($"m{_processes.Count}.log"),
            // On a busy machine the overview would rightly report a slow disk, and a needless election would fail a write.
            "--unsafe-no-fsync", "--election-timeout=2000",
        ]);
        string[] ownFlags = cluster.Contains(',', StringComparison.Ordinal)
            ? [$"--archive-url=file://{Directory.CreateDirectory(_folder.Combine("archive")).FullName}"]
            : ["--max-txn-ops=8", "--max-request-bytes=65536"];
        foreach (string flag in ownFlags)
            start.ArgumentList.Add(flag);
        foreach (string variable in start.Environment.Keys.Where(static key => key.StartsWith("ETCD_", StringComparison.Ordinal)).ToArray())
            start.Environment.Remove(variable);
        _processes.Add(Process.Start(start)!);
        return new Server(client, _processes[^1].Id);
    }

    private static async Task<bool> IsHealthyAsync(HttpClient http, string url)
    {
        try
        {
            using HttpResponseMessage response = await http.GetAsync($"{url}/health");
            return response.IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }
}

using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace Etcd.Console.Tests;

/// <summary>Our servers as processes: three that archive and lose members, and a lone one with users and small limits.</summary>
public sealed class Servers : IDisposable
{
    private readonly TempDirectory _folder = new();
    private readonly List<ProcessCluster> _clusters = [];

    /// <summary>Where clients reach it, and its process.</summary>
    public sealed record Server(string Url, int ProcessId);

    /// <param name="names">Of the members of one cluster.</param>
    public async Task<Server[]> StartAsync(params string[] names)
    {
        string[] flags = names.Length > 1 ? [$"--archive-url=file://{_folder.Path}"] : ["--max-txn-ops=8", "--max-request-bytes=65536"];
        MemberPlan[] plans = [.. names.Select(name => new MemberPlan(EtcdProgram.Ours, flags, name))];
        // On a busy machine the overview would rightly report a slow disk, and a needless election would fail a write.
        ProcessCluster cluster = await Task.Run(() => new ProcessCluster(plans, "--unsafe-no-fsync", "--election-timeout=2000"));
        _clusters.Add(cluster);
        using var http = new HttpClient();
        foreach (EtcdProcess member in cluster.Members)
        {
            await Wait.WhileThrowsAsync(
                () => http.GetStringAsync($"http://{member.Endpoint}/health"), (HttpRequestException _) => !member.LastRun.HasExited);
        }
        return [.. cluster.Members.Select(static member => new Server($"http://{member.Endpoint}", member.ProcessId))];
    }

    public void Dispose()
    {
        _clusters.ForEach(static cluster => cluster.Dispose());
        _folder.Dispose();
    }
}

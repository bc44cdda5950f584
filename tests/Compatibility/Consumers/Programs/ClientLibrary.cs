using Consumers.Scenario;

namespace Consumers.Programs;

/// <summary>A script that writes and watches a leased key with a client library. Every event arrives once and in order.</summary>
/// <remarks>The script prints <c>event VERSION</c> for each event. If the lease ends, the deletion has the version 0.</remarks>
internal sealed class ClientLibrary(string name, string interpreter, string script) : DaemonConsumer
{
    private int _events;

    public override string Name => name;

    public static ClientLibrary Etcd3gw() => new(
        "etcd3gw",
        $"env PYTHONPATH='{Scripts.RequireModulesOfDebian13()}' {Scripts.RequirePython("etcd3gw")} -B",
        "python/with_etcd3gw.py");

    public static ClientLibrary PythonEtcd3() => new("python3-etcd3", $"{Scripts.RequirePython("etcd3")} -B", "python/with_etcd3.py");

    public static ClientLibrary NpmEtcd3() => new("etcd3 of npm", Scripts.RequireNode(), "node/application.js");

    protected override Task StartAsync()
    {
        Launch(
            interpreter, $"'{Scripts.PathOf(script)}'", Cluster.Endpoints, Cluster.CaFile, Cluster.Pair.Cert, Cluster.Pair.Key,
            Cluster.HasPassword ? $"{Cluster.User} {Cluster.Password}" : "");
        return Task.CompletedTask;
    }

    protected override Task<bool> TryWhileRunningAsync(int number)
    {
        string[] fresh = [.. Log.Split('\n')[..^1].Where(static line => line.StartsWith("event ", StringComparison.Ordinal)).Skip(_events)];
        foreach (string line in fresh)
            Assert.Equal($"event {++_events}", line);
        return Task.FromResult(fresh.Length > 0);
    }
}

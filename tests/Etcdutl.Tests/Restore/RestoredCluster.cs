using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace Etcdutl.Tests.Restore;

/// <summary>Three members that begin with one snapshot, each restored by a command of its own.</summary>
internal sealed class RestoredCluster : IDisposable
{
    private readonly string _snapshot;
    private readonly string _initialCluster;
    private readonly Plan[] _plans;

    public RestoredCluster(TempDirectory folder, string snapshot)
    {
        _snapshot = snapshot;
        _plans = [.. Enumerable.Range(1, 3).Select(i => new Plan($"m{i}", folder.Combine($"m{i}"), $"http://127.0.0.1:{Ports.Next()}"))];
        _initialCluster = string.Join(',', _plans.Select(static plan => $"{plan.Name}={plan.PeerUrl}"));
    }

    public List<EtcdProcess> Members { get; } = [];

    public Etcdctl Ctl => new(string.Join(',', Members.Select(static member => member.Endpoint)));

    public async Task RestoreAsync()
    {
        foreach (Plan plan in _plans)
        {
            (await Tool.RunAsync(
                "snapshot", "restore", _snapshot, "--data-dir", plan.DataDirectory, "--name", plan.Name, "--initial-cluster", _initialCluster,
                "--initial-advertise-peer-urls", plan.PeerUrl)).Succeeded();
        }
    }

    /// <summary>Starts all and waits until they serve.</summary>
    /// <param name="programs">One for all, or one per member.</param>
    public void Start(params string[] programs)
    {
        foreach (Plan plan in _plans)
        {
            Members.Add(new EtcdProcess(
                programs[Members.Count % programs.Length], plan.DataDirectory, plan.Name,
                "--listen-peer-urls", plan.PeerUrl, "--initial-advertise-peer-urls", plan.PeerUrl, "--initial-cluster", _initialCluster));
        }
        foreach (EtcdProcess member in Members)
            member.Launch();
        foreach (EtcdProcess member in Members)
            member.WaitUntilServing();
    }

    public void Dispose()
    {
        foreach (EtcdProcess member in Members)
            member.Dispose();
    }

    private sealed record Plan(string Name, string DataDirectory, string PeerUrl);
}

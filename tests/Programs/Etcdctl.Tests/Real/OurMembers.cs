using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace Etcdctl.Tests.Real;

/// <summary>A cluster of this project's servers, for the commands that Go's etcd does not serve.</summary>
internal sealed class OurMembers : IDisposable
{
    private readonly List<ServerProcess> _members = [];
    private readonly List<ProcessCluster> _clusters = [];

    public TempDirectory Folder { get; } = new();

    public void Dispose()
    {
        foreach (ServerProcess member in _members)
            member.Dispose();
        _clusters.ForEach(static cluster => cluster.Dispose());
        Folder.Dispose();
    }

    /// <summary>Repeats a command until it prints a text.</summary>
    public static Task<ToolResult> UntilAsync(string endpoint, string text, params string[] command) => Wait.ForAsync(
        () => Tool.RunAsync(["--endpoints", endpoint, "--command-timeout=30s", .. command]),
        result => (result.Output + result.Complaint).Contains(text, StringComparison.Ordinal),
        text);

    /// <param name="number">In the order of their starts, from 0.</param>
    public void Kill(int number) => _clusters[^1].Members[number].Kill();

    /// <summary>Starts the member that <c>etcd init</c> or <c>etcd join</c> has set up in the folder of that name.</summary>
    public ServerProcess Start(string name)
    {
        _members.Add(new ServerProcess(OurProgram.Server("--config-file", Folder.Combine($"{name}/etcd.yaml"))));
        return _members[^1];
    }

    /// <returns>The members' client URLs.</returns>
    public string[] Start(string[] names, Func<string, string[]> flagsOf)
    {
        MemberPlan PlanOf(string name) => new(EtcdProgram.Ours, [$"--log-outputs={Folder.Combine($"{name}.log")}", .. flagsOf(name)], name);
        var cluster = new ProcessCluster(Folder, [.. names.Select(PlanOf)], "--bcrypt-cost=4", "--unsafe-no-fsync");
        _clusters.Add(cluster);
        cluster.Members.ForEach(static member => member.Launch());
        return [.. cluster.Members.Select(static member => $"http://{member.Endpoint}")];
    }
}

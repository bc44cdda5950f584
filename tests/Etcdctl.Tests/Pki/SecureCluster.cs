using Etcd.TestKit;

namespace Etcdctl.Tests.Pki;

/// <summary>Three etcd servers on 127.0.0.1 to 127.0.0.3, started from what <c>pki up --in-place</c> wrote.</summary>
internal sealed class SecureCluster : IDisposable
{
    public const string Members = "a=127.0.0.1,b=127.0.0.2,c=127.0.0.3";

    private static readonly string[] s_names = ["a", "b", "c"];

    private readonly string _program;
    private readonly TempDirectory _folder = new();
    private readonly Dictionary<string, ServerProcess> _members = new(StringComparer.Ordinal);

    public string Folder => _folder.Path;

    public int ClientPort { get; private set; }

    public int PeerPort { get; private set; }

    public string Endpoints => string.Join(',', Enumerable.Range(1, 3).Select(i => $"https://127.0.0.{i}:{ClientPort}"));

    /// <summary>The <c>Next:</c> commands that the set-up printed.</summary>
    public IReadOnlyList<string> NextCommands { get; private set; } = [];

    public string Logs => string.Join('\n', _members.Select(static member => $"--- {member.Key}\n{member.Value.Log}"));

    private SecureCluster(string program) => _program = program;

    /// <param name="program">The server; null for Debian's.</param>
    public static async Task<SecureCluster> StartAsync(string? program = null)
    {
        program ??= RealTool.Require("etcd", "etcd-server");
        var cluster = new SecureCluster(program) { ClientPort = Ports.Next(), PeerPort = Ports.Next() };
        ToolResult up = await cluster.UpAsync(Members);
        cluster.NextCommands = [.. up.Output.Split("Next:\n")[1].Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(static line => line.Trim())];
        foreach (string name in s_names)
            cluster.Launch(name);
        foreach (string name in s_names)
            await cluster.WaitUntilServingAsync(name);
        return cluster;
    }

    public async Task<ToolResult> UpAsync(string members, params string[] flags)
    {
        ToolResult up = await Tool.RunAsync(
            ["pki", "up", "--members", members, "--out", Folder, "--in-place", $"--client-port={ClientPort}", $"--peer-port={PeerPort}",
            .. flags]);
        Assert.True(up.Code == 0, up.Error);
        return up;
    }

    public string P(string path) => Path.Combine(Folder, path);

    /// <summary>Runs Debian's etcdctl with the client certificate of the set-up.</summary>
    public Etcd.TestKit.ToolResult Etcdctl(params string[] arguments) => RealTool.Run(
        RealTool.Require("etcdctl", "etcd-client"),
        ["--endpoints", Endpoints, "--cacert", P("client/ca.pem"), "--cert", P("client/client.pem"), "--key", P("client/client-key.pem"), .. arguments],
        environment: new Dictionary<string, string>(StringComparer.Ordinal) { ["ETCDCTL_API"] = "3" });

    /// <summary>Restarts the members one after the other, as the rotation asks for where they run Go's etcd.</summary>
    public async Task RollAsync()
    {
        foreach (string name in s_names)
        {
            await Task.Run(_members[name].Stop);
            _members[name].Dispose();
            Launch(name);
            await WaitUntilServingAsync(name);
        }
    }

    public void Dispose()
    {
        foreach (ServerProcess member in _members.Values)
            member.Dispose();
        _folder.Dispose();
    }

    private void Launch(string name) => _members[name] = new ServerProcess(_program, "--config-file", P($"{name}/etcd.yaml"));

    private Task WaitUntilServingAsync(string name) => _members[name].WaitForTextAsync("ready to serve client requests");
}

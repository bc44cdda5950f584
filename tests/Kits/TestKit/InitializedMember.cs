namespace Etcd.TestKit;

/// <summary>The running member of a cluster that <c>etcd init</c> has made. The test's project must build etcd and etcdctl.</summary>
public sealed class InitializedMember : IDisposable
{
    private readonly TempDirectory _folder;
    private readonly ServerProcess _process;

    /// <param name="flags">Further flags of <c>etcd init</c>.</param>
    public InitializedMember(TempDirectory folder, params string[] flags)
    {
        _folder = folder;
        int port = Ports.Next();
        Endpoint = $"127.0.0.1:{port}";
        string[] more = [$"--client-port={port}", $"--peer-port={Ports.Next()}", .. flags];
        RealTool.Run(OurProgram.Native("etcd"), ["init", "--name=a", "--address=127.0.0.1", $"--dir={folder.Combine("a")}", .. more])
            .Succeeded();
        _process = new ServerProcess(OurProgram.Server("--config-file", folder.Combine("a/etcd.yaml")));
    }

    /// <summary>Host and port.</summary>
    public string Endpoint { get; }

    public int ProcessId => _process.Id;

    /// <summary>Runs etcdctl as root, in the folder. It waits for the member's start.</summary>
    public ToolResult Etcdctl(params string[] command) => RealTool.Run(
        "/bin/sh",
        ["-c", ". a/etcdctl.env && exec \"$0\" --dial-timeout=60s --command-timeout=60s \"$@\"", OurProgram.Native("etcdctl"), .. command],
        directory: _folder.Path,
        limit: TimeSpan.FromMinutes(3));

    public void Dispose() => _process.Dispose();
}

using System.Diagnostics;
using Etcd.TestKit;

namespace Etcdctl.Tests.Real;

/// <summary>A cluster of this project's servers, for the commands that Go's etcd does not serve.</summary>
internal sealed class OurMembers : IDisposable
{
    private readonly List<Process> _members = [];

    public TempDirectory Folder { get; } = new();

    public void Dispose()
    {
        foreach (Process member in _members)
        {
            member.Kill();
            member.WaitForExit();
            member.Dispose();
        }
        Folder.Dispose();
    }

    /// <summary>Repeats a command until it prints a text.</summary>
    public static Task<ToolResult> UntilAsync(string endpoint, string text, params string[] command) => Wait.ForAsync(
        () => Tool.RunAsync(["--endpoints", endpoint, "--command-timeout=30s", .. command]),
        result => (result.Output + result.Complaint).Contains(text, StringComparison.Ordinal),
        text);

    /// <param name="number">In the order of their starts, from 0.</param>
    public void Kill(int number)
    {
        _members[number].Kill();
        _members[number].WaitForExit();
    }

    /// <summary>Starts the member that <c>etcd init</c> or <c>etcd join</c> has set up in the folder of that name.</summary>
    public Process Start(string name)
    {
        _members.Add(Process.Start(OurProgram.Server("--config-file", Folder.Combine($"{name}/etcd.yaml")))!);
        return _members[^1];
    }

    /// <returns>The members' client URLs.</returns>
    public string[] Start(string[] names, Func<string, string[]> flagsOf)
    {
        string[] peers = [.. names.Select(static _ => $"http://127.0.0.1:{Ports.Next()}")];
        string[] clients = [.. names.Select(static _ => $"http://127.0.0.1:{Ports.Next()}")];
        foreach ((string name, string peer, string client) in names.Zip(peers, clients))
        {
            _members.Add(Process.Start(OurProgram.Server(
            [
                $"--name={name}", $"--data-dir={Folder.Combine(name)}", $"--log-outputs={Folder.Combine($"{name}.log")}",
                "--bcrypt-cost=4",
                $"--listen-client-urls={client}", $"--advertise-client-urls={client}", "--unsafe-no-fsync",
                $"--listen-peer-urls={peer}", $"--initial-advertise-peer-urls={peer}",
                $"--initial-cluster={string.Join(',', names.Zip(peers, static (one, url) => $"{one}={url}"))}",
                .. flagsOf(name),
            ]))!);
        }
        return clients;
    }
}

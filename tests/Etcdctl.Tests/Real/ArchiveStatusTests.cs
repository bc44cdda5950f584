using System.Diagnostics;
using System.Text.Json.Nodes;
using Etcd.TestKit;

namespace Etcdctl.Tests.Real;

public sealed class ArchiveStatusTests(RealEtcdFixture go) : IDisposable
{
    private readonly TempDirectory _folder = new();
    private readonly List<Process> _members = [];

    private string Archive => _folder.Combine("archive");

    public void Dispose()
    {
        foreach (Process member in _members)
        {
            member.Kill();
            member.WaitForExit();
            member.Dispose();
        }
        _folder.Dispose();
    }

    [Fact]
    public async Task Status_GosEtcd_SaysThatItCannotArchive()
    {
        string endpoint = (await go.ServerAsync()).Endpoint;
        ToolResult result = await Tool.RunAsync("archive", "status", "--endpoints", endpoint);
        Assert.Equal((1, ""), (result.Code, result.Output));
        Assert.Contains($"no member archives: {endpoint} is Go's etcd or an older version, which cannot archive. ", result.Complaint,
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Status_MemberWithoutTheFlag_NamesTheFlag()
    {
        string endpoint = Start(["plain"], archiving: "")[0];
        ToolResult result = await UntilAsync(endpoint, "runs without --archive-url");
        Assert.Equal(1, result.Code);
    }

    [Fact]
    public async Task Status_AskedOfAnotherMember_FindsTheWriterAndFollowsItsFolder()
    {
        string endpoint = Start(["plain", "keeper"], archiving: "keeper")[0];
        ToolResult failing = await UntilAsync(endpoint, "problem  keeper: ");
        Assert.Equal(1, failing.Code);
        Assert.Matches(
            "status   failing\nnewest   nothing can be restored\n(.*\n)*.* does not exist\nfix      .*sudo install -d", failing.Output);
        await UntilAsync(endpoint, "the archive fails on member keeper", "doctor");

        Directory.CreateDirectory(Archive);
        await UntilAsync(endpoint, "OK", "put", "k", "v");
        await UntilAsync(endpoint, "proof    passed for ");
        ToolResult healthy = await UntilAsync(endpoint, "\"healthy\":true", "archive", "status", "-w", "json");
        Assert.Equal(0, healthy.Code);
        JsonNode json = JsonNode.Parse(healthy.Output)!;
        Assert.Equal(
            ($"file://{Archive}", "keeper", true), ((string?)json["url"], (string?)json["writer"], (bool)json["lastProof"]!["passed"]!));
        Assert.True((DateTime)json["oldest"]!["time"]! <= (DateTime)json["newest"]!["time"]!);

        await UntilAsync(endpoint, "User root created", "user", "add", "root:pass");
        await UntilAsync(endpoint, "Enabled", "auth", "enable");
        await UntilAsync(endpoint, "name a user with --user");
        await UntilAsync(endpoint, "writer   keeper", "--user=root:pass", "archive", "status");
    }

    /// <summary>Repeats a command, by default the status, until it prints a text.</summary>
    private static async Task<ToolResult> UntilAsync(string endpoint, string text, params string[] command)
    {
        for (var waited = Stopwatch.StartNew(); ; await Task.Delay(100, TestContext.Current.CancellationToken))
        {
            ToolResult result = await Tool.RunAsync(
                ["--endpoints", endpoint, "--command-timeout=30s", .. command.Length > 0 ? command : ["archive", "status"]]);
            if ((result.Output + result.Complaint).Contains(text, StringComparison.Ordinal))
                return result;
            Assert.True(waited.Elapsed < TimeSpan.FromMinutes(2), $"no \"{text}\" in {result}");
        }
    }

    /// <returns>The members' client URLs.</returns>
    private string[] Start(string[] names, string archiving)
    {
        string[] peers = [.. names.Select(static _ => $"http://127.0.0.1:{Ports.Next()}")];
        string[] clients = [.. names.Select(static _ => $"http://127.0.0.1:{Ports.Next()}")];
        foreach ((string name, string peer, string client) in names.Zip(peers, clients))
        {
            _members.Add(Process.Start(OurProgram.Path("etcd"),
            [
                $"--name={name}", $"--data-dir={_folder.Combine(name)}", $"--log-outputs={_folder.Combine($"{name}.log")}",
                "--bcrypt-cost=4",
                $"--listen-client-urls={client}", $"--advertise-client-urls={client}", "--unsafe-no-fsync",
                $"--listen-peer-urls={peer}", $"--initial-advertise-peer-urls={peer}",
                $"--initial-cluster={string.Join(',', names.Zip(peers, static (one, url) => $"{one}={url}"))}",
                .. name == archiving ? [$"--archive-url=file://{Archive}"] : Array.Empty<string>(),
            ]));
        }
        return clients;
    }
}

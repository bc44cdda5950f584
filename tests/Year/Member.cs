using System.Text.Json.Nodes;
using Etcd.TestKit.Processes;

namespace Year;

/// <summary>One machine of the cluster: an address, a folder of <c>--dir</c>, and the server that runs on it.</summary>
internal sealed class Member(Shell shell, string name, string address) : IDisposable
{
    // What takes days by default must happen several times in this year.
    private const string FasterSettings = """
        archive-base-interval: '2m'
        archive-proof-interval: '2m'
        archive-retention: '5m'
        audit-log-maxsize: 1
        scrub-interval: '1s'

        """;

    private Daemon? _server;

    public string Name => name;

    public string ClientUrl => $"https://{address}:2379";

    public Daemon Server => _server ?? throw new InvalidOperationException($"{name} has never started");

    public string PathOf(string file) => shell.PathOf($"{name}/{file}");

    /// <summary>A command line for root's shell on this machine.</summary>
    public string AsRoot(string command) => $". ./{name}/etcdctl.env && {command}";

    /// <summary>The same, with this member as the only endpoint.</summary>
    public string Alone(string command) => AsRoot($"ETCDCTL_ENDPOINTS={ClientUrl} {command}");

    /// <summary>Runs <c>etcd init</c> or <c>etcd join</c>, and starts the member.</summary>
    public async Task SetUpAsync(string verb, string arguments)
    {
        await shell.RunAsync($"etcd {verb} --name {name} --address {address} --dir {name} {arguments}");
        await File.AppendAllTextAsync(PathOf("etcd.yaml"), FasterSettings);
        Start();
        await WaitUntilItVotesAsync();
    }

    public void Start()
    {
        _server?.Dispose();
        _server = shell.StartDaemon(name, $"etcd --config-file {name}/etcd.yaml");
    }

    /// <summary>A learner counts as unhealthy.</summary>
    public Task WaitUntilItVotesAsync() => shell.RepeatAsync(Alone("etcdctl endpoint health"), result =>
    {
        Server.MustRun();
        return result.ExitCode == 0;
    });

    public async Task<(ulong Id, ulong Leader, long Revision, long DatabaseBytes)> StatusAsync()
    {
        JsonNode status = JsonNode.Parse(await shell.RunAsync(Alone("etcdctl endpoint status -w json")))![0]!["Status"]!;
        JsonNode header = status["header"]!;
        return ((ulong)header["member_id"]!, (ulong?)status["leader"] ?? 0, (long)header["revision"]!, (long)status["dbSize"]!);
    }

    public void Dispose() => _server?.Dispose();
}

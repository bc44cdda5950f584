using System.Text.Json.Nodes;
using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace RoutineOperations;

/// <summary>One machine of the cluster: an address, a folder of <c>--dir</c>, and the server that runs on it.</summary>
internal sealed class Member(Shell shell, string name, string address)
    : EtcdProcess(OurProgram.Native("etcd"), shell.PathOf($"{name}/data"), name, address, clientPort: 2379, peerPort: 2380)
{
    // What takes days by default must happen several times in this year.
    private const string FasterSettings = """
        archive-base-interval: '2m'
        archive-proof-interval: '2m'
        archive-retention: '5m'
        audit-log-maxsize: 1
        scrub-interval: '1s'

        """;

    public string PathOf(string file) => shell.PathOf($"{Name}/{file}");

    /// <summary>A command line for root's shell on this machine.</summary>
    public string AsRoot(string command) => $". ./{Name}/etcdctl.env && {command}";

    /// <summary>The same, with this member as the only endpoint.</summary>
    public string Alone(string command) => AsRoot($"ETCDCTL_ENDPOINTS={ClientUrl} {command}");

    /// <summary>Runs <c>etcd init</c> or <c>etcd join</c>, and starts the member.</summary>
    public async Task SetUpAsync(string verb, string arguments)
    {
        Scheme = "https";
        await shell.RunAsync($"etcd {verb} --name {Name} --address {Address} --dir {Name} {arguments}");
        await File.AppendAllTextAsync(PathOf("etcd.yaml"), FasterSettings);
        Launch();
        await WaitUntilItVotesAsync();
    }

    /// <summary>A learner counts as unhealthy.</summary>
    public Task WaitUntilItVotesAsync() => shell.RepeatAsync(Alone("etcdctl endpoint health"), result =>
    {
        LastRun.MustRun($"{Name} does not vote");
        return result.ExitCode == 0;
    });

    public async Task<(ulong Id, long Revision, long DatabaseBytes)> StatusAsync()
    {
        JsonNode status = JsonNode.Parse(await shell.RunAsync(Alone("etcdctl endpoint status -w json")))![0]!["Status"]!;
        JsonNode header = status["header"]!;
        return ((ulong)header["member_id"]!, (long)header["revision"]!, (long)status["dbSize"]!);
    }

    protected override ServerProcess NewRun() => new(shell.ServerInfo($"etcd --config-file {Name}/etcd.yaml"));
}

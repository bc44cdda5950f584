using Consumers.Programs;
using Consumers.Scenario;
using Etcd.TestKit.Processes;

namespace Consumers;

/// <summary>Real programs do their jobs while their cluster goes from Go's etcd to this server and back.</summary>
public sealed class SwapTests
{
    /// <summary><c>ETCD_CONSUMERS</c>: parts of the names of the consumers to run in the long test, separated by commas.</summary>
    private static readonly string[] s_chosen = (Environment.GetEnvironmentVariable("ETCD_CONSUMERS") ?? "").Split(',');

    // Waiting for a process blocks a thread, and a pool that grows slowly would add to the pauses.
    public SwapTests() => ThreadPool.SetMinThreads(workerThreads: 64, completionPortThreads: 1);

    [Fact]
    public async Task PatroniAndEtcd3gw_ThroughTheSwapAndBack_DoTheirJobs()
    {
        Outcome[] swaps = await Task.WhenAll(
            Trial.RunAsync(EtcdProgram.Ours, hasPassword: false, OfTheGateway()),
            Trial.RunAsync(EtcdProgram.Ours, hasPassword: true, OfTheGateway()));

        Conclude(swaps, swaps.SelectMany(static swap => swap.Failures()));
    }

    /// <summary>The runs on Go alone are in the table for comparison, and do not fail the test.</summary>
    [Fact(Explicit = true)]
    public async Task EveryConsumer_ThroughTheSwapAndBack_DoesItsJob()
    {
        List<Outcome> trials = [];
        List<string> failures = [];
        foreach (bool hasPassword in new[] { false, true })
        {
            Outcome[] both = await Task.WhenAll(
                Trial.RunAsync(Cluster.Go, hasPassword, Chosen()), Trial.RunAsync(EtcdProgram.Ours, hasPassword, Chosen()));
            trials.AddRange(both);
            Console.WriteLine(string.Join('\n', both[0].Failures()));
            failures.AddRange(both[1].Failures());
        }

        Conclude(trials, failures);
    }

    private static Consumer[] OfTheGateway() => [new Patroni(debian: 12), new Patroni(debian: 13), ClientLibrary.Etcd3gw()];

    private static Consumer[] Chosen()
    {
        Consumer[] all =
        [
            .. OfTheGateway(), ClientLibrary.PythonEtcd3(), ClientLibrary.NpmEtcd3(),
            new VipManager(), new Vault(), new CoreDns(), new Traefik(), new Kubernetes(),
        ];
        Consumer[] chosen = [.. all.Where(static one => s_chosen.Any(name => one.Name.Contains(name, StringComparison.OrdinalIgnoreCase)))];
        Assert.NotEmpty(chosen);
        return chosen;
    }

    private static void Conclude(IReadOnlyList<Outcome> trials, IEnumerable<string> failures)
    {
        Console.WriteLine(Outcome.Table(trials));
        string report = string.Join("\n\n", failures);
        Assert.True(report.Length == 0, report);
        foreach (Outcome trial in trials)
            Directory.Delete(trial.Folder, recursive: true);
    }
}

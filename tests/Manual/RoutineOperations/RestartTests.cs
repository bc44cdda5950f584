using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;
using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace RoutineOperations;

/// <summary>Rolling restarts under an API server. Neither its clients nor its log may show an error.</summary>
[Collection(nameof(KubeApiServer))]
public sealed partial class RestartTests
{
    private static readonly int s_rounds =
        int.Parse(Environment.GetEnvironmentVariable("ETCD_ROLLING_RESTARTS") ?? "10", CultureInfo.InvariantCulture);

    private static readonly string s_firstProgram = Environment.GetEnvironmentVariable("ETCD_UPGRADE_FROM") ?? "etcd";

    [Fact(Explicit = true)]
    public async Task UpgradeAndRollingRestarts_UnderAnApiServer_FailNothing()
    {
        RealTool.RequirePrivateNetwork();
        using var folder = new TempDirectory();
        var shell = new Shell(folder.Path, new Dictionary<string, string>());
        using KubeadmMember first = new(shell, 4), second = new(shell, 5), third = new(shell, 6);
        KubeadmMember[] members = [first, second, third];
        foreach (KubeadmMember member in members)
            await member.CreateAsync(members);
        await Task.WhenAll(members.Select(static member => member.RunAsync(s_firstProgram)));
        using var api = await KubeApiServer.StartAsync(shell, members.Select(static one => $"https://{one.Address}:2379"), first.KubeFiles);
        await api.WaitUntilReadyAsync();
        (var ledger, var report) = (new Ledger(), new Report());
        await using Load load = await Load.StartAsync(api, ledger);
        await load.WaitForProgressAsync();
        int linesOfStart = File.ReadLines(shell.PathOf("apiserver.log")).Count();

        bool[] leads = await Task.WhenAll(members.Select(static member => member.LeadsAsync()));
        await RestartAsync("an upgrade, the leader last", members.OrderBy(member => leads[Array.IndexOf(members, member)]));
        await RestartAsync($"{s_rounds} rolling restarts", Enumerable.Repeat(members, s_rounds).SelectMany(static all => all));

        await load.StopClientsAsync();
        Console.WriteLine(report.Table);
        Assert.Empty(report.Faults);
        await Wait.UntilAsync(() => ledger.FaultsOfWatch().Count == 0, "the watch has every change");
        string[] errors = [.. File.ReadLines(shell.PathOf("apiserver.log")).Skip(linesOfStart).Where(static line => Error().IsMatch(line))];
        Assert.True(errors.Length == 0, $"{errors.Length} errors in the API server's log:\n{string.Join('\n', errors.Take(20))}");

        async Task RestartAsync(string name, IEnumerable<KubeadmMember> order)
        {
            long started = Stopwatch.GetTimestamp();
            foreach (KubeadmMember member in order)
            {
                await member.RunAsync("etcd");
                await load.WaitForProgressAsync();
            }
            report.Add(name, Stopwatch.GetElapsedTime(started), load.TakeTally(), mayFail: 0);
        }
    }

    /// <summary>Also the warnings of its etcd client about calls that it retries. Not gRPC's about a member that is down.</summary>
    [GeneratedRegex("""^E\d{4} |etcdserver:|"level":"(warn|error)|Unavailable""", RegexOptions.ExplicitCapture)]
    private static partial Regex Error();
}

using System.Diagnostics;
using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace RoutineOperations;

/// <summary>A cluster of Go's etcd with kubeadm's certificates, under an API server that is never restarted.</summary>
[Collection(nameof(KubeApiServer))]
public sealed class MovingInTests
{
    /// <summary>A member of Go's fails what is in flight when it stops, or when the leader changes.</summary>
    private const int WithGo = 3 * Load.Clients;

    private static readonly string[] s_ownFlags = ["managed-dir", "other-names", "certificate-lifetime"];

    [Fact(Explicit = true)]
    public async Task ClusterOfKubeadm_IsSwappedAdoptedAndRenewed_AndGoesBack()
    {
        RealTool.RequirePrivateNetwork();
        string go = RealTool.RequireEtcd35("etcd");
        using var folder = new TempDirectory();
        var shell = new Shell(folder.Path, new Dictionary<string, string>());
        using KubeadmMember first = new(shell, 1), second = new(shell, 2), third = new(shell, 3);
        KubeadmMember[] members = [first, second, third];
        foreach (KubeadmMember member in members)
            await member.CreateAsync(members);
        await Task.WhenAll(members.Select(member => member.RunAsync(go)));
        using var api = await KubeApiServer.StartAsync(shell, members.Select(static one => $"https://{one.Address}:2379"), first.KubeFiles);
        await api.WaitUntilReadyAsync();
        (var ledger, var report) = (new Ledger(), new Report());
        await using Load load = await Load.StartAsync(api, ledger);

        await EachAsync("swapped", WithGo, static member => member.RunAsync("etcd"));
        await EachAsync("adopted", 0, member => AdoptAsync(shell, member));
        await EachAsync("renewed", 0, member => shell.RepeatAsync($"grep -q 'peer.pem.*it was due' {member.Name}.log"));
        await shell.RepeatAsync(". cp1/etcd/managed-cp1/etcdctl.env && etcdctl doctor");
        await EachAsync("back to Go's etcd", WithGo, async member =>
        {
            await shell.RunAsync($"etcd adopt --manifest {member.Manifest} --undo --yes");
            member.EditManifest(static flags => flags.Where(static line => !s_ownFlags.Any(line.Contains)));
            await member.RunAsync(go);
        });

        await load.StopClientsAsync();
        Console.WriteLine(report.Table);
        Assert.Empty(report.Faults);
        await Wait.UntilAsync(() => ledger.FaultsOfWatch().Count == 0, "the watch has every change");

        async Task EachAsync(string name, int mayFail, Func<KubeadmMember, Task> change)
        {
            long started = Stopwatch.GetTimestamp();
            foreach (KubeadmMember member in members)
            {
                await change(member);
                await load.WaitForProgressAsync();
            }
            report.Add(name, Stopwatch.GetElapsedTime(started), load.TakeTally(), mayFail);
        }
    }

    private static async Task AdoptAsync(Shell shell, KubeadmMember member)
    {
        await shell.RepeatAsync($"{member.Etcdctl} member ok-to-stop {member.Name}");
        string printed = await shell.RunAsync($"etcd adopt --manifest {member.Manifest} --yes");
        member.EditManifest(flags => [.. flags, .. printed.Split('\n').Where(KubeadmMember.IsFlag), "    - --certificate-lifetime=1m"]);
        await member.RunAsync("etcd");
    }
}

using Etcd.TestKit;
using static Setup.Machines;

namespace Setup;

/// <summary>"Two sites with a standby" of docs/deploy/sites.md.</summary>
public sealed class StandbyTests : IDisposable
{
    private readonly Machines _site = new();

    public void Dispose() => _site.Dispose();

    [Fact]
    public async Task Standby_IsNoEndpointOfClients_AndIsCoveredByTheCommandsForAllMembers()
    {
        await SetUpAsync("a");

        await _site.RunAsync(As("a", "client add app --prefix /app/"));

        Assert.DoesNotContain(".4:2379", _site.Read("app/etcdctl.env"), StringComparison.Ordinal);
        await _site.RunAsync($"{As("a", "user add admin:secret")} && {As("a", "user grant-role admin root")}");
        foreach (string command in (string[])["endpoint health", "--user admin:secret endpoint health", "endpoint hashkv", "defrag"])
            await _site.RunAsync(As("a", $"{command} --cluster"), ".4:2379");
        await _site.RunAsync("(. ./d/etcdctl.env && ETCDCTL_ENDPOINTS=https://$NET.4:2379 etcdctl snapshot save standby.db)");
        await _site.RunAsync(WaitOfPlaybook("a"), "cluster_id");
        await _site.RunAsync(WaitOfPlaybook("d"), "cluster_id");
        await _site.StopAsync("a");
        await _site.UntilAsync(
            "(. ./d/etcdctl.env && ETCDCTL_COMMAND_TIMEOUT=2s etcdctl endpoint health)", "this standby cannot reach a leader");
        await _site.FailAsync(WaitOfPlaybook("d"));
    }

    [Fact(Explicit = true)]
    public async Task Failover_StopsTheOldSite_AndTheWayBackRestoresTheLayout()
    {
        string[] main = ["a", "b", "c"];
        await SetUpAsync(main);
        await _site.RunAsync($"{As("a", "client add app --prefix /app/")} && {As("app", "put /app/before 1")}");
        await _site.StopAsync("d");
        await _site.FailAsync("etcdutl recover --yes --config-file d/etcd.yaml", "the cluster is alive");
        Array.ForEach(main, _site.Kill);

        await _site.RunAsync("etcdutl recover --yes --config-file d/etcd.yaml", "fence     set for timeline 1");

        await Task.WhenAll(main.Select(name => _site.StartAsync(name)));
        await _site.UntilAsync(As("app", "put /app/lost 1"), "cluster is fenced");
        Array.ForEach(main, _site.Kill);
        await _site.StartAsync("d");
        await _site.RunAsync($"{As("d", "put /app/during 1")} && etcd --config-file a/etcd.yaml", "permanently removed");
        await _site.StopAsync("d");
        await _site.RunAsync("etcd --config-file a/etcd.yaml", "member/removed");
        await _site.StartAsync("d");
        foreach (string name in main)
            await RejoinAsync(name, inviter: "d");
        await _site.UntilVotersAsync(4);
        await _site.StopAsync("d");
        await RejoinAsync("d", inviter: "a");

        await _site.UntilAsync(As("a", "doctor"), "healthy: all 4 members");
        await _site.RunAsync(As("a", "member list"), ".4:2379, true");
        await _site.RunAsync(As("app", "get --prefix /app/"), "/app/before", "/app/during");
        await _site.RestartAllAndRestoreAsync("$KEY");
    }

    private static int HostOf(string name) => name[0] - 'a' + 1;

    /// <summary>The command with which the Ansible playbook waits for a member.</summary>
    private static string WaitOfPlaybook(string name)
    {
        string task = File.ReadAllText(Path.Combine(Golden.Root, "../../packaging/ansible/tasks/wait.yml"));
        string script = task.Split("shell: |")[1].Split("  vars:")[0]
            .Replace("{{ etcd_ctl_here }}", $"etcdctl -w json --endpoints https://$NET.{HostOf(name)}:2379", StringComparison.Ordinal);
        return $"(. ./{name}/etcdctl.env; unset ETCDCTL_COMMAND_TIMEOUT; {script})";
    }

    private async Task SetUpAsync(params string[] voters)
    {
        await _site.RunAsync("mkdir a && echo 'standby-learners: d' >a/etcd.yaml");
        await _site.InitAsync("a", 1, "--archive-url $URL $KEY");
        foreach (string name in voters.Skip(1).Append("d"))
        {
            await _site.RunAsync(Join(name, HostOf(name)));
            await _site.StartAsync(name);
        }
        await _site.UntilVotersAsync(voters.Length);
    }

    private async Task RejoinAsync(string name, string inviter)
    {
        await _site.RunAsync($"mv {name}/data/member {name}/data/member.old && {Join(name, HostOf(name), inviter)}", "Start it");
        await _site.StartAsync(name);
    }
}

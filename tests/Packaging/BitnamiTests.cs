using System.Diagnostics;
using Etcd.TestKit;

namespace Packaging;

/// <summary>The program under the names of Bitnami's scripts, with the variables of their charts. Ports stand in
/// for the pods' names.</summary>
public sealed class BitnamiTests : IDisposable
{
    private const string Root = "--user=root:secret";

    private readonly Servers _servers = new();
    private readonly int[] _clients = [Ports.Next(), Ports.Next(), Ports.Next()], _peers = [Ports.Next(), Ports.Next(), Ports.Next()];

    public void Dispose() => _servers.Dispose();

    [Fact]
    public async Task GoCluster_WithRootsPassword_IsTakenOverPodByPodAndShrinks()
    {
        string go = RealTool.RequireEtcd35("etcd");
        Process[] pods = [.. Enumerable.Range(0, 3).Select(pod => Start(go, pod, replicas: 3))];
        await UntilAsync(0, "put", "a", "b");
        await UntilAsync(0, "user", "add", "root:secret");
        await UntilAsync(0, "auth", "enable");
        // Under chart 8, their image removes a member when its pod stops.
        await UntilAsync(0, Root, "member", "remove", "etcd-2");

        for (int pod = 2; pod >= 0; pod--)
        {
            pods[pod].Kill();
            await pods[pod].WaitForExitAsync();
            Start(Script("entrypoint.sh"), pod, replicas: 3, [Script("run.sh")]);
            await UntilReadyAsync(pod);
        }

        Assert.Equal("a\nb\n", await UntilAsync(2, Root, "get", "a"));
        Assert.Equal(1, Etcdctl(2, "get", "a").ExitCode);
        Assert.Equal(0, Run("prestop.sh", 2).ExitCode);
        Assert.Equal(3, await CountMembersAsync());
        string stays = $"ETCD_INITIAL_CLUSTER=etcd-0=http://127.0.0.1:{_clients[0]}";
        Run("preupgrade.sh", 0, stays).Succeeded();
        Assert.Equal(1, await CountMembersAsync());
    }

    [Fact]
    public async Task OnePod_BeginsWithRootsPassword_AndAfterALossFromTheNewestSnapshot()
    {
        string folder = Directory.CreateDirectory(_servers.File("snapshots")).FullName;
        string[] recovers = ["ETCD_DISASTER_RECOVERY=yes", $"ETCD_SNAPSHOTS_DIR={folder}"];
        Assert.Contains("not ready", Run("healthcheck.sh", 0).Error, StringComparison.Ordinal);
        Process first = Start(Script("run.sh"), 0, replicas: 1, more: recovers);
        await UntilReadyAsync(0);
        Assert.Equal(1, Etcdctl(0, "put", "a", "anybody").ExitCode);
        foreach (string minute in (string[])["01", "02"])
        {
            await UntilAsync(0, Root, "put", "a", minute);
            await UntilAsync(0, Root, "snapshot", "save", $"{folder}/db-2026-01-01_10-{minute}");
        }
        await File.WriteAllTextAsync($"{folder}/db-2026-01-01_10-03.part", "");
        first.Kill();
        await first.WaitForExitAsync();
        Directory.Delete(_servers.File("0"), recursive: true);

        Start(Script("run.sh"), 0, replicas: 1, more: recovers);

        Assert.Equal("a\n02\n", await UntilAsync(0, Root, "get", "a"));
    }

    [Fact]
    public async Task FirstSnapshot_OfAClusterWithoutAuthentication_GetsRootsPassword()
    {
        Start(Script("run.sh"), 1, replicas: 1, more: ["ETCD_NAME=etcd-0", "ETCD_ROOT_PASSWORD=", "ALLOW_NONE_AUTHENTICATION=yes"]);
        await UntilAsync(1, "put", "a", "b");
        await UntilAsync(1, "snapshot", "save", _servers.File("open.db"));
        string[] from =
            ["ETCD_START_FROM_SNAPSHOT=yes", $"ETCD_INIT_SNAPSHOTS_DIR={_servers.File("")}", "ETCD_INIT_SNAPSHOT_FILENAME=open.db"];

        Start(Script("run.sh"), 0, replicas: 1, more: from);

        await UntilReadyAsync(0);
        Assert.Equal(1, Etcdctl(0, "get", "a").ExitCode);
        Assert.Equal("a\nb\n", await UntilAsync(0, Root, "get", "a"));
    }

    [Fact]
    public async Task Server_WithAConfigurationFile_TakesItsSettingsAndRootsPassword()
    {
        string client = $"http://127.0.0.1:{_clients[1]}", peer = $"http://127.0.0.1:{_peers[1]}";
        await File.WriteAllLinesAsync(_servers.File("etcd.yaml"),
        [
            "name: etcd-0", $"data-dir: {_servers.File("other")}", $"listen-client-urls: {client}", $"advertise-client-urls: {client}",
            $"listen-peer-urls: {peer}", $"initial-advertise-peer-urls: {peer}", "bcrypt-cost: 4",
        ]);

        Start(Script("run.sh"), 0, replicas: 1, more: [$"ETCD_CONF_FILE={_servers.File("etcd.yaml")}"]);

        await UntilAsync(1, Root, "put", "a", "b");
        Assert.Equal(1, Etcdctl(1, "get", "a").ExitCode);
    }

    [Theory]
    [InlineData("ETCD_ROOT_PASSWORD=", "ALLOW_NONE_AUTHENTICATION is not yes")]
    [InlineData("ETCD_ROOT_PASSWORD_FILE=/missing", "cannot read ETCD_ROOT_PASSWORD_FILE")]
    public void Server_WithoutRootsPassword_DoesNotStart(string variable, string problem) =>
        Assert.Contains(problem, Run("run.sh", 0, variable).Error, StringComparison.Ordinal);

    [Fact]
    public void Server_ScaledByKubectl_NamesHelm() =>
        Assert.Contains("change replicaCount with helm", Run("run.sh", 1).Error, StringComparison.Ordinal);

    [Fact]
    public void Server_WithSnapshotsOnlyInASubfolder_BeginsNoEmptyCluster()
    {
        string folder = Directory.CreateDirectory(_servers.File("snapshots/sub")).FullName;
        File.WriteAllText($"{folder}/db-2026-01-01_10-01", "");
        ToolResult result = Run("run.sh", 0, "ETCD_DISASTER_RECOVERY=yes", $"ETCD_SNAPSHOTS_DIR={_servers.File("snapshots")}");
        Assert.Contains($"there is the snapshot {folder}/db-", result.Error, StringComparison.Ordinal);
    }

    private string Script(string name) =>
        File.Exists(_servers.File(name)) ? _servers.File(name)
            : File.CreateSymbolicLink(_servers.File(name), OurProgram.Path("etcd")).FullName;

    private string[] Variables(int pod, int replicas) =>
    [
        "ETCD_ON_K8S=yes", "ALLOW_NONE_AUTHENTICATION=no", "ETCD_ROOT_PASSWORD=secret", $"ETCD_NAME=etcd-{pod}", "ETCD_BCRYPT_COST=4",
        $"ETCD_DATA_DIR={_servers.File($"{pod}/data")}", $"ETCD_LISTEN_CLIENT_URLS=http://127.0.0.1:{_clients[pod]}",
        $"ETCD_ADVERTISE_CLIENT_URLS=http://127.0.0.1:{_clients[pod]}", $"ETCD_LISTEN_PEER_URLS=http://127.0.0.1:{_peers[pod]}",
        $"ETCD_INITIAL_ADVERTISE_PEER_URLS=http://127.0.0.1:{_peers[pod]}",
        "ETCD_INITIAL_CLUSTER="
            + (replicas == 1 ? "" : string.Join(',', _peers.Select(static (port, i) => $"etcd-{i}=http://127.0.0.1:{port}"))),
    ];

    private Process Start(string program, int pod, int replicas, string[]? arguments = null, string[]? more = null) =>
        _servers.Start("/usr/bin/env", [.. Variables(pod, replicas), .. more ?? [], program, .. arguments ?? []]);

    private ToolResult Run(string script, int pod, params string[] more) =>
        RealTool.Run("/usr/bin/env", [.. Variables(pod, replicas: 1), .. more, Script(script)]);

    private Task UntilReadyAsync(int pod) =>
        Servers.WaitAsync(() => Task.FromResult(Run("healthcheck.sh", pod).ExitCode == 0), $"etcd-{pod} is ready");

    private ToolResult Etcdctl(int pod, params string[] words) =>
        RealTool.Run(OurProgram.Path("etcdctl"), [$"--endpoints=127.0.0.1:{_clients[pod]}", .. words]);

    private async Task<string> UntilAsync(int pod, params string[] words)
    {
        ToolResult? result = null;
        await Servers.WaitAsync(() => Task.FromResult((result = Etcdctl(pod, words)).ExitCode == 0), string.Join(' ', words));
        return result!.Output;
    }

    private async Task<int> CountMembersAsync() => (await UntilAsync(0, Root, "member", "list")).Count(static letter => letter == '\n');
}

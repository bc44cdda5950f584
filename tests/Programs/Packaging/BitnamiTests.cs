using Etcd.TestKit;

namespace Packaging;

/// <summary>The program under the names of Bitnami's scripts, with the variables of their charts. Ports stand in
/// for the pods' names.</summary>
public sealed class BitnamiTests : IDisposable
{
    private const string Root = "--user=root:secret";

    private static readonly string[] s_withoutPassword = ["ETCD_ROOT_PASSWORD=", "ALLOW_NONE_AUTHENTICATION=yes"];

    private readonly Servers _servers = new();
    private readonly int[] _clients = [Ports.Next(), Ports.Next(), Ports.Next()], _peers = [Ports.Next(), Ports.Next(), Ports.Next()];

    public void Dispose() => _servers.Dispose();

    [Fact]
    public async Task GoCluster_WithRootsPassword_IsTakenOverPodByPodAndShrinks()
    {
        string go = RealTool.RequireEtcd35("etcd");
        ServerProcess[] pods = [.. Enumerable.Range(0, 3).Select(pod => Start(go, pod, replicas: 3))];
        await UntilAsync(0, "put", "a", "b");
        await UntilAsync(0, "user", "add", "root:secret");
        await UntilAsync(0, "auth", "enable");
        // So that Go's etcd leads while one of our pods admits the next.
        await UntilAsync(0, Root, $"--endpoints=127.0.0.1:{_clients[1]},127.0.0.1:{_clients[2]}", "move-leader", "etcd-0");

        for (int pod = 2; pod >= 0; pod--)
        {
            // Under chart 8, their image removes a member when its pod stops. Pod 0 stays a member, as under chart 12.
            if (pod > 0)
            {
                string id = await IdOfAsync($"etcd-{pod}");
                await File.WriteAllTextAsync(_servers.File($"{pod}/data/member_id"), id);
                await File.WriteAllTextAsync(_servers.File($"{pod}/member_removal.log"), await UntilAsync(0, Root, "member", "remove", id));
            }
            pods[pod].Kill();
            Start(Script("entrypoint.sh"), pod, replicas: 3, [Script("run.sh")]);
            await UntilReadyAsync(pod);
        }

        Assert.Equal("a\nb\n", await UntilAsync(2, Root, "get", "a"));
        Assert.Equal(1, Etcdctl(2, "get", "a").ExitCode);
        Assert.False(File.Exists(_servers.File("2/member_removal.log")), "their image would empty the data directory");
        Assert.Equal($"{await IdOfAsync("etcd-2")}\n", await File.ReadAllTextAsync(_servers.File("2/data/member_id")));
        Assert.Equal(0, Run("prestop.sh", 2).ExitCode);
        Assert.Equal(3, await CountMembersAsync());
        string stays = $"ETCD_INITIAL_CLUSTER=etcd-0=http://127.0.0.1:{_clients[0]}";
        Assert.Contains("user passwd", Run("preupgrade.sh", 0, stays, "ETCD_ROOT_PASSWORD=other").Error, StringComparison.Ordinal);
        Run("preupgrade.sh", 0, stays).Succeeded();
        Assert.Equal(1, await CountMembersAsync());
    }

    [Fact]
    public async Task Pod_ThatWaitsForTheOthers_IsAliveAndNotReady()
    {
        string metrics = $"https://127.0.0.1:{Ports.Next()}", pair = _servers.File("pki/a/ssl/server");
        RealTool.Run(OurProgram.Native("etcdctl"), ["pki", "up", "--members=a=127.0.0.1", "--out", _servers.File("pki")]).Succeeded();
        string[] settings = [$"ETCD_LISTEN_METRICS_URLS={metrics}", $"ETCD_CERT_FILE={pair}.pem", $"ETCD_KEY_FILE={pair}-key.pem"];
        Start(Script("run.sh"), 1, replicas: 3, more: settings);

        string curl = RealTool.Require("curl", "curl");
        foreach (string url in (string[])[$"http://127.0.0.1:{_clients[1]}", metrics])
            await Servers.WaitAsync(() => Task.FromResult(RealTool.Run(curl, ["-fk", $"{url}/livez"]).ExitCode == 0), $"{url} is alive");

        Assert.Equal(1, Run("healthcheck.sh", 1).ExitCode);
        await Assert.ThrowsAsync<HttpRequestException>(() => _servers.Http.GetAsync($"http://127.0.0.1:{_clients[1]}/version"));
        Start(Script("run.sh"), 0, replicas: 3);
        Start(Script("run.sh"), 2, replicas: 3);
        await UntilReadyAsync(1);
    }

    [Fact]
    public async Task Pod_WithPeerTlsSwitchedOn_IsNotReadyUntilItsPeersReachIt()
    {
        string[] settings = [.. s_withoutPassword, "ETCD_PEER_AUTO_TLS=true"];
        ServerProcess[] pods = [.. Enumerable.Range(0, 3).Select(pod => Start(OurProgram.Native("etcd"), pod, replicas: 3, more: settings))];
        await UntilAsync(2, "put", "a", "b");
        pods[2].Kill();
        IEnumerable<string> secure = Variables(2, replicas: 3).Where(each => each.Contains($":{_peers[2]}", StringComparison.Ordinal))
            .Select(static each => each.Replace("http:", "https:", StringComparison.Ordinal));

        Start(Script("run.sh"), 2, replicas: 3, more: [.. settings, .. secure]);

        await UntilAsync(2, "put", "a", "c");
        Assert.Contains("[-]peers failed", Run("healthcheck.sh", 2).Error, StringComparison.Ordinal);
        await UntilAsync(0, "member", "update", "etcd-2", $"--peer-urls=https://127.0.0.1:{_peers[2]}");
        await UntilReadyAsync(2);
    }

    [Fact]
    public async Task OnePod_BeginsWithRootsPassword_AndAfterALossFromTheNewestSnapshot()
    {
        string folder = Directory.CreateDirectory(_servers.File("snapshots")).FullName;
        string[] recovers = ["ETCD_DISASTER_RECOVERY=yes", $"ETCD_SNAPSHOTS_DIR={folder}"];
        Assert.Contains("not ready", Run("healthcheck.sh", 0).Error, StringComparison.Ordinal);
        ServerProcess first = Start(Script("run.sh"), 0, replicas: 1, more: recovers);
        await UntilReadyAsync(0);
        Assert.Equal(1, Etcdctl(0, "put", "a", "anybody").ExitCode);
        foreach (string minute in (string[])["01", "02"])
        {
            await UntilAsync(0, Root, "put", "a", minute);
            await UntilAsync(0, Root, "snapshot", "save", $"{folder}/db-2026-01-01_10-{minute}");
        }
        await File.WriteAllTextAsync($"{folder}/db-2026-01-01_10-03.part", "");
        first.Kill();
        Directory.Delete(_servers.File("0"), recursive: true);

        Start(Script("run.sh"), 0, replicas: 1, more: recovers);

        Assert.Equal("a\n02\n", await UntilAsync(0, Root, "get", "a"));
    }

    [Fact]
    public async Task FirstSnapshot_OfAClusterWithoutAuthentication_GetsRootsPassword()
    {
        Start(Script("run.sh"), 1, replicas: 1, more: ["ETCD_NAME=etcd-0", .. s_withoutPassword]);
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
    public async Task OnePod_ListedAtAnotherPeerUrl_CanGrow()
    {
        ServerProcess alone = Start(Script("run.sh"), 0, replicas: 1);
        await UntilAsync(0, Root, "member", "update", "etcd-0", $"--peer-urls=http://localhost:{Ports.Next()}");
        await UntilAsync(0, Root, "put", "a", "b");
        alone.Kill();

        Start(Script("run.sh"), 0, replicas: 3);
        Start(Script("run.sh"), 1, replicas: 3);

        Assert.Equal("a\nb\n", await UntilAsync(1, Root, "get", "a"));
    }

    [Fact]
    public async Task Password_ForAClusterThatRunsWithout_IsReportedUntilAuthenticationIsOn()
    {
        const string Warning = "is given a password for root, but authentication is off";
        ServerProcess open = Start(Script("run.sh"), 0, replicas: 1, more: s_withoutPassword);
        await UntilAsync(0, "put", "a", "b");
        Assert.DoesNotContain(Warning, await MetricsAsync(), StringComparison.Ordinal);
        open.Kill();

        Start(Script("run.sh"), 0, replicas: 1);

        await UntilReadyAsync(0);
        Assert.Contains(Warning, Etcdctl(0, "doctor").Output, StringComparison.Ordinal);
        await UntilAsync(0, "user", "add", "root:secret");
        await UntilAsync(0, "auth", "enable");
        Assert.DoesNotContain(Warning, await MetricsAsync(), StringComparison.Ordinal);

        Task<string> MetricsAsync() => _servers.Http.GetStringAsync($"http://127.0.0.1:{_clients[0]}/metrics");
    }

    [Theory]
    [InlineData("member.lost-1")]
    [InlineData("member.before-restore-1")]
    public async Task OldData_InTheOnlyVolume_IsReportedWithoutAdviceToDeleteIt(string folder)
    {
        Start(Script("run.sh"), 0, replicas: 1, more: s_withoutPassword);
        await UntilReadyAsync(0);

        Directory.CreateDirectory(_servers.File($"0/data/{folder}"));

        Assert.Contains("keep its volume until", Etcdctl(0, "doctor").Output, StringComparison.Ordinal);
    }

    [Fact]
    public void Server_WithAConfigurationFileThatNamesNoPod_BlamesTheFile()
    {
        File.WriteAllText(_servers.File("etcd.yaml"), "quota-backend-bytes: 4000000000");
        ToolResult result = Run("run.sh", 0, $"ETCD_CONF_FILE={_servers.File("etcd.yaml")}");
        Assert.Contains("etcd.yaml replaces all of the chart's variables", result.Error, StringComparison.Ordinal);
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

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task Containers_UnderCompose_ServeWithRootsPassword(int count)
    {
        string members = string.Join(',', _peers.Take(count).Select(static (port, i) => $"etcd-{i + 1}=http://127.0.0.1:{port}"));
        for (int i = 0; i < count; i++)
            Start(Script("run.sh"), i, count, more: ["ETCD_ON_K8S=", $"ETCD_NAME=etcd-{i + 1}", $"ETCD_INITIAL_CLUSTER={members}"]);

        for (int i = 0; i < count; i++)
        {
            await UntilAsync(i, Root, "put", "a", "b");
            Assert.Contains("user name is empty", Etcdctl(i, "get", "a").Error, StringComparison.Ordinal);
        }
    }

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

    [Theory]
    [InlineData("no")]
    [InlineData("yes")]
    public void Server_OfAnExistingClusterWithoutData_BeginsNoOther(string fromSnapshot)
    {
        ToolResult result = Run("run.sh", 0, "ETCD_INITIAL_CLUSTER_STATE=existing", $"ETCD_START_FROM_SNAPSHOT={fromSnapshot}");
        Assert.Contains("says that there was a cluster", result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public void Server_WithADamagedSnapshot_NamesIt()
    {
        string file = _servers.File("db-2026-01-01_10-01");
        File.WriteAllText(file, "cut off");
        ToolResult result = Run("run.sh", 0, "ETCD_DISASTER_RECOVERY=yes", $"ETCD_SNAPSHOTS_DIR={_servers.File("")}");
        Assert.Contains($"cannot restore {file}: ", result.Error, StringComparison.Ordinal);
    }

    private string Script(string name) =>
        File.Exists(_servers.File(name)) ? _servers.File(name)
            : File.CreateSymbolicLink(_servers.File(name), OurProgram.Native("etcd")).FullName;

    private string[] Variables(int pod, int replicas) =>
    [
        "ETCD_ON_K8S=yes", "ALLOW_NONE_AUTHENTICATION=no", "ETCD_ROOT_PASSWORD=secret", $"ETCD_NAME=etcd-{pod}", "ETCD_BCRYPT_COST=4",
        $"ETCD_DATA_DIR={_servers.File($"{pod}/data")}", $"ETCD_LISTEN_CLIENT_URLS=http://127.0.0.1:{_clients[pod]}",
        $"ETCD_ADVERTISE_CLIENT_URLS=http://127.0.0.1:{_clients[pod]}", $"ETCD_LISTEN_PEER_URLS=http://127.0.0.1:{_peers[pod]}",
        $"ETCD_INITIAL_ADVERTISE_PEER_URLS=http://127.0.0.1:{_peers[pod]}",
        "ETCD_INITIAL_CLUSTER="
            + (replicas == 1 ? "" : string.Join(',', _peers.Select(static (port, i) => $"etcd-{i}=http://127.0.0.1:{port}"))),
    ];

    private ServerProcess Start(string program, int pod, int replicas, string[]? arguments = null, string[]? more = null) =>
        _servers.Start("/usr/bin/env", [.. Variables(pod, replicas), .. more ?? [], program, .. arguments ?? []]);

    private ToolResult Run(string script, int pod, params string[] more) =>
        RealTool.Run("/usr/bin/env", [.. Variables(pod, replicas: 1), .. more, Script(script)]);

    private Task UntilReadyAsync(int pod) =>
        Servers.WaitAsync(() => Task.FromResult(Run("healthcheck.sh", pod).ExitCode == 0), $"etcd-{pod} is ready");

    private ToolResult Etcdctl(int pod, params string[] words) =>
        RealTool.Run(OurProgram.Native("etcdctl"), [$"--endpoints=127.0.0.1:{_clients[pod]}", .. words]);

    private async Task<string> UntilAsync(int pod, params string[] words)
    {
        ToolResult? result = null;
        await Servers.WaitAsync(() => Task.FromResult((result = Etcdctl(pod, words)).ExitCode == 0), string.Join(' ', words));
        return result!.Output;
    }

    private async Task<string> IdOfAsync(string name)
    {
        string? id = null;
        await Servers.WaitAsync(
            async () => (id = (await UntilAsync(0, Root, "member", "list")).Split('\n').Select(static line => line.Split(", "))
                .FirstOrDefault(fields => fields.Contains(name))?[0]) is not null,
            $"{name} is listed");
        return id!;
    }

    private async Task<int> CountMembersAsync() => (await UntilAsync(0, Root, "member", "list")).Count(static letter => letter == '\n');
}

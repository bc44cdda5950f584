using Etcd.Client;
using Etcd.Protocol.Auth;
using Etcd.Protocol.Rpc;
using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace Consumers.Scenario;

/// <summary>Three members with mutual TLS that begin as Go's etcd 3.5, and what an operator or an accident does to them.</summary>
internal sealed class Cluster : IDisposable
{
    public const int Members = 3;
    public const string User = "app", Password = "secret";

    private readonly string _nft = RealTool.Require("nft", "nftables");
    private readonly TestPki _pki = new();
    private readonly ProcessCluster _processes;
    private readonly EtcdClient[] _clients;
    private readonly int[] _peerPorts;
    private volatile int _lastStopped;

    public Cluster(bool hasPassword)
    {
        HasPassword = hasPassword;
        TestPair member = _pki.Issue(), root = _pki.Issue("root");
        UserPair = _pki.Issue(User);
        // With authentication on, the JSON gateway rejects a certificate that has a common name.
        Pair = hasPassword ? _pki.Issue("\"\"") : UserPair;
        _processes = new ProcessCluster(
            [Go, Go, Go], "--bcrypt-cost=4",
            "--cert-file", member.Cert, "--key-file", member.Key, "--trusted-ca-file", CaFile, "--client-cert-auth",
            "--peer-cert-file", member.Cert, "--peer-key-file", member.Key, "--peer-trusted-ca-file", CaFile, "--peer-client-cert-auth");
        _peerPorts = [.. _processes.Members.Select(static each => new Uri(each.Flags.Last(IsUrl)).Port)];
        _clients = [.. Urls.Select(url => new EtcdClient(
            new EtcdClientOptions { Endpoints = [url], RequestTimeout = TimeSpan.FromSeconds(10) }.UseTls(CaFile, root.Cert, root.Key)))];

        static bool IsUrl(string flag) => flag.StartsWith("https:", StringComparison.Ordinal);
    }

    public static string Go => RealTool.RequireEtcd35("etcd");

    public bool HasPassword { get; }

    public string CaFile => _pki.CaFile;

    /// <summary>The certificate of consumers that can send a password.</summary>
    public TestPair Pair { get; }

    /// <summary>A certificate that names <see cref="User"/>, for consumers that cannot send a password.</summary>
    public TestPair UserPair { get; }

    /// <summary>Each member's host and port, separated by commas.</summary>
    public string Endpoints => _processes.Endpoints;

    public IEnumerable<string> Urls => _processes.Members.Select(static member => $"https://{member.Endpoint}");

    /// <summary>A client with all rights, of a member that serves.</summary>
    public EtcdClient Root => _clients[(_lastStopped + Members - 1) % Members];

    public async Task EnableAuthenticationAsync()
    {
        foreach (string name in new[] { "root", User })
        {
            await Root.Auth.UserAddAsync(name, Password);
            await Root.Auth.RoleAddAsync(name);
            await Root.Auth.UserGrantRoleAsync(name, name);
        }
        await Root.Auth.RoleGrantPermissionAsync(User, Permission.Types.Type.Readwrite, KeyRange.All);
        await Root.Auth.EnableAsync();
    }

    public async Task CompactAsync()
    {
        PutResponse last = await Root.Kv.PutAsync("compacted", "");
        await Root.Kv.CompactAsync(last.Header.Revision, isPhysical: true);
    }

    public async Task RestartAsync(int member, string program)
    {
        await StopAsync(member);
        await StartAsync(member, program);
    }

    public Task StartAsync(int member, string program)
    {
        Launch(member, program);
        return WaitUntilServingAsync(member);
    }

    /// <returns>The member that led.</returns>
    public async Task<int> KillLeaderAsync()
    {
        int leader = await FindLeaderAsync();
        _processes.Members[_lastStopped = leader].Kill();
        return leader;
    }

    /// <summary>Restarts the first member behind a firewall that drops its peer traffic. Clients still reach it.</summary>
    public async Task RestartFirstCutOffAsync(string program)
    {
        await StopAsync(0);
        Firewall($$"""
            table ip cut{{_peerPorts[0]}} {
                chain out {
                    type filter hook output priority 0
                    tcp dport {{_peerPorts[0]}} drop
                    meta skgid {{_peerPorts[0]}} tcp dport { {{string.Join(", ", _peerPorts)}} } drop
                }
            }
            """);
        Launch(0, program);
        // Long enough for the member to give up its first elections, and for clients to dial it again.
        await Task.Delay(TimeSpan.FromSeconds(8));
    }

    public Task ReconnectFirstAsync()
    {
        Firewall($"delete table ip cut{_peerPorts[0]}");
        return WaitUntilServingAsync(0);
    }

    public void SaveLogs(string folder) => _processes.SaveLogs(folder);

    public void Dispose()
    {
        Array.ForEach(_clients, static client => client.Dispose());
        _processes.Dispose();
        _pki.Dispose();
    }

    private Task<StatusResponse> StatusAsync(int member) => _clients[member].Maintenance.StatusAsync(_clients[member].Endpoints[0]);

    private async Task<int> FindLeaderAsync()
    {
        int leader = -1;
        await Wait.UntilAsync(async () =>
        {
            StatusResponse[] all = await Task.WhenAll(Enumerable.Range(0, Members).Select(StatusAsync));
            leader = Array.FindIndex(all, static status => status.Leader == status.Header.MemberId);
            return leader < 0 ? "a leader" : null;
        });
        return leader;
    }

    /// <summary>Stops our server with SIGTERM. Go's hands its leadership over and is killed.</summary>
    /// <remarks>After SIGTERM, Go's etcd responds with an error to a lease renewal that is in flight, and Patroni then demotes its
    /// primary. That would fail a run by chance.</remarks>
    private async Task StopAsync(int member)
    {
        EtcdProcess process = _processes.Members[_lastStopped = member];
        if (process.Program != Go)
        {
            await Task.Run(process.Stop);
            return;
        }
        ulong successor = (await StatusAsync((member + 1) % Members)).Header.MemberId;
        await Wait.UntilAsync(async () => await FindLeaderAsync() != member
            ? null
            : (await Record.ExceptionAsync(() => _clients[member].Maintenance.MoveLeaderAsync(successor)))?.Message);
        process.Kill();
    }

    /// <remarks>The process gets its peer port as its group id, by which the firewall knows its packets. It has the priority
    /// that the packaged unit gives it.</remarks>
    private void Launch(int member, string program)
    {
        string[] settings = HasPassword ? ["ETCD_AUTH_LEGACY_CLIENTS=true"] : [];
        _processes.Members[member].Wrapper =
            ["env", .. settings, "nice", "-n", "-5", "setpriv", $"--regid={_peerPorts[member]}", "--clear-groups"];
        _processes.Members[member].Launch(program);
    }

    private Task WaitUntilServingAsync(int member) =>
        Wait.UntilAsync(async () => (await Record.ExceptionAsync(() => _clients[member].Kv.GetAsync("any")))?.Message);

    private void Firewall(string rules) => RealTool.Run(_nft, ["-f", "-"], rules + "\n").Succeeded();
}

using Etcd.Client;
using Etcd.Protocol.Rpc;
using Etcd.TestKit;
using Etcd.TestKit.Processes;
using Google.Protobuf;

namespace Interop;

/// <summary>Our member accepts a nested transaction, and an entry that forbids it gets into the log first. Go's 3.5 checks nothing in
/// nested transactions, and must reject it all the same.</summary>
public sealed class OvertakenTxnTests : IDisposable
{
    private readonly TestPki _pki = new();
    private readonly Uri _metrics = new($"http://127.0.0.1:{Ports.Next()}/metrics");
    private readonly ProcessCluster _cluster;
    private readonly TestPair _root;

    public OvertakenTxnTests()
    {
        TestPair member = _pki.Issue("member");
        _root = _pki.Issue("root", [TestPki.ClientAuth]);
        MemberPlan ours = new(EtcdProgram.Ours, [$"--listen-metrics-urls=http://{_metrics.Authority}"]);
        _cluster = new ProcessCluster(
            [ours, new MemberPlan(RealTool.RequireEtcd35("etcd"), [])], "--bcrypt-cost=4",
            "--cert-file", member.Cert, "--key-file", member.Key, "--client-cert-auth", "--trusted-ca-file", _pki.CaFile);
    }

    [Theory]
    [InlineData("secret", "write", false)]
    [InlineData("secret", "write", true)]
    [InlineData(null, "readwrite", false)]
    public async Task ByTheEndOfARight(string? password, string right, bool deletes)
    {
        Manage("user add ann:secret", "role add app", "user grant-role ann app");
        Manage($"role grant-permission app {right} a", $"role grant-permission app {right} b");
        Manage("user add root:secret", "user grant-role root root", "auth enable");

        await OvertakeAsync(() => Task.Run(() => Ctl().Try("role", "revoke-permission", "app", "b")), password, deletes);
    }

    [Fact]
    public async Task ByAuthEnable()
    {
        Manage("user add root:secret", "role add root", "user grant-role root root");

        await OvertakeAsync(() => Task.Run(() => Ctl().Try("auth", "enable")));
    }

    [Fact]
    public async Task ByANoSpaceAlarm()
    {
        using var http = new HttpClient(new SocketsHttpHandler { SslOptions = OptionsFor(_root).Tls! });
        using var alarm = new StringContent("""{"action":"ACTIVATE","alarm":"NOSPACE"}""");

        await OvertakeAsync(() => http.PostAsync(new Uri($"https://{_cluster.Members[0].Endpoint}/v3/maintenance/alarm"), alarm));
    }

    public void Dispose()
    {
        _cluster.Dispose();
        _pki.Dispose();
    }

    private async Task OvertakeAsync(Func<Task> forbid, string? password = null, bool deletes = false)
    {
        RequestOp Write(string key) => deletes
            ? new() { RequestDeleteRange = new() { Key = ByteString.CopyFromUtf8(key) } }
            : new() { RequestPut = new() { Key = ByteString.CopyFromUtf8(key) } };
        var nested = new TxnRequest { Success = { new RequestOp { RequestTxn = new() { Success = { Write("a"), Write("b") } } } } };
        using var ann = new EtcdClient(
            OptionsFor(_pki.Issue("ann", [TestPki.ClientAuth])) with { Credentials = password is null ? null : new("ann", password) });
        await ann.Kv.TxnAsync(nested, CancellationToken.None);
        Manage("put a 1");

        _cluster.Members[1].LastRun.Freeze();
        Task forbidding = forbid();
        await WaitForProposalsAsync(1, forbidding);
        Task writing = Record.ExceptionAsync(async () => await ann.Kv.TxnAsync(nested, CancellationToken.None)).AsTask();
        await WaitForProposalsAsync(2, Task.WhenAny(forbidding, writing));
        _cluster.Members[1].LastRun.Thaw();
        await Task.WhenAll(forbidding, writing);

        Wait.Until(() => Ctl().Try("del", "other").ExitCode == 0); // It follows both entries, also after a timeout or an election.
        Assert.Equal((long)Ctl(0).Json("get", "a")["header"]!["revision"]!, (long)Ctl(1).Json("get", "a")["header"]!["revision"]!);
    }

    private async Task WaitForProposalsAsync(int count, Task timedOut)
    {
        using var http = new HttpClient();
        await Wait.UntilAsync(async () => timedOut.IsCompleted
            || (await http.GetStringAsync(_metrics)).Contains($"\netcd_server_proposals_pending {count}\n", StringComparison.Ordinal));
    }

    private EtcdClientOptions OptionsFor(TestPair client) =>
        new EtcdClientOptions { Endpoints = [$"https://{_cluster.Members[0].Endpoint}"] }.WithTls(_pki.CaFile, client.Cert, client.Key);

    private Etcdctl Ctl(int member = 0) =>
        new($"https://{_cluster.Members[member].Endpoint}", null, "--cacert", _pki.CaFile, "--cert", _root.Cert, "--key", _root.Key);

    private void Manage(params string[] commands) => Array.ForEach(commands, command => Ctl().Run(command.Split(' ')));
}

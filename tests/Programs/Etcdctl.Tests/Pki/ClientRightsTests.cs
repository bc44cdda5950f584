using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using static Etcdctl.Tests.Pki.ManagedCluster;

namespace Etcdctl.Tests.Pki;

/// <summary>What <c>client add</c> grants, and what it leaves alone.</summary>
[SystemTest]
public sealed class ClientRightsTests : IDisposable
{
    private readonly ManagedCluster _cluster = new("a");

    private ToolInput Root => _cluster.Root("a");

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public async Task ClientAdd_Repeated_TakesNothingAway()
    {
        await _cluster.StartAsync();
        await MustAsync(Root, Add("app", "--prefix=/app/"));
        string role = (await MustAsync(Root, "user", "get", "app")).Split(' ')[^1].Trim();
        await MustAsync(Root, "role", "grant-permission", role, "write", "/log/", "--prefix");

        await MustFailAsync(Root, "app may write", Add("app", "--prefix=/app/", "--read-only"));
        await MustFailAsync(Root, "app may write", Add("app", "--prefix=/log/today/", "--read-only"));
        await MustFailAsync(Root, "app may write", "client", "add", "app", "--prefix=/x/", "--read-only", $"--out={_cluster.P("reader")}");
        await MustFailAsync(Root, "new may write", Add("new", "--prefix=/x/", "--read-only", "--role=root"));
        await MustFailAsync(Root, "no role \"missing\"", Add("app", "--prefix=/more/", "--role=root", "--role=missing"));
        Assert.Matches("^app: readwrite prefix \"/app/\", write prefix \"/log/\"\n  key .*\n$", await MustAsync(Root, "client", "list"));

        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        string csr = new CertificateRequest("CN=app", key, HashAlgorithmName.SHA256).CreateSigningRequestPem();
        await File.WriteAllTextAsync(_cluster.P("far.csr"), csr, TestContext.Current.CancellationToken);
        await MustFailAsync(Root, "would lose its certificate", Add("app", $"--csr={_cluster.P("far.csr")}"));
        await MustAsync(_cluster.As("app", "a"), "put", "/app/a", "1");
    }

    [Fact]
    public async Task ClientAdd_Kubernetes_MayCompactAndIsNotRoot()
    {
        await _cluster.StartAsync();
        ToolInput kube = _cluster.As("kube", "a");

        Assert.EndsWith(
            "  --etcd-cafile=/k/ca.pem\n  --etcd-certfile=/k/client.pem\n  --etcd-keyfile=/k/client-key.pem\n"
                + $"  --etcd-servers={_cluster.ClientUrl("a")}\n",
            await MustAsync(Root, Add("kube", "--kubernetes", "--install-dir=/k")), StringComparison.Ordinal);
        await MustAsync(kube, "put", "/registry/pods/a", "1");
        await MustAsync(kube, "put", "compact_rev_key", "2");
        await MustAsync(kube, "compaction", "2");
        await MustFailAsync(kube, "permission denied", "get", "/registry-other");
        await MustFailAsync(kube, "permission denied", "user", "list");

        await MustAsync(Root, Add("wide", "--prefix=compact_rev_key"));
        await MustFailAsync(_cluster.As("wide", "a"), "permission denied", "compaction", "3");
        Assert.EndsWith("--etcd-prefix=/b\n", await MustAsync(Root, Add("b", "--kubernetes", "--prefix=b/")), StringComparison.Ordinal);
        await MustFailAsync(Root, "must write", Add("c", "--kubernetes", "--read-only"));
        await MustFailAsync(Root, "one --etcd-prefix", Add("c", "--kubernetes", "--prefix=/"));

        _cluster["a"].Stop();
        _cluster.Launch("a", isManaged: false);
        await MustFailAsync(kube, "permission denied", "compaction", "3");
    }

    [Fact]
    public async Task ClientAdd_Quota_IsShownChangedAndRemoved()
    {
        await _cluster.StartAsync();
        ToolInput app = _cluster.As("app", "a");
        await MustFailAsync(Root, "--quota is a size", Add("app", "--prefix=/app/", "--quota=0"));
        await MustFailAsync(Root, "the client that writes", Add("app", "--prefix=/app/", "--read-only", "--quota=1MB"));
        await MustFailAsync(Root, "name it with --prefix", Add("app", "--monitor", "--quota=1MB"));
        await MustAsync(Root, Add("app", "--prefix=/app/", "--quota=1MB", "--quota-keys=2"));
        Assert.StartsWith(
            "app: readwrite prefix \"/app/\", quota of 1 MB and 2 keys for \"/app/\"\n", await MustAsync(Root, "client", "list"),
            StringComparison.Ordinal);
        await MustAsync(app, "put", "/app/1", new string('x', 3000));
        await MustAsync(app, "put", "/app/2", "x");
        await MustFailAsync(app, "quota", "put", "/app/3", "x");
        await MustFailAsync(app, "permission denied", "role", "delete", "etcd:quotas");

        ToolResult lowered = await Tool.RunAsync(Root, "client", "add", "app", "--no-key", "--quota=2kB");
        Assert.True(lowered.Code == 0 && lowered.Complaint.Contains("is over its quota", StringComparison.Ordinal), lowered.ToString());
        Assert.Contains(
            """[{"prefix":"/app/","bytes":2000,"keys":2}]""", await MustAsync(Root, "client", "list", "-w=json"),
            StringComparison.Ordinal);
        await MustAsync(Root, "client", "add", "app", "--no-key", "--quota=none", "--quota-keys=none");
        await MustAsync(app, "put", "/app/3", "x");

        await MustAsync(Root, "client", "add", "app", "--no-key", "--quota-keys=9");
        ToolResult removed = await Tool.RunAsync(Root, "client", "remove", "app");
        Assert.True(removed.Code == 0 && removed.Complaint.Contains("still has 3 keys", StringComparison.Ordinal), removed.ToString());
        Assert.DoesNotContain("v1/", await MustAsync(Root, "role", "get", "etcd:quotas"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task ClientRenew_AfterTheMembersHaveChanged_WritesTheirEndpoints()
    {
        const string Gone = "https://127.0.0.1:1";
        using var cluster = new ManagedCluster("a", "b");
        await cluster.StartAsync();
        await MustAsync(cluster.Root("a"), "client", "add", "app", "--prefix=/app/", $"--out={cluster.P("app")}");
        (string a, string b, string written) = (cluster.ClientUrl("a"), cluster.ClientUrl("b"), cluster.Read("app/etcdctl.env"));
        await File.WriteAllTextAsync(cluster.P("app/etcdctl.env"), written.Replace(b, Gone, StringComparison.Ordinal) + "# mine\n");

        await MustAsync(
            new ToolInput(), "client", "renew", $"--endpoints={a},{Gone}", $"--cacert={cluster.P("app/ca.pem")}",
            $"--cert={cluster.P("app/client.pem")}", $"--key={cluster.P("app/client-key.pem")}");

        Assert.Equal(written + "# mine\n", cluster.Read("app/etcdctl.env"));
    }

    [Fact]
    public async Task ClientAdd_InAClusterOfThree_MonitorSeesAllButValues_AndAQuotaNeedsEveryMember()
    {
        const string Denied = "PermissionDenied";
        using var cluster = new ManagedCluster("a", "b", "c");
        await cluster.StartAsync();
        (ToolInput root, ToolInput monitor) = (cluster.Root("a"), cluster.As("mo", "b"));
        await MustAsync(root, "client", "add", "mo", "--monitor", $"--out={cluster.P("mo")}");
        string lease = (await MustAsync(root, "lease", "grant", "600")).Split(' ')[1];
        await MustAsync(root, "put", "/app/key", "classified", $"--lease={lease}");

        ToolResult doctor = await Tool.RunAsync(monitor, "doctor"), security = await Tool.RunAsync(monitor, "doctor", "--security");
        Assert.True(doctor.Code is 0 or 1, doctor.ToString());
        Assert.DoesNotMatch("same data|same leases|could not be read|classified", doctor.ToString());
        Assert.DoesNotMatch("tells that only|classified", security.ToString());
        await MustAsync(monitor, "top", "--interval=10ms");
        Assert.Contains("/app/key", await MustAsync(monitor, "du"), StringComparison.Ordinal);
        using HttpClient http = cluster.Http("mo/client");
        Assert.Contains("etcd_tls_caller_info{", await http.GetStringAsync(cluster.ClientUrl("b") + "/metrics"), StringComparison.Ordinal);
        Assert.DoesNotContain(Denied, cluster.Read("a.audit") + cluster.Read("b.audit"), StringComparison.Ordinal);
        await MustFailAsync(monitor, "permission denied", "get", "/app/key");
        await MustFailAsync(monitor, "permission denied", "endpoint", "hashkv");
        await cluster.UntilAsync("b.audit", Denied);

        string[] add = ["client", "add", "app", "--prefix=/app/", "--quota=1MB", $"--out={cluster.P("app")}"];
        cluster["c"].Stop();
        cluster.Launch("c", isManaged: false);
        cluster["c"].WaitUntilServing();
        await MustFailAsync(root, "not every member would enforce the quota", add);
        Assert.DoesNotContain("app", await MustAsync(root, "user", "list"), StringComparison.Ordinal);
        cluster["c"].Stop();
        var impatient = new Dictionary<string, string>(root.Environment) { ["ETCDCTL_COMMAND_TIMEOUT"] = "5s" };
        await MustFailAsync(root with { Environment = impatient }, "not every member has confirmed that it enforces", add);
        await MustAsync(cluster.As("app", "a"), "get", "/app/key");
    }

    private string[] Add(string name, params string[] flags) => ["client", "add", name, $"--out={_cluster.P(name)}", .. flags];
}

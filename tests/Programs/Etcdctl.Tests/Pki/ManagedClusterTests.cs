using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Etcd.TestKit;
using static Etcdctl.Tests.Pki.ManagedCluster;

namespace Etcdctl.Tests.Pki;

/// <summary><c>client</c> and <c>pki rotate</c> against real members. Starting one is what takes time, so each test is a story.</summary>
[SystemTest]
public sealed class ManagedClusterTests
{
    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Client_IsAddedRenewedAndRemoved()
    {
        using var cluster = new ManagedCluster("a");
        await cluster.StartAsync();
        ToolInput root = cluster.Root("a"), app = cluster.As("app", "a");
        await AddGivesOnlyWhatWasAskedAsync(cluster, root, app);
        await AddIsRepeatableAsync(cluster, root);
        await CsrGetsNoOtherNameAsync(cluster, root);

        string before = cluster.Read("app/client.pem");
        await MustAsync(app, "client", "renew");
        Assert.NotEqual(before, cluster.Read("app/client.pem"));
        await MustAsync(app, "put", "/app/a", "renewed");

        await RemovalEndsEveryCertificateAsync(cluster, root, app);
        await cluster.UntilAsync("a.audit", "\"verb\":\"certificate.renew\",\"user\":\"app\"");
        await cluster.UntilAsync("a.audit", "\"verb\":\"certificate.issue\",\"user\":\"root\"");
        using HttpClient http = cluster.Http("a/client/client");
        string metrics = await http.GetStringAsync(new Uri($"{cluster.ClientUrl("a")}/metrics"), Cancelled);
        Assert.All(
            ["renewal_failing", "ca_expiring", "overdue_clients", "rotation_step"],
            name => Assert.Contains($"\netcd_pki_{name} 0\n", metrics, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Cas_AreRotated_AndARemovedMemberIsLockedOut()
    {
        using var cluster = new ManagedCluster("a", "b", "c");
        await cluster.StartAsync();
        await MustAsync(cluster.Root("a"), "client", "add", "app", "--prefix=/app/", $"--out={cluster.P("app")}");
        await MustAsync(cluster.Root("a"), "client", "add", "admin", "--role=root", $"--out={cluster.P("admin")}");
        cluster.Copy("app", "stale");
        string oldKey = cluster.Read("a/ca/ca-key.pem");
        await RotationNeedsEveryMemberAsync(cluster);

        RunningTool first = Tool.Start(cluster.Root("a"), "pki", "rotate"), second = Tool.Start(cluster.As("admin", "b"), "pki", "rotate");
        await first.OutputAsync("waiting for member c");
        cluster.Launch("c");
        await first.OutputAsync("waiting for client app");
        await second.OutputAsync("renewed ");
        await MustAsync(cluster.As("app", "b"), "client", "renew");
        Assert.All(
            await Task.WhenAll(first.Result, second.Result),
            static result => Assert.EndsWith("the rotation is complete\n", result.Output, StringComparison.Ordinal));

        cluster["c"].WaitUntilServing();
        foreach (string member in (string[])["a", "b", "c"])
        {
            Assert.Equal(cluster.Read("a/ca/ca-key.pem"), cluster.Read($"{member}/ca/ca-key.pem"));
            await MustAsync(cluster.Root(member), "put", "/app/a", member);
            await MustAsync(cluster.As("app", member), "get", "/app/a");
        }
        Assert.NotEqual(oldKey, cluster.Read("a/ca/ca-key.pem"));
        await MustFailAsync(cluster.As("stale", "a"), "unknown", "get", "/app/a");
        await MustAsync(WithFirstCa(cluster), "get", "/app/a");
        await RemovedMemberIsLockedOutAsync(cluster);
        await MustFailAsync(cluster.Root("b"), "waiting for client app", "pki", "rotate", "--wait=false");
        Assert.Contains(
            "without client app", await MustAsync(cluster.Root("a"), "pki", "rotate", "--skip-clients"), StringComparison.Ordinal);
        await MustAsync(cluster.Root("a"), "client", "add", "app", $"--out={cluster.P("app")}");
        await MustAsync(WithFirstCa(cluster), "get", "/app/a");
        await MustAsync(cluster.Root("b"), "pki", "retire");
        await MustFailAsync(WithFirstCa(cluster), "unknown authority", "get", "/app/a");
        await StolenKeysEndEveryClientAsync(cluster);
    }

    /// <summary>Like Go's client, which reads its certificate for each handshake and its CAs once.</summary>
    private static ToolInput WithFirstCa(ManagedCluster cluster) => new()
    {
        Environment = new Dictionary<string, string>(cluster.As("app", "a").Environment) { ["ETCDCTL_CACERT"] = cluster.P("stale/ca.pem") },
    };

    private static async Task StolenKeysEndEveryClientAsync(ManagedCluster cluster)
    {
        ToolInput root = cluster.Root("a"), app = cluster.As("app", "b");
        await MustAsync(root, "client", "add", "admin", $"--out={cluster.P("admin")}");
        await MustFailAsync(cluster.As("admin", "a"), "on a member's machine", "pki", "rotate", "--stolen");
        Assert.Matches("\nclient app: [0-9a-f]{32}\n", await MustAsync(root, "pki", "list"));
        // As after a run that was interrupted.
        await MustAsync(root, "role", "grant-permission", "etcd:certificates", "read", "v1/stolen=3");
        await MustFailAsync(cluster.As("app", "a"), "stolen keys", "client", "renew");

        Assert.Contains("every client is cut off", await MustAsync(root, "pki", "rotate", "--stolen"), StringComparison.Ordinal);

        await MustFailAsync(app, "unknown authority", "client", "renew");
        Assert.Contains("\nclient app: no key;", await MustAsync(root, "pki", "list"), StringComparison.Ordinal);
        string stolenKey = cluster.Read("app/client-key.pem");
        await MustAsync(root, "client", "add", "app", $"--out={cluster.P("app")}");
        await MustAsync(app, "get", "/app/a");
        Assert.NotEqual(stolenKey, cluster.Read("app/client-key.pem"));
    }

    private static async Task AddGivesOnlyWhatWasAskedAsync(ManagedCluster cluster, ToolInput root, ToolInput app)
    {
        await MustAsync(root, "client", "add", "app", "--prefix=/app/", $"--out={cluster.P("app")}");
        await MustAsync(root, "client", "add", "app", "--prefix=/shared/", "--read-only", $"--out={cluster.P("app")}");
        Assert.Contains($"export ETCDCTL_ENDPOINTS={cluster.ClientUrl("a")}\n", cluster.Read("app/etcdctl.env"), StringComparison.Ordinal);
        Assert.StartsWith("-----BEGIN PRIVATE KEY-----", cluster.Read("app/client-key.pem"), StringComparison.Ordinal);
        Assert.Matches("^app: readwrite prefix \"/app/\", read prefix \"/shared/\"\n  key .*\n$", await MustAsync(root, "client", "list"));
        await MustAsync(app, "get", "/shared/a");
        await MustFailAsync(app, "permission denied", "put", "/shared/a", "1");
        await MustFailAsync(app, "permission denied", "client", "add", "other", "--prefix=/", $"--out={cluster.P("other")}");
        await MustFailAsync(app, "permission denied", "pki", "rotate");
        await MustFailAsync(root, "has the certificate of \"app\"", "client", "add", "other", "--prefix=/", $"--out={cluster.P("app")}");
        await MustFailAsync(root, "there is no client", "client", "remove", "root");
    }

    private static async Task AddIsRepeatableAsync(ManagedCluster cluster, ToolInput root)
    {
        await MustFailAsync(root, "no role \"missing\"", "client", "add", "half", "--role=missing", $"--out={cluster.P("half")}");
        Assert.Equal("app\nroot\n", await MustAsync(root, "user", "list"));
        // What a run leaves that is killed before it grants the role.
        await MustAsync(root, "role", "add", "client:half:0123456789abcdef");
        await MustAsync(root, "user", "add", "half", "--no-password");
        await MustAsync(root, "client", "add", "half", "--prefix=/half/", $"--out={cluster.P("half")}");
        await MustAsync(cluster.As("half", "a"), "put", "/half/a", "1");
        Assert.DoesNotContain("0123456789abcdef", await MustAsync(root, "role", "list"), StringComparison.Ordinal);
    }

    private static async Task CsrGetsNoOtherNameAsync(ManagedCluster cluster, ToolInput root)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        string csr = new CertificateRequest("CN=root", key, HashAlgorithmName.SHA256).CreateSigningRequestPem();
        await File.WriteAllTextAsync(cluster.P("far.csr"), csr, Cancelled);
        await MustAsync(root, "client", "add", "far", "--prefix=/far/", $"--csr={cluster.P("far.csr")}", $"--out={cluster.P("far")}");
        Assert.False(File.Exists(cluster.P("far/client-key.pem")));
        await File.WriteAllTextAsync(cluster.P("far/client-key.pem"), key.ExportECPrivateKeyPem(), Cancelled);
        await MustAsync(cluster.As("far", "a"), "put", "/far/a", "1");
        await MustFailAsync(cluster.As("far", "a"), "permission denied", "user", "list");
    }

    private static async Task RemovalEndsEveryCertificateAsync(ManagedCluster cluster, ToolInput root, ToolInput app)
    {
        cluster.Copy("app", "old");
        using HttpClient open = cluster.Http("old/client");
        var version = new Uri($"{cluster.ClientUrl("a")}/version");
        await open.GetStringAsync(version, Cancelled);

        await MustAsync(root, "client", "remove", "app");
        await MustAsync(root, "client", "add", "app", "--prefix=/app/", $"--out={cluster.P("app")}");

        await Wait.ForTextAsync(() => cluster["a"].Log, "the client was removed");
        await Assert.ThrowsAsync<HttpRequestException>(() => open.GetStringAsync(version, Cancelled));
        await MustFailAsync(cluster.As("old", "a"), "revoked certificate", "client", "renew");
        await MustAsync(app, "get", "/app/a");
        Assert.NotEqual(cluster.Read("old/client-key.pem"), cluster.Read("app/client-key.pem"));
    }

    /// <summary>Leaves c off.</summary>
    private static async Task RotationNeedsEveryMemberAsync(ManagedCluster cluster)
    {
        cluster["c"].Stop();
        cluster.Launch("c", isManaged: false);
        cluster["c"].WaitUntilServing();
        await MustFailAsync(cluster.Root("a"), "member c runs Go's etcd, or runs without --ca-dir", "pki", "rotate");
        await MustFailAsync(cluster.Root("c"), "it runs without --ca-dir", "pki", "rotate");
        cluster["c"].Stop();
        await MustFailAsync(cluster.Root("a"), "--skip-members c", "pki", "rotate", "--wait=false");
        Assert.False(File.Exists(cluster.P("a/ca/rotation.pem")));
    }

    private static async Task RemovedMemberIsLockedOutAsync(ManagedCluster cluster)
    {
        cluster["c"].Stop();
        using HttpClient peer = cluster.Http("c/ssl/peer"), server = cluster.Http("c/ssl/server"), root = cluster.Http("c/client/client");
        using HttpClient client = cluster.Http("app/client");
        Uri members = new($"{cluster.PeerUrl("a")}/members"), version = new($"{cluster.ClientUrl("a")}/version");
        await Assert.ThrowsAsync<HttpRequestException>(
            () => client.PostAsync(new Uri($"{cluster.PeerUrl("a")}/authority"), null, Cancelled));
        JsonNode c = JsonNode.Parse(await peer.GetStringAsync(members, Cancelled))!.AsArray()
            .Single(static one => (string?)one!["name"] == "c")!;
        await root.GetStringAsync(version, Cancelled);

        // A member is removed only when the others have been connected for a while.
        string[] remove = ["member", "remove", $"{(ulong)c["id"]!:x}"];
        ToolResult removal = await Wait.ForAsync(
            () => Tool.RunAsync(cluster.Root("a"), remove), static result => !result.Error.Contains("unhealthy", StringComparison.Ordinal));
        Assert.True(removal.Code == 0, removal.Error);

        Assert.Equal(HttpStatusCode.Gone, (await peer.GetAsync(members, Cancelled)).StatusCode);
        await Wait.ForTextAsync(() => cluster["a"].Log, "the member was removed");
        foreach (HttpClient removed in (HttpClient[])[peer, server, root])
            await Assert.ThrowsAsync<HttpRequestException>(() => removed.GetStringAsync(version, Cancelled));
    }
}

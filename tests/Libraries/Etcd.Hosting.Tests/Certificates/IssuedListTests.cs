using System.Net;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Keys;
using Etcd.Client;
using Etcd.Enrollment.Authority;
using Etcd.Enrollment.Joining;
using Etcd.Enrollment.Rotating;
using Etcd.Hosting.Tests.Joining;
using Etcd.Pki.Cluster;
using Etcd.Pki.Managed;
using Etcd.Protocol.Auth;
using Etcd.Protocol.Certificates;
using Etcd.TestKit;
using Google.Protobuf;

namespace Etcd.Hosting.Tests.Certificates;

/// <summary>Running members, and certificates that were signed with their CAs' keys but not by them.</summary>
public sealed class IssuedListTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Members_AcceptOnlyListedKeys_AndOnlyAgreedCas()
    {
        await using ManagedCluster cluster = await ManagedCluster.StartNewAsync();
        await cluster.AddAsync("b");
        using EtcdClient root = cluster.RootOf("a");
        await UntilOnlyKeysAreListedAsync(root, 4);
        ulong b = (await cluster.MembersAsync())[1].ID;
        ClusterAuthority cas = AuthorityFolder.Read(cluster.PathOf("a", "ca"), ManagedFiles.Real);
        (int clientPort, int peerPort) = cluster.PortsOf("a");
        Uri version = new($"https://127.0.0.1:{clientPort}/version"), members = new($"https://127.0.0.1:{peerPort}/members");

        foreach (Holder holder in (Holder[])[Holder.Operator(b), Holder.Operator(1), Holder.Operator(0)])
        {
            using HttpClient unlisted = Http(Sign(cas, EtcdRole.Client, holder));
            await Assert.ThrowsAsync<HttpRequestException>(() => unlisted.GetAsync(version, Cancellation));
        }
        using HttpClient stranger = Http(Sign(cas, EtcdRole.Peer, Holder.Member("b", b)));
        Assert.Equal(HttpStatusCode.Unauthorized, (await stranger.GetAsync(members, Cancellation)).StatusCode);

        using HttpClient peer =
            Http(X509Certificate2.CreateFromPemFile(cluster.PathOf("b", "ssl/peer.pem"), cluster.PathOf("b", "ssl/peer-key.pem")));
        ClusterAuthority own = cas.Step(TimeProvider.System);
        var offer = new AuthorityOffer { MemberId = b, Position = Positions.Of(own), Authority = own.ToText() };
        using var body = new ByteArrayContent(offer.ToByteArray());
        using HttpResponseMessage response = await peer.PostAsync(new Uri(members, "/authority"), body, Cancellation);
        AuthorityReport report = AuthorityReport.Parser.ParseFrom(await response.Content.ReadAsByteArrayAsync(Cancellation));
        Assert.Contains("its log does not have", report.Problem, StringComparison.Ordinal);
        Assert.Equal(cas, AuthorityFolder.Read(cluster.PathOf("a", "ca"), ManagedFiles.Real));

        // A member with a new peer key is reached at its URL, and lists that key itself.
        string before = (await ListAsync(root)).KeysOf(Holder.Member("b", b)).First();
        await cluster.StopAsync("b");
        File.Delete(cluster.PathOf("b", "ssl/peer-key.pem"));
        await cluster.StartAsync("b");
        await Wait.UntilAsync(async () => !(await ListAsync(root)).KeysOf(Holder.Member("b", b)).Contains(before));

        await cluster.StopAsync("b");
        await root.Cluster.RemoveAsync(b, Cancellation);
        await UntilOnlyKeysAreListedAsync(root, 2);
    }

    [Fact, SystemTest]
    public async Task Join_DuringARotationForStolenKeys_GetsNoKeys_AndARejoinNeedsTheListedKey()
    {
        await using ManagedCluster cluster = await ManagedCluster.StartNewAsync();
        await cluster.AddAsync("b");
        using EtcdClient root = cluster.RootOf("a");
        await UntilOnlyKeysAreListedAsync(root, 4);
        await cluster.WipeAsync("b");
        File.Delete(cluster.PathOf("b", "ssl/peer-key.pem"));
        Exception? rejoin = await Record.ExceptionAsync(() => cluster.StartAsync("b"));
        Assert.Contains("has not certified the caller's key", rejoin?.Message, StringComparison.Ordinal);

        string token = await cluster.InviteAsync("c");
        KeyRange stolen = KeyRange.One(new ListEntry(IssuedList.Stolen, "1").Text);
        await root.Auth.RoleGrantPermissionAsync(IssuedList.RoleName, Permission.Types.Type.Read, stolen, Cancellation);
        JoinException join = await Assert.ThrowsAsync<JoinException>(() => cluster.JoinAsync("c", token));
        Assert.Contains("stolen keys", join.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Client_OfAReleaseWithoutTheList_IsListedAtItsRenewal_AndPassesARotationWithItsFirstCa()
    {
        await using var cluster = new ManagedCluster();
        await cluster.InitAsync("a");
        ClusterAuthority early = Rotations.Early(TimeProvider.System);
        AuthorityFolder.Write(cluster.PathOf("a", "ca"), early, ManagedFiles.Real);
        File.Delete(cluster.PathOf("a", "ssl/peer-ca.pem"));
        await cluster.StartAsync("a");
        var role = ClientRole.NewFor("app");
        using (EtcdClient root = cluster.RootOf("a"))
        {
            await root.Auth.RoleAddAsync(role.Name, Cancellation);
            await root.Auth.UserAddAsync("app", password: null, Cancellation);
            await root.Auth.UserGrantRoleAsync("app", role.Name, Cancellation);
        }
        var app = Holder.Client("app", role.Generation);
        (string ca, string pem, string key) = (cluster.PathOf("ca.pem"), cluster.PathOf("app.pem"), cluster.PathOf("app-key.pem"));
        using X509Certificate2 first = Sign(early, EtcdRole.Client, app);
        File.WriteAllText(ca, early.ClientBundle);
        File.WriteAllText(pem, first.ExportCertificatePem());
        File.WriteAllText(key, first.GetECDsaPrivateKey()!.ExportECPrivateKeyPem());

        await RotateUntilAsync(static response => response.WaitingFor.Any(static one => one.Name == "app"));
        // A certificate that the client did not receive or could not store does not count.
        using (EtcdClient unlucky = Connect())
            await unlucky.Maintenance.RenewCertificateAsync(Cancellation);
        using (EtcdClient root = cluster.RootOf("a"))
        {
            RotateResponse round = await root.Maintenance.RotateCasAsync(new RotateRequest { Generation = 2 }, Cancellation);
            Assert.Contains(round.WaitingFor, static one => one.Reason.StartsWith("it has no certificate", StringComparison.Ordinal));
        }
        await RenewAsync();
        await RotateUntilAsync(static response => response.Step == Rotation.Done);
        await RenewAsync();

        using EtcdClient again = cluster.RootOf("a");
        Assert.Equal([IssuedList.NameOf(first.PublicKey)], (await ListAsync(again)).KeysOf(app));
        // The members keep the first CA's key and bundle, which must not let its clients in.
        using HttpClient old = Http(first);
        var version = new Uri($"https://127.0.0.1:{cluster.PortsOf("a").Client}/version");
        await Assert.ThrowsAsync<HttpRequestException>(() => old.GetAsync(version, Cancellation));

        EtcdClient Connect() =>
            new(new EtcdClientOptions { Endpoints = [$"https://127.0.0.1:{cluster.PortsOf("a").Client}"] }.UseTls(ca, pem, key));

        async Task RenewAsync()
        {
            using (EtcdClient client = Connect())
                File.WriteAllText(pem, (await client.Maintenance.RenewCertificateAsync(Cancellation)).Certificate);
            using EtcdClient renewed = Connect();
            await renewed.Cluster.ListAsync(isSerializable: true, Cancellation);
        }

        Task RotateUntilAsync(Func<RotateResponse, bool> holds) => Wait.UntilAsync(async () =>
        {
            using EtcdClient fresh = cluster.RootOf("a");
            return holds(await fresh.Maintenance.RotateCasAsync(new RotateRequest { Generation = 2 }, Cancellation));
        });
    }

    [Fact]
    public async Task Requests_WithACertificate_DoNotFailWhileTheListChanges()
    {
        await using ManagedCluster cluster = await ManagedCluster.StartNewAsync();
        string pair = cluster.PathOf("a", "client/client"), url = $"https://127.0.0.1:{cluster.PortsOf("a").Client}/etcdserverpb.KV/Put";
        using HttpClient http = Http(X509Certificate2.CreateFromPemFile($"{pair}.pem", $"{pair}-key.pem"));
        using EtcdClient root = cluster.RootOf("a");
        Task changes = Task.Run(
            async () =>
            {
                for (int i = 0; i < 300; i++)
                    await root.Auth.RoleAddAsync($"r{i}", Cancellation);
            },
            Cancellation);
        // Not this project's client, which would repeat a request that fails.
        await Task.WhenAll(Enumerable.Range(0, 8).Select(async _ =>
        {
            while (!changes.IsCompleted)
            {
                using var body = new ByteArrayContent([0, 0, 0, 0, 3, 10, 1, (byte)'k']);
                body.Headers.Add("content-type", "application/grpc");
                using var put = new HttpRequestMessage(HttpMethod.Post, url) { Version = HttpVersion.Version20, Content = body };
                using HttpResponseMessage response = await http.SendAsync(put, Cancellation);
                Assert.True(response.TrailingHeaders.TryGetValues("grpc-status", out IEnumerable<string>? status), $"{response.Headers}");
                Assert.Equal(["0"], status);
            }
        }));
        await changes;
    }

    /// <summary>The record of who has invited a member stays beside them.</summary>
    private static Task UntilOnlyKeysAreListedAsync(EtcdClient root, int count) => ManagedCluster.UntilSuccessAsync(async () =>
    {
        IssuedList list = await ListAsync(root);
        ListEntry[] entries =
            [.. list.Entries.Except(InvitationOrigin.In(list).Where(static one => one.IsAdmitted).Select(static one => one.Line))];
        Assert.Equal(count, entries.Length);
        Assert.All(entries, static entry => Assert.NotNull(IssuedList.HolderOf(entry.Owner)));
    });

    private static async Task<IssuedList> ListAsync(EtcdClient root) => IssuedList.From(
        (await root.Auth.RoleGetAsync(IssuedList.RoleName, Cancellation)).Perm.Select(static one => one.Key.ToStringUtf8()));

    private static X509Certificate2 Sign(ClusterAuthority cas, EtcdRole role, Holder holder)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var issuer = new CertificateIssuer(cas, TimeSpan.FromDays(1), TimeProvider.System);
        return X509Certificate2.CreateFromPem(issuer.Sign(new PublicKey(key), role, holder, ["127.0.0.1"]), key.ExportPkcs8PrivateKeyPem());
    }

    private static HttpClient Http(X509Certificate2 shown) => new(new SocketsHttpHandler
    {
        UseProxy = false,
        SslOptions = new SslClientAuthenticationOptions
        {
            ClientCertificates = [TlsKeys.Shared.Prepare(new X509Certificate2(shown))],
            RemoteCertificateValidationCallback = static (_, certificate, _, _) => certificate is not null,
        },
    });
}

using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Etcd.Client;
using Etcd.Hosting.Tests.Joining;
using Etcd.Protocol.Certificates;
using Etcd.Protocol.Joining;
using Etcd.TestKit;

namespace Etcd.Hosting.Tests.Certificates;

/// <summary>Connections that outlive the certificate of their handshake.</summary>
public sealed class OpenConnectionTests
{
    [Fact]
    public async Task RevokedCertificate_GetsNoNewCredentials()
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        await using var cluster = new ManagedCluster();
        await cluster.InitAsync("a");
        using var ca = X509Certificate2.CreateFromPemFile(cluster.PathOf("a", "ca/ca.pem"), cluster.PathOf("a", "ca/ca-key.pem"));
        var list = new CertificateRevocationListBuilder();
        Publish();
        await File.AppendAllTextAsync(cluster.PathOf("a", "etcd.yaml"), $"client-crl-file: {cluster.PathOf("crl")}\n", token);
        await cluster.StartAsync("a");
        using EtcdClient root = cluster.RootOf("a");
        await root.Maintenance.RenewCertificateAsync(token);

        using X509Certificate2 shown = X509CertificateLoader.LoadCertificateFromFile(cluster.PathOf("a", "client/client.pem"));
        list.AddEntry(shown);
        Publish();

        await Wait.UntilAsync(() => IsRejectedAsync(() => root.Maintenance.RenewCertificateAsync(token)));
        Assert.True(await IsRejectedAsync(() => root.Maintenance.IssueCertificateAsync("app", "", token)));
        Assert.True(await IsRejectedAsync(() => root.Maintenance.RotateCasAsync(new RotateRequest(), token)));
        Assert.True(await IsRejectedAsync(() => root.Cluster.InviteAsync(new InviteRequest { Name = "b" }, token)));
        await root.Kv.PutAsync("k", "v", token);

        void Publish()
        {
            File.WriteAllBytes(cluster.PathOf("next"), list.Build(ca, 1, DateTimeOffset.UtcNow.AddDays(1), HashAlgorithmName.SHA256));
            File.Move(cluster.PathOf("next"), cluster.PathOf("crl"), overwrite: true);
        }
    }

    private static async Task<bool> IsRejectedAsync(Func<Task> call) =>
        (await Record.ExceptionAsync(call))?.Message.Contains("is no longer valid", StringComparison.Ordinal) == true;
}

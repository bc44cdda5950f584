using Etcd.Client;
using Etcd.Hosting.Tests.Joining;

namespace Etcd.Hosting.Tests.Certificates;

/// <summary>The server's own checks of requests that etcdctl would not send.</summary>
public sealed class RejectedRequestTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Requests_OfAnotherClientThanEtcdctl_AreCheckedByTheServer()
    {
        await using ManagedCluster cluster = await ManagedCluster.StartNewAsync();
        using EtcdClient root = cluster.RootOf("a");
        await root.Auth.UserAddAsync("plain", "password", Cancellation);

        await RejectedAsync(IssueAsync("nobody"), "there is no client");
        await RejectedAsync(IssueAsync("plain"), "there is no client");
        await RejectedAsync(IssueAsync("a:b"), "name");
        await RejectedAsync(root.Maintenance.RotateCasAsync(new() { SkipMembers = { "x" } }, Cancellation), "there is no member");
        await RejectedAsync(cluster.InviteAsync("b", ttlMs: 25 * 3_600_000), "at most 24 hours");
        await root.Auth.DisableAsync(Cancellation);
        await RejectedAsync(IssueAsync("plain"), "the certificate would have every right");

        Task IssueAsync(string name) => root.Maintenance.IssueCertificateAsync(name, csr: "", Cancellation);
    }

    private static async Task RejectedAsync(Task call, string reason) =>
        Assert.Contains(reason, (await Assert.ThrowsAsync<EtcdClientException>(() => call)).Message, StringComparison.Ordinal);
}

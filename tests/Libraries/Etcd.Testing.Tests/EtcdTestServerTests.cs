using Etcd.Client;
using Etcd.Foundation.Platform;
using Etcd.Protocol.Rpc;
using Etcd.TestKit;
using Microsoft.Extensions.Time.Testing;

namespace Etcd.Testing.Tests;

public sealed class EtcdTestServerTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Start_WithoutOptions_ServesAndKeepsDataOverARestart()
    {
        await using EtcdTestServer etcd = await EtcdTestServer.StartAsync(Cancellation);
        using var client = new EtcdClient(etcd.Endpoint);
        await client.Kv.PutAsync("a", "b", Cancellation);

        await etcd.RestartAsync(Cancellation);

        Assert.Equal("b", await client.Kv.GetStringAsync("a", Cancellation));
    }

    [Fact]
    public async Task Start_SideBySide_EachHasItsOwnData()
    {
        EtcdTestServer[] servers = await Task.WhenAll(Enumerable.Range(0, 4).Select(static _ => EtcdTestServer.StartAsync(Cancellation)));
        foreach (EtcdTestServer server in servers)
        {
            using EtcdClient client = server.CreateClient();
            PutResponse written = await client.Kv.PutAsync("a", server.Endpoint, Cancellation);
            Assert.Equal(2, written.Header.Revision);
        }
        foreach (EtcdTestServer server in servers)
            await server.DisposeAsync();
    }

    [Fact]
    public async Task Start_CancelledAsItBecomesReady_Throws()
    {
        using var cancel = new CancellationTokenSource();
        var options = new EtcdTestServerOptions { Log = CancelWhenServing };

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => EtcdTestServer.StartAsync(options, cancel.Token));

        void CancelWhenServing(string line)
        {
            if (line.Contains("ready to serve client requests", StringComparison.Ordinal))
                cancel.Cancel();
        }
    }

    [Fact]
    public async Task Dispose_EndsAStartThatWaitsForAQuorum_AndAllowsNoOther()
    {
        EtcdTestServer etcd = await EtcdTestServer.StartAsync(new EtcdTestServerOptions { Members = 2 }, Cancellation);
        await Task.WhenAll(etcd.StopMemberAsync(0), etcd.StopMemberAsync(1));
        Task alone = etcd.StartMemberAsync(0, Cancellation);

        await etcd.DisposeAsync().AsTask().WaitAsync(Wait.Limit, Cancellation);

        await Assert.ThrowsAsync<ObjectDisposedException>(() => alone);
        await Assert.ThrowsAsync<ObjectDisposedException>(() => etcd.RestartAsync(Cancellation));
    }

    [Fact]
    public async Task StopMember_OneOfThree_TheOthersGoOnAndItComesBack()
    {
        await using EtcdTestServer etcd = await EtcdTestServer.StartAsync(new EtcdTestServerOptions { Members = 3 }, Cancellation);
        using EtcdClient client = etcd.CreateClient();

        await etcd.StopMemberAsync(0);
        await client.Kv.PutAsync("a", "without the first", Cancellation);
        await etcd.StartMemberAsync(0, Cancellation);

        using var first = new EtcdClient(etcd.Endpoint);
        Assert.Equal("without the first", await first.Kv.GetStringAsync("a", Cancellation));
    }

    [Fact]
    public async Task Start_WithTls_AcceptsOnlyClientsWithTheCertificate()
    {
        await using EtcdTestServer etcd = await EtcdTestServer.StartAsync(new EtcdTestServerOptions { Tls = true, RequiresClientCertificate = true }, Cancellation);
        using EtcdClient client = etcd.CreateClient();
        EtcdClientOptions withoutCertificate =
            new EtcdClientOptions { Endpoints = [etcd.Endpoint] }.UseTls(etcd.CertificateFiles!.Authority);

        await client.Kv.PutAsync("a", "b", Cancellation);

        EtcdClientException refused = await ShortDeadline.GrowUntilAsync(
            async deadline =>
            {
                using var stranger = new EtcdClient(withoutCertificate with { RequestTimeout = deadline });
                return await Assert.ThrowsAsync<EtcdClientException>(() => stranger.Kv.PutAsync("a", "c", Cancellation));
            },
            static failure => failure.Fault is not null);
        Assert.True(refused is { Step: "TLS", MayHaveBeenCarriedOut: false }, refused.ToString());
        Assert.Contains("certificate", refused.Cause, StringComparison.Ordinal);
        // Only an alert shows that waiting does not help.
        Assert.True(refused.IsLasting || !Os.IsLinux);
    }

    [Fact]
    public async Task Client_CertificateFilesReplaced_UsesThemForTheNextConnection()
    {
        var withTls = new EtcdTestServerOptions { Tls = true, RequiresClientCertificate = true };
        await using EtcdTestServer etcd = await EtcdTestServer.StartAsync(withTls, Cancellation), other = await EtcdTestServer.StartAsync(withTls, Cancellation);
        TestCertificates files = etcd.CertificateFiles!, others = other.CertificateFiles!;
        using EtcdClient client = etcd.CreateClient();
        await client.Maintenance.StatusAsync(client.Endpoints[0], Cancellation); // Connects, and does not tie the client to this cluster.

        // The client goes to a server that trusts only another authority, and that only another authority has signed.
        foreach ((string from, string to) in new[] { (others.Authority, files.Authority), (others.Client, files.Client), (others.ClientKey, files.ClientKey) })
            File.Copy(from, to, overwrite: true);
        await etcd.StopMemberAsync(0);
        await using var relay = new Relay(new Uri(etcd.Endpoint).Port, new Uri(other.Endpoint).Port);

        await client.Kv.PutAsync("a", "c", Cancellation);

        using EtcdClient direct = other.CreateClient();
        Assert.Equal("c", await direct.Kv.GetStringAsync("a", Cancellation));
    }

    [Fact]
    public async Task Dispose_DeletesTheData()
    {
        EtcdTestServer etcd = await EtcdTestServer.StartAsync(new EtcdTestServerOptions { Tls = true }, Cancellation);
        string folder = Path.GetDirectoryName(etcd.CertificateFiles!.Authority)!;
        long bytes = new DirectoryInfo(folder).EnumerateFiles("*", SearchOption.AllDirectories).Sum(static file => file.Length);
        Assert.InRange(bytes, 1, 32 << 20); // 16 MB of it are the empty space of the database, which takes no room on the disk.

        await etcd.DisposeAsync();

        Assert.False(Directory.Exists(folder));
    }

    [Fact]
    public async Task Clock_Advanced_EndsLeases()
    {
        var clock = new FakeTimeProvider();
        await using EtcdTestServer etcd = await EtcdTestServer.StartAsync(new EtcdTestServerOptions { Clock = clock }, Cancellation);
        using var client = new EtcdClient(etcd.ConnectionString);
        long lease = (await client.Lease.GrantAsync(TimeSpan.FromHours(1), Cancellation)).ID;

        clock.SetUtcNow(clock.Start.AddSeconds(3000));
        Assert.InRange((await client.Lease.TimeToLiveAsync(lease, withKeys: false, Cancellation)).TTL, 599, 601);
        clock.SetUtcNow(clock.Start.AddSeconds(3700));

        await Wait.UntilAsync(async () => (await client.Lease.ListAsync(Cancellation)).Leases.Count == 0);
    }

    [Fact]
    public async Task ReadAll_ServerWithRangeStream_ReturnsEachKeyOnce()
    {
        await using EtcdTestServer etcd = await EtcdTestServer.StartAsync(Cancellation);
        using EtcdClient client = etcd.CreateClient();
        string[] keys = [.. Enumerable.Range(0, 3500).Select(static i => $"{i:d4}")];
        foreach (string[] some in keys.Chunk(100))
            await client.Kv.Txn().Then([.. some.Select(static key => Operation.Put(key, ""))]).CommitAsync(Cancellation);

        Assert.Equal(keys, await client.Kv.ReadAllAsync(KeyRange.All, Cancellation).Select(static pair => pair.Key.ToStringUtf8()).ToArrayAsync(Cancellation));
    }
}

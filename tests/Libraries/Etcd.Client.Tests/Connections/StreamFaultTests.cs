using Etcd.Client.Tests.Fakes;
using Etcd.Grpc.Client;

namespace Etcd.Client.Tests.Connections;

/// <summary>Streams to a server that accepts the connection and speaks another protocol.</summary>
public sealed class StreamFaultTests : IDisposable
{
    private static readonly TimeSpan s_soon = TimeSpan.FromSeconds(20);

    private readonly TlsServer _server = new();
    private readonly EtcdClient _client;

    public StreamFaultTests() => _client = new EtcdClient(_server.Endpoint);

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    [Fact]
    public Task Watch_ServerSpeaksTls_FailsAtOnce() =>
        FailsAtOnceAsync(_client.Watch.Open(KeyRange.One("a"), WatchOptions.Default).NextAsync(Cancelled));

    [Fact]
    public Task SharedWatch_ServerSpeaksTls_FailsAtOnce() => FailsAtOnceAsync(ReadAllAsync(_client.WatchKeyAsync("a", Cancelled)));

    [Fact]
    public Task KeepAlive_ServerSpeaksTls_FailsAtOnce() => FailsAtOnceAsync(ReadAllAsync(_client.Lease.KeepAliveAsync(1, Cancelled)));

    [Fact]
    public Task KeepAliveOnce_ServerSpeaksTls_FailsAtOnce() => FailsAtOnceAsync(_client.Lease.KeepAliveOnceAsync(1, Cancelled));

    [Fact]
    public Task Snapshot_ServerSpeaksTls_FailsAtOnce() => FailsAtOnceAsync(ReadAllAsync(_client.Maintenance.SnapshotAsync(Cancelled)));

    public void Dispose()
    {
        _client.Dispose();
        _server.Dispose();
    }

    private async Task FailsAtOnceAsync(Task call)
    {
        EtcdClientException problem = await Assert.ThrowsAsync<EtcdClientException>(() => call.WaitAsync(s_soon, Cancelled));

        Assert.Equal(
            (ConnectionFault.ServerSpeaksTls, $"connection error (code = Unavailable): {_server.Endpoint}: TLS: the server speaks TLS"),
            (problem.Fault, problem.Message));
    }

    private static async Task ReadAllAsync<T>(IAsyncEnumerable<T> stream)
    {
        await foreach (T _ in stream)
        {
        }
    }
}

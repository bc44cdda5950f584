using System.Net;
using System.Net.Sockets;
using Etcd.Client.Tests.Fakes;
using Etcd.Grpc;
using Etcd.Protocol.Errors;

namespace Etcd.Client.Tests.Connections;

/// <summary>What an error tells a program: where it happened, at which step, why, and whether a write may have taken effect.</summary>
public class ErrorTests
{
    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Put_ServerSpeaksTls_NamesEndpointStepAndCause()
    {
        using var server = new TlsServer();
        using var client = new EtcdClient(server.Endpoint);

        EtcdClientException problem = await Assert.ThrowsAsync<EtcdClientException>(() => client.Kv.PutAsync("a", "1", Cancelled));

        Assert.Equal((server.Endpoint, "TLS", "the server speaks TLS", false), (problem.Endpoint, problem.Step, problem.Cause, problem.MayHaveBeenCarriedOut));
    }

    [Fact]
    public async Task Put_NobodyListens_WasNotCarriedOut()
    {
        using var client = new EtcdClient(new EtcdClientOptions { Endpoints = ["127.0.0.1:1"], RequestTimeout = TimeSpan.FromSeconds(2) });

        EtcdClientException problem = await Assert.ThrowsAsync<EtcdClientException>(() => client.Kv.PutAsync("a", "1", Cancelled));

        Assert.Equal(("127.0.0.1:1", "connect", "connection refused", false), (problem.Endpoint, problem.Step, problem.Cause, problem.MayHaveBeenCarriedOut));
    }

    [Fact]
    public async Task Put_ServerDoesNotAnswer_MayHaveBeenCarriedOut()
    {
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        string endpoint = silent.LocalEndpoint.ToString()!;
        using var client = new EtcdClient(new EtcdClientOptions { Endpoints = [endpoint], RequestTimeout = TimeSpan.FromSeconds(2) });

        EtcdClientException problem = await Assert.ThrowsAsync<EtcdClientException>(() => client.Kv.PutAsync("a", "1", Cancelled));

        Assert.Equal((endpoint, "answer", "no answer", true), (problem.Endpoint, problem.Step, problem.Cause, problem.MayHaveBeenCarriedOut));
    }

    [Theory]
    [InlineData("http")]
    [InlineData("https")]
    public async Task Put_FirstOfTwoServersIsFrozen_IsNotSentThere(string scheme)
    {
        using TcpListener frozen = new(IPAddress.Loopback, 0), next = new(IPAddress.Loopback, 0);
        frozen.Start();
        next.Start();
        using var client = new EtcdClient(new EtcdClientOptions
        {
            Endpoints = [$"{scheme}://{frozen.LocalEndpoint}", $"{scheme}://{next.LocalEndpoint}"],
            DialTimeout = TimeSpan.FromMilliseconds(300),
            RequestTimeout = TimeSpan.FromSeconds(4),
        });

        await Assert.ThrowsAsync<EtcdClientException>(() => client.Kv.PutAsync("the key", "1", Cancelled));

        Assert.True(next.Pending());
        using TcpClient first = await frozen.AcceptTcpClientAsync(Cancelled);
        using var received = new StreamReader(first.GetStream());
        Assert.DoesNotContain("the key", await received.ReadToEndAsync(Cancelled), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(StatusCode.Unavailable, "error reading from server: EOF", true)]
    [InlineData(StatusCode.Unavailable, "etcdserver: request timed out", true)]
    [InlineData(StatusCode.Unavailable, "etcdserver: no leader", false)]
    [InlineData(StatusCode.PermissionDenied, "etcdserver: permission denied", false)]
    [InlineData(StatusCode.ResourceExhausted, "etcdserver: mvcc: database space exceeded", false)]
    [InlineData(StatusCode.ResourceExhausted, "grpc: received message larger than max (5 bytes)", true)]
    public void MayHaveBeenCarriedOut_ServersErrors(StatusCode code, string text, bool expected)
    {
        var status = new GrpcStatus(code, text);

        var problem = new EtcdClientException(status, new RpcException(status) { Endpoint = "m1:2379" });

        Assert.Equal((expected, "m1:2379", text), (problem.MayHaveBeenCarriedOut, problem.Endpoint, problem.Cause));
    }
}

using Etcd.Client.Connections;
using Etcd.Grpc;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Microsoft.Extensions.Time.Testing;

namespace Etcd.Client.Tests.Connections;

public sealed class EndpointPoolTests : IDisposable
{
    private readonly FakeTimeProvider _clock = new();
    private readonly EndpointPool _pool;

    public EndpointPoolTests() => _pool = new EndpointPool(new EtcdClientOptions { Endpoints = ["m1", "m2"] }, _clock);

    [Fact]
    public async Task Next_MemberDidNotAnswer_IsLeftOutAndComesBack()
    {
        Endpoint silent = await NextAsync();

        silent.ReportError(StatusCode.DeadlineExceeded);

        Assert.DoesNotContain(silent, new[] { await NextAsync(), await NextAsync() });
        _clock.Advance(TimeSpan.FromSeconds(6));
        Assert.Contains(silent, new[] { await NextAsync(), await NextAsync() });
    }

    [Fact]
    public async Task Identity_ClusterWasReplaced_IsReportedOnce()
    {
        Endpoint first = await NextAsync(), second = await NextAsync();
        await AnswerAsync(first, 1);
        await AnswerAsync(second, 1);

        RpcException problem = await Assert.ThrowsAsync<RpcException>(() => AnswerAsync(second, 2));

        Assert.Contains("was replaced", problem.Message, StringComparison.Ordinal);
        await AnswerAsync(first, 2);
        await AnswerAsync(second, 2);

        Task AnswerAsync(Endpoint from, ulong cluster) => _pool.Cluster.CheckAsync(
            from, new PutResponse { Header = new ResponseHeader { ClusterId = cluster } }, CancellationToken.None).AsTask();
    }

    public void Dispose() => _pool.Dispose();

    private ValueTask<Endpoint> NextAsync() => _pool.NextAsync(TestContext.Current.CancellationToken);
}

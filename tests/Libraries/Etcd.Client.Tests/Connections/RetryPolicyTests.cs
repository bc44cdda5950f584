using Etcd.Client.Connections;
using Etcd.Grpc;
using Etcd.Grpc.Client;
using Etcd.Protocol.Errors;

namespace Etcd.Client.Tests.Connections;

/// <summary>The rules of docs/formats/api.md#what-clients-retry.</summary>
public class RetryPolicyTests
{
    private static readonly CallOptions s_read = new() { IsRepeatable = true };
    private static readonly CallOptions s_write = new();

    [Fact]
    public void MayRepeat_ReadRefusedAsUnavailable_Yes() =>
        Assert.True(RetryPolicy.MayRepeat(new RpcException(EtcdError.NoLeader), s_read, endpoints: 1));

    [Fact]
    public void MayRepeat_WriteRefusedByServer_No() =>
        Assert.False(RetryPolicy.MayRepeat(new RpcException(EtcdError.NoLeader), s_write, endpoints: 1));

    [Theory]
    [InlineData("there is no address available")]
    [InlineData("there is no connection available")]
    public void MayRepeat_WriteThatNeverLeft_Yes(string text) =>
        Assert.True(RetryPolicy.MayRepeat(new RpcException(new GrpcStatus(StatusCode.Unavailable, text)), s_write, endpoints: 1));

    [Fact]
    public void MayRepeat_OtherCode_NotEvenRead() =>
        Assert.False(RetryPolicy.MayRepeat(new RpcException(EtcdError.TooManyRequests), s_read, endpoints: 1));

    [Theory]
    [InlineData("context deadline exceeded", true)]
    [InlineData("", false)]
    public void MayRepeat_WriteWithExpiredDeadline_OnlyIfTheServerSaidSo(string detail, bool expected)
    {
        var transport = new global::Grpc.Core.RpcException(new global::Grpc.Core.Status(global::Grpc.Core.StatusCode.DeadlineExceeded, detail));

        Assert.Equal(expected, RetryPolicy.MayRepeat(
            new RpcException(new GrpcStatus(StatusCode.DeadlineExceeded, "context deadline exceeded"), transport), s_write, endpoints: 1));
    }

    [Theory]
    [InlineData(0, 1, true)]
    [InlineData(0, 3, false)]
    [InlineData(1, 3, true)]
    [InlineData(2, 3, false)]
    [InlineData(2, 5, true)]
    public void PauseAfter_OnlyWhenAQuorumHasBeenTried(int attempt, int endpoints, bool pauses) =>
        Assert.Equal(pauses, RetryPolicy.PauseAfter(attempt, endpoints) > TimeSpan.Zero);

    [Theory]
    [InlineData(1, false)]
    [InlineData(2, true)]
    public void MayRepeat_WriteRejectedByALearner_OnlyWithAnotherEndpoint(int endpoints, bool expected) =>
        Assert.Equal(expected, RetryPolicy.MayRepeat(new RpcException(EtcdError.NotSupportedForLearner), s_write, endpoints));

    [Fact]
    public void MayRepeat_WriteRejectedByALearnerOfEtcd35_Yes() => Assert.True(RetryPolicy.MayRepeat(
        new RpcException(new GrpcStatus(StatusCode.Unavailable, EtcdError.NotSupportedForLearner.Message)), s_write, endpoints: 2));
}

using Etcd.Client.Connections;
using Etcd.Grpc;
using Etcd.Grpc.Client;
using Etcd.Protocol.Errors;
using Grpc.Core.Interceptors;
using Core = Grpc.Core;

namespace Etcd.Client.Tests.Connections;

/// <summary>What Go's client repeats, against a server that fails a number of calls first.</summary>
public sealed class RepeatTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Put_BesideSeveralRoleChanges_Succeeds(bool hasPassword)
    {
        var server = new Failing("Put", EtcdError.AuthOldRevision);
        using EtcdClient client = server.Connect(hasPassword);
        await client.Kv.PutAsync("a", "1", Cancellation);
        Assert.Equal(Failing.Failures + 1, server.Calls);
    }

    [Fact]
    public async Task Put_ThatAMemberWithoutItsAuditLogDidNotCarryOut_IsRepeated()
    {
        var server = new Failing("Put", EtcdError.AuditUnavailable);
        using EtcdClient client = server.Connect(hasPassword: false);
        await client.Kv.PutAsync("a", "1", Cancellation);
        Assert.Equal(Failing.Failures + 1, server.Calls);
    }

    [Fact]
    public async Task Put_WithASuppliedTokenOfAnOldRevision_FailsAtOnce()
    {
        var server = new Failing("Put", EtcdError.AuthOldRevision);
        using EtcdClient client = server.Connect(hasPassword: false, token: "fixed");
        await Assert.ThrowsAsync<EtcdClientException>(() => client.Kv.PutAsync("a", "1", Cancellation));
        Assert.Equal(1, server.Calls);
    }

    [Theory]
    [InlineData("token")]
    [InlineData("authorization")]
    public async Task Put_WithAForwardedTokenOfAnOldRevision_FailsAtOnce(string header)
    {
        var server = new Failing("Put", EtcdError.AuthOldRevision);
        using EtcdClient client = server.Connect(hasPassword: false);
        var options = new CallOptions { Metadata = new() { { header, "fixed" } } };
        await Assert.ThrowsAsync<RpcException>(async () => await client.Invoker.UnaryAsync(KvMethods.Put, new(), options, Cancellation));
        Assert.Equal(1, server.Calls);
    }

    [Theory]
    [InlineData("Authenticate")]
    [InlineData("LeaseGrant")]
    [InlineData("LeaseRevoke")]
    public async Task LoginAndLeases_WhileTheLeaderChanges_Succeed(string method)
    {
        var server = new Failing(method, EtcdError.LeaderChanged);
        using EtcdClient client = server.Connect(hasPassword: true);
        await client.Lease.GrantAsync(TimeSpan.FromSeconds(5), Cancellation);
        await client.Lease.RevokeAsync(1, Cancellation);
        Assert.Equal(Failing.Failures + 1, server.Calls);
    }

    [Fact]
    public void Is_ErrorWithAnExplanation_IsRecognised()
    {
        var limited = new EtcdClientException(
            new GrpcStatus(StatusCode.ResourceExhausted, "etcdserver: too many requests: the limit is 5"));
        Assert.True(limited.Is(EtcdError.TooManyRequests));
        var other = new EtcdClientException(new GrpcStatus(StatusCode.Unavailable, EtcdError.TimeoutDueToLeaderFail.Message));
        Assert.False(other.Is(EtcdError.Timeout));
    }

    [Fact]
    public async Task Get_RejectedUntilTheDeadline_NamesTheRejection()
    {
        using var client = new EtcdClient(new EtcdClientOptions
        {
            Endpoints = ["127.0.0.1:1"],
            RequestTimeout = TimeSpan.FromSeconds(1),
            Interceptors = [new Failing("Range", EtcdError.DatabaseDamaged, failures: int.MaxValue)],
        });
        EtcdClientException problem = await Assert.ThrowsAsync<EtcdClientException>(() => client.Kv.GetAsync("a", Cancellation));
        Assert.Equal((StatusCode.DeadlineExceeded, EtcdError.DatabaseDamaged.Message), (problem.Code, problem.Cause));
    }

    private sealed class Failing(string method, EtcdError error, int failures = Failing.Failures) : Interceptor
    {
        public const int Failures = 3;

        public int Calls { get; private set; }

        public EtcdClient Connect(bool hasPassword, string? token = null) => new(new EtcdClientOptions
        {
            Endpoints = ["127.0.0.1:1"],
            Credentials = hasPassword ? new EtcdCredentials("ann", "x") : null,
            AuthToken = token,
            Interceptors = [this],
        });

        public override Core.AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
            TRequest request, ClientInterceptorContext<TRequest, TResponse> context,
            AsyncUnaryCallContinuation<TRequest, TResponse> continuation)
        {
            Task<TResponse> response = context.Method.Name == method && ++Calls <= failures
                ? Task.FromException<TResponse>(new Core.RpcException(new Core.Status((Core.StatusCode)error.Code, error.Message)))
                : Task.FromResult(Activator.CreateInstance<TResponse>());
            return new(
                response, Task.FromResult(new Core.Metadata()), static () => Core.Status.DefaultSuccess, static () => [], static () => { });
        }
    }
}

using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Etcd.Client.Tests.Fakes;
using Etcd.Grpc;
using Etcd.Grpc.Client;
using Etcd.Grpc.Server;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.TestKit;
using Google.Protobuf;
using Grpc.Core.Interceptors;

namespace Etcd.Client.Tests.Calls;

/// <summary>The channel with our own server, which can be made to do what real etcd never does.</summary>
public class GrpcChannelTests
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(30);

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(0, false)]
    [InlineData(10, false)]
    [InlineData(10, true)]
    [InlineData(3_000_000, false)]
    [InlineData(3_000_000, true)]
    public async Task Unary_AnySizeAndCompression_ComesBack(int bytes, bool compress)
    {
        await using EchoServer server = await EchoServer.StartAsync(MethodKind.Unary, EchoAsync);
        using GrpcChannel channel = server.Connect();
        var request = new PutRequest { Value = ByteString.CopyFrom(new byte[bytes]) };

        PutRequest response = await channel.UnaryAsync(EchoServer.Method, request, new CallOptions { Compress = compress }, Cancelled);

        Assert.Equal(request, response);
    }

    [Fact]
    public async Task Unary_Refused_CarriesCodeAndAnyText()
    {
        const string Text = "100 % größer\nals gedacht: ☃";
        await using EchoServer server = await EchoServer.StartAsync(MethodKind.Unary, _ => ValueTask.FromResult(new GrpcStatus(StatusCode.Aborted, Text)));
        using GrpcChannel channel = server.Connect();

        RpcException refused = await Assert.ThrowsAsync<RpcException>(() => CallAsync(channel));

        Assert.Equal((StatusCode.Aborted, Text), (refused.Status.Code, refused.Status.Message));
    }

    [Fact]
    public async Task Unary_UnknownMethod_IsUnimplemented()
    {
        await using EchoServer server = await EchoServer.StartAsync(MethodKind.Unary, EchoAsync);
        using GrpcChannel channel = server.Connect();
        var method = new Grpc.Client.GrpcMethod<PutRequest, PutRequest>("/test.Echo/Other", PutRequest.Parser);

        RpcException refused = await Assert.ThrowsAsync<RpcException>(() => channel.UnaryAsync(method, new PutRequest(), CallOptions.Default, Cancelled));

        Assert.Equal((StatusCode.Unimplemented, "unknown method Other for service test.Echo"), (refused.Status.Code, refused.Status.Message));
    }

    [Fact]
    public async Task Unary_OkWithoutMessage_IsAnError()
    {
        await using EchoServer server = await EchoServer.StartAsync(MethodKind.Unary, _ => ValueTask.FromResult(GrpcStatus.Ok));
        using GrpcChannel channel = server.Connect();

        RpcException broken = await Assert.ThrowsAsync<RpcException>(() => CallAsync(channel));

        Assert.Equal(StatusCode.Internal, broken.Status.Code);
    }

    [Fact]
    public async Task Unary_MetadataAndDeadline_ReachTheHandler()
    {
        string? seen = null;
        await using EchoServer server = await EchoServer.StartAsync(MethodKind.Unary, call =>
        {
            seen = $"{call.GetHeader("token")} {call.GetHeader("grpc-timeout")} {call.GetHeader("te")}";
            return EchoAsync(call);
        });
        using GrpcChannel channel = server.Connect();
        var options = new CallOptions { Metadata = new Grpc.Metadata { { "token", "abc.1" } }, Timeout = TimeSpan.FromSeconds(30) };

        await channel.UnaryAsync(EchoServer.Method, new PutRequest(), options, Cancelled);

        // What is left of the 30 s when the header is written.
        Assert.Matches("^abc.1 (30S|29[0-9]{3}m) trailers$", seen);
    }

    [Fact]
    public async Task Unary_DeadlinePasses_EndsOnBothSides()
    {
        var handler = new HangingHandler();
        await using EchoServer server = await EchoServer.StartAsync(MethodKind.Unary, handler.RunAsync);
        using GrpcChannel channel = server.Connect();

        // On a busy machine a short deadline may pass before the call reaches its handler.
        for (TimeSpan limit = TimeSpan.FromMilliseconds(50); !handler.Started.IsCompleted; limit *= 2)
        {
            RpcException expired = await Assert.ThrowsAsync<RpcException>(
                () => channel.UnaryAsync(EchoServer.Method, new PutRequest(), new CallOptions { Timeout = limit }, Cancelled));
            Assert.Equal(StatusCode.DeadlineExceeded, expired.Status.Code);
        }

        await handler.Ended.WaitAsync(s_patience, Cancelled);
    }

    [Fact]
    public async Task Unary_CallerCancels_HandlerIsTold()
    {
        var handler = new HangingHandler();
        await using EchoServer server = await EchoServer.StartAsync(MethodKind.Unary, handler.RunAsync);
        using GrpcChannel channel = server.Connect();
        using var leave = new CancellationTokenSource();
        Task<PutRequest> call = channel.UnaryAsync(EchoServer.Method, new PutRequest(), CallOptions.Default, leave.Token);
        await handler.Started.WaitAsync(s_patience, Cancelled);

        await leave.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call);
        await handler.Ended.WaitAsync(s_patience, Cancelled);
    }

    [Fact]
    public async Task Unary_ResponseLargerThanAllowed_IsResourceExhausted()
    {
        await using EchoServer server = await EchoServer.StartAsync(MethodKind.Unary, EchoAsync);
        using GrpcChannel channel = server.Connect(new GrpcChannelOptions { MaxReceiveBytes = 100 });
        var request = new PutRequest { Value = ByteString.CopyFrom(new byte[200]) };

        RpcException refused = await Assert.ThrowsAsync<RpcException>(() => channel.UnaryAsync(EchoServer.Method, request, CallOptions.Default, Cancelled));

        Assert.Equal((StatusCode.ResourceExhausted, "grpc: received message larger than max (100 bytes)"), (refused.Status.Code, refused.Status.Message));
    }

    [Fact]
    public async Task Stream_PingPong_ThenHalfClose_EndsWithOk()
    {
        await using EchoServer server = await EchoServer.StartAsync(MethodKind.BidiStreaming, EchoStreamAsync);
        using GrpcChannel channel = server.Connect();
        await using IStreamCall<PutRequest, PutRequest> call = await channel.OpenStreamAsync(EchoServer.Method, CallOptions.Default, Cancelled);
        for (int i = 0; i < 100; i++)
        {
            await call.WriteAsync(new PutRequest { Lease = i }, Cancelled);
            Assert.Equal(i, (await call.ReadAsync(Cancelled))!.Lease);
        }

        await call.CompleteWritesAsync();

        Assert.Null(await call.ReadAsync(Cancelled));
    }

    [Fact]
    public async Task Stream_ServerRefusesAtOnce_ReadingTellsWhy()
    {
        await using EchoServer server = await EchoServer.StartAsync(MethodKind.BidiStreaming, _ => ValueTask.FromResult<GrpcStatus>(EtcdError.NoLeader));
        using GrpcChannel channel = server.Connect();
        await using IStreamCall<PutRequest, PutRequest> call = await channel.OpenStreamAsync(EchoServer.Method, CallOptions.Default, Cancelled);

        RpcException refused = await Assert.ThrowsAsync<RpcException>(() => call.ReadAsync(Cancelled).AsTask());

        Assert.Equal(EtcdError.NoLeader.Message, refused.Status.Message);
    }

    // The refusal may overtake the first message: writing once waited for ever for a body that the server had closed.
    [Fact]
    public async Task Stream_RefusedWhileWriting_ReadingTellsWhy()
    {
        await using EchoServer server = await EchoServer.StartAsync(MethodKind.BidiStreaming, _ => ValueTask.FromResult<GrpcStatus>(EtcdError.NoLeader));
        using GrpcChannel channel = server.Connect();
        for (int i = 0; i < 500; i++)
        {
            await using IStreamCall<PutRequest, PutRequest> call = await channel.OpenStreamAsync(EchoServer.Method, CallOptions.Default, Cancelled);
            await Task.Delay(i % 2, Cancelled);
            await call.WriteAsync(new PutRequest(), Cancelled).AsTask().WaitAsync(s_patience, Cancelled);
            await call.CompleteWritesAsync();

            RpcException refused = await Assert.ThrowsAsync<RpcException>(() => call.ReadAsync(Cancelled).AsTask());
            Assert.Equal(EtcdError.NoLeader.Message, refused.Status.Message);
        }
    }

    [Fact]
    public async Task Stream_ServerStops_EndsAsUnavailable()
    {
        await using EchoServer server = await EchoServer.StartAsync(MethodKind.BidiStreaming, EchoStreamAsync);
        using GrpcChannel channel = server.Connect();
        await using IStreamCall<PutRequest, PutRequest> call = await channel.OpenStreamAsync(EchoServer.Method, CallOptions.Default, Cancelled);
        await call.WriteAsync(new PutRequest { Lease = 1 }, Cancelled);
        Assert.NotNull(await call.ReadAsync(Cancelled));

        await server.StopAsync();

        RpcException gone = await Assert.ThrowsAsync<RpcException>(() => call.ReadAsync(Cancelled).AsTask());
        Assert.Equal(StatusCode.Unavailable, gone.Status.Code);
        // The stream may end before its connection does, and one more call is then written to that.
        Exception next = await Assert.ThrowsAnyAsync<Exception>(() => CallAsync(channel));
        Assert.True(next is NoConnectionException or RpcException { Status.Code: StatusCode.Unavailable }, next.ToString());
        await Assert.ThrowsAsync<NoConnectionException>(() => CallAsync(channel));
    }

    [Fact]
    public async Task Stream_Disposed_HandlerIsTold()
    {
        var handler = new HangingHandler();
        await using EchoServer server = await EchoServer.StartAsync(MethodKind.BidiStreaming, handler.RunAsync);
        using GrpcChannel channel = server.Connect();
        IStreamCall<PutRequest, PutRequest> call = await channel.OpenStreamAsync(EchoServer.Method, CallOptions.Default, Cancelled);
        await handler.Started.WaitAsync(s_patience, Cancelled);

        await call.DisposeAsync();

        await handler.Ended.WaitAsync(s_patience, Cancelled);
    }

    [Fact]
    public async Task UnixSocket_Works()
    {
        using var folder = new TempDirectory();
        string path = folder.Combine("grpc.sock");
        await using EchoServer server = await EchoServer.StartAsync(MethodKind.Unary, EchoAsync, new UnixDomainSocketEndPoint(path));
        using var channel = new GrpcChannel(new GrpcTarget("localhost", 0, path), new GrpcChannelOptions());

        Assert.Equal(new PutRequest { Lease = 3 }, await channel.UnaryAsync(EchoServer.Method, new PutRequest { Lease = 3 }, CallOptions.Default, Cancelled));
    }

    [Fact]
    [OnlyOn(OsKind.Unix, "Unix's error for a missing socket")]
    public async Task UnixSocket_Missing_IsNoConnection()
    {
        using var channel = new GrpcChannel(new GrpcTarget("localhost", 0, "/nosuch/socket"), new GrpcChannelOptions());

        NoConnectionException problem = await Assert.ThrowsAsync<NoConnectionException>(() => CallAsync(channel));

        Assert.Equal("connection error: desc = \"transport: Error while dialing: dial unix /nosuch/socket: connect: no such file or directory\"", problem.Message);
    }

    [Fact]
    public async Task Unary_RequestLargerThanAllowed_IsResourceExhausted()
    {
        await using EchoServer server = await EchoServer.StartAsync(MethodKind.Unary, EchoAsync);
        using GrpcChannel channel = server.Connect(new GrpcChannelOptions { MaxSendBytes = 100 });
        var request = new PutRequest { Value = ByteString.CopyFrom(new byte[200]) };

        RpcException refused = await Assert.ThrowsAsync<RpcException>(() => channel.UnaryAsync(EchoServer.Method, request, CallOptions.Default, Cancelled));

        Assert.Equal((StatusCode.ResourceExhausted, "trying to send message larger than max (203 vs. 100)"), (refused.Status.Code, refused.Status.Message));
    }

    [Fact]
    public async Task Unary_Interceptors_SeeEveryCallInOrder()
    {
        string? seen = null;
        await using EchoServer server = await EchoServer.StartAsync(MethodKind.Unary, call =>
        {
            seen = call.GetHeader("trail");
            return EchoAsync(call);
        });
        using GrpcChannel channel = server.Connect(new GrpcChannelOptions { Interceptors = [new Trail("a"), new Trail("b")] });

        await CallAsync(channel);

        Assert.Equal("ab", seen);
    }

    [Fact]
    public async Task Unary_ServerSpeaksTls_IsSaidAtOnce()
    {
        using var server = new TlsServer();
        using var channel = new GrpcChannel(new GrpcTarget("127.0.0.1", server.Port), new GrpcChannelOptions());

        NoConnectionException problem = await Assert.ThrowsAsync<NoConnectionException>(() => CallAsync(channel));

        Assert.Equal((ConnectionFault.ServerSpeaksTls, "TLS", true), (problem.Fault, problem.Step, problem.Fault.IsLasting()));
    }

    [Fact]
    public async Task Unary_HandshakeOutlastsTheConnectTimeout_WasNotSent()
    {
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        var options = new GrpcChannelOptions { Tls = new() { TargetHost = "localhost" }, ConnectTimeout = TimeSpan.FromSeconds(1) };
        using var channel = new GrpcChannel(new GrpcTarget("127.0.0.1", ((IPEndPoint)silent.LocalEndpoint).Port), options);

        await Assert.ThrowsAsync<NoConnectionException>(() => CallAsync(channel));
    }

    /// <summary>The HTTP stack reports the failure of its reader in place of its writer's, if the reader is first.</summary>
    [Theory]
    [InlineData(true, ConnectionFault.ClosedAfterHandshake)]
    [InlineData(false, ConnectionFault.Silent)]
    public async Task Unary_ServerClosesBeforeItsPreface_WasNotSent(bool hasTls, ConnectionFault fault)
    {
        using var server = new TlsServer { SpeaksTls = hasTls };
        for (int round = 0; round < 30; round++)
        {
            SslClientAuthenticationOptions? tls =
                hasTls ? new() { RemoteCertificateValidationCallback = (_, shown, _, _) => server.IsOwn(shown) } : null;
            var options = new GrpcChannelOptions { Tls = tls, WaitsForServer = true };
            using var channel = new GrpcChannel(new GrpcTarget("127.0.0.1", server.Port), options);

            NoConnectionException problem = await Assert.ThrowsAsync<NoConnectionException>(() => CallAsync(channel));

            Assert.True(problem.Fault == fault, problem.ToString());
        }
    }

    private sealed class Trail(string name) : Interceptor
    {
        public override global::Grpc.Core.AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
            TRequest request, ClientInterceptorContext<TRequest, TResponse> context, AsyncUnaryCallContinuation<TRequest, TResponse> continuation)
        {
            global::Grpc.Core.Metadata headers = context.Options.Headers ?? [];
            string before = headers.GetValue("trail") ?? "";
            var changed = new global::Grpc.Core.Metadata { { "trail", before + name } };
            return continuation(request, new ClientInterceptorContext<TRequest, TResponse>(context.Method, context.Host, context.Options.WithHeaders(changed)));
        }
    }

    private static Task<PutRequest> CallAsync(GrpcChannel channel) =>
        channel.UnaryAsync(EchoServer.Method, new PutRequest(), CallOptions.Default, Cancelled);

    private static ValueTask<GrpcStatus> EchoAsync(ServerCall call)
    {
        call.WriteMessage(call.Parse(PutRequest.Parser));
        return ValueTask.FromResult(GrpcStatus.Ok);
    }

    private static async ValueTask<GrpcStatus> EchoStreamAsync(ServerCall call)
    {
        while (await call.ReadAsync())
        {
            await EchoAsync(call);
            await call.FlushAsync();
        }
        return GrpcStatus.Ok;
    }

    /// <summary>Does not answer until the caller has disconnected.</summary>
    private sealed class HangingHandler
    {
        private readonly TaskCompletionSource _started = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task Started => _started.Task;

        public Task Ended => _ended.Task;

        public async ValueTask<GrpcStatus> RunAsync(ServerCall call)
        {
            _started.TrySetResult();
            try
            {
                await Task.Delay(Timeout.Infinite, call.CancellationToken);
                return GrpcStatus.Ok;
            }
            finally
            {
                _ended.TrySetResult();
            }
        }
    }
}

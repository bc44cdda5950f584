using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Etcd.Protocol.Errors;
using Google.Protobuf;
using Grpc.Core.Interceptors;
using Core = Grpc.Core;
using Net = Grpc.Net.Client;

namespace Etcd.Grpc.Client;

/// <summary>Calls over HTTP/2 to one server, in clear text (prior knowledge) or TLS. Connects when first used, and again when needed.</summary>
/// <remarks>Thread-safe. Knows nothing of retries or balancing: every call is tried once. The calls are <c>Grpc.Net.Client</c>'s; what
/// is added here is how a connection is made, and problems in the words of Go's client.</remarks>
public sealed class GrpcChannel : ICallInvoker, IDisposable
{
    // Servers answer pings that come faster with GOAWAY too_many_pings; grpc-go's clients use the same floor.
    private static readonly TimeSpan s_shortestKeepAliveTime = TimeSpan.FromSeconds(10);
    // Less is not accepted by the HTTP stack.
    private static readonly TimeSpan s_shortestKeepAliveTimeout = TimeSpan.FromSeconds(1);

    private readonly Net.GrpcChannel _channel;
    private readonly Core.CallInvoker _invoker;
    private readonly GrpcChannelOptions _options;
    private readonly List<Socket> _sockets = [];
    private long _connections;
    private volatile bool _hasConnected;
    private volatile Socket? _newestSocket;

    public GrpcChannel(GrpcTarget target, GrpcChannelOptions options)
    {
        Target = target;
        _options = options;
        if (options.Tls is { } tls)
        {
            tls.TargetHost ??= target.Host;
            tls.ApplicationProtocols ??= [SslApplicationProtocol.Http2];
        }
        var channel = new Net.GrpcChannelOptions
        {
            HttpHandler = NewHandler(),
            DisposeHttpClient = true,
            MaxSendMessageSize = options.MaxSendBytes,
            MaxReceiveMessageSize = options.MaxReceiveBytes,
        };
        options.Configure?.Invoke(channel);
        channel.HttpHandler =
            new StreamOpening(new ResponseSplitting(channel.HttpHandler!, channel.MaxReceiveMessageSize ?? Array.MaxLength));
        _channel = Net.GrpcChannel.ForAddress(target.BaseAddress(options.Tls is not null), channel);
        _invoker = _channel.CreateCallInvoker();
        if (options.Interceptors.Count > 0)
            _invoker = _invoker.Intercept([.. options.Interceptors]);
    }

    public GrpcTarget Target { get; }

    /// <summary>Identifies the current period without a connection; null if the last attempt to connect succeeded.</summary>
    public long? Outage => _hasConnected ? null : Interlocked.Read(ref _connections);

    /// <summary>How many connections it has made.</summary>
    public long Connections => Interlocked.Read(ref _connections);

    /// <summary>Whether the newest connection is still open; null before the first.</summary>
    public bool? IsConnected => _newestSocket?.Connected;

    /// <inheritdoc/>
    public async Task<TResponse> UnaryAsync<TRequest, TResponse>(
        GrpcMethod<TRequest, TResponse> method, TRequest request, CallOptions options, CancellationToken cancellationToken)
        where TRequest : IMessage
        where TResponse : class, IMessage<TResponse>
    {
        UnaryCall<TResponse> call = Start(method, request, options, cancellationToken);
        await call.Ended;
        return call.Finish(cancellationToken);
    }

    /// <summary>The first half of <see cref="UnaryAsync"/>, for callers that make many calls.</summary>
    public UnaryCall<TResponse> Start<TRequest, TResponse>(
        GrpcMethod<TRequest, TResponse> method, TRequest request, CallOptions options, CancellationToken cancellationToken)
        where TRequest : IMessage
        where TResponse : class, IMessage<TResponse>
    {
        Core.CallOptions transport = ForTransport(options, cancellationToken);
        try
        {
            ResponseSplitting.SendPartsTo(options.TakePart);
            return new UnaryCall<TResponse>(this, _invoker.AsyncUnaryCall(method.Unary, host: null, transport, request), request, transport.Deadline);
        }
        catch (Core.RpcException problem)
        {
            throw Translate(problem, request, transport.Deadline, cancellationToken);
        }
        finally
        {
            ResponseSplitting.SendPartsTo(null);
        }
    }

    /// <inheritdoc/>
    public async Task<IStreamCall<TRequest, TResponse>> OpenStreamAsync<TRequest, TResponse>(
        GrpcMethod<TRequest, TResponse> method, CallOptions options, CancellationToken cancellationToken)
        where TRequest : IMessage
        where TResponse : class, IMessage<TResponse>
    {
        Core.CallOptions transport = ForTransport(options, cancellationToken);
        Core.AsyncDuplexStreamingCall<IMessage, TResponse>? call = null;
        try
        {
            Task opened = StreamOpening.Watch();
            call = _invoker.AsyncDuplexStreamingCall(method.Stream, host: null, transport);
            // An error that ends the call before it is open arrives with its headers.
            if (await Task.WhenAny(opened, call.ResponseHeadersAsync).ConfigureAwait(false) != opened)
                await call.ResponseHeadersAsync.ConfigureAwait(false);
            return new ClientStreamCall<TRequest, TResponse>(this, call, transport);
        }
        catch (Core.RpcException problem)
        {
            call?.Dispose();
            throw Translate(problem, request: null, transport.Deadline, cancellationToken);
        }
    }

    /// <summary>Whether the server responds to a call in time, be it with an error. Interceptors do not see the call.</summary>
    public async Task<bool> RespondsAsync<TRequest, TResponse>(GrpcMethod<TRequest, TResponse> method, TRequest request, TimeSpan limit)
        where TRequest : IMessage
        where TResponse : class, IMessage<TResponse>
    {
        using var late = new CancellationTokenSource(limit);
        try
        {
            using Core.AsyncUnaryCall<TResponse> call =
                _channel.CreateCallInvoker().AsyncUnaryCall(method.Unary, host: null, new(cancellationToken: late.Token), request);
            await call.ResponseAsync.ConfigureAwait(false);
            return true;
        }
        catch (Exception problem) when (problem is Core.RpcException or OperationCanceledException or ObjectDisposedException)
        {
            return problem is Core.RpcException { Status.DebugException: null } && !late.IsCancellationRequested;
        }
    }

    /// <summary>Fails all running calls with <c>Unavailable</c>. The next call connects again.</summary>
    public void CloseConnections()
    {
        Socket[] open;
        lock (_sockets)
            open = [.. _sockets];
        Array.ForEach(open, static socket => socket.Dispose());
    }

    /// <summary>The exception to throw instead, with the limits of this channel in the words of Go's client.</summary>
    /// <param name="request">The message that was to be sent, if it was about one.</param>
    internal Exception Translate(Core.RpcException problem, IMessage? request, DateTime? deadline, CancellationToken cancelledByCaller)
    {
        const string TooLargeToSend = "Sending message exceeds", TooLargeToRead = "Received message exceeds";
        string text = problem.Status.Detail;
        if (problem.StatusCode == Core.StatusCode.ResourceExhausted && request is not null && text.StartsWith(TooLargeToSend, StringComparison.Ordinal))
            text = $"trying to send message larger than max ({request.CalculateSize()} vs. {_options.MaxSendBytes})";
        else if (problem.StatusCode == Core.StatusCode.ResourceExhausted && text.StartsWith(TooLargeToRead, StringComparison.Ordinal))
            text = $"grpc: received message larger than max ({_options.MaxReceiveBytes} bytes)";
        else
            return CallProblem.Translate(problem, deadline <= DateTime.UtcNow, cancelledByCaller);
        return new RpcException(new GrpcStatus(StatusCode.ResourceExhausted, text), problem);
    }

    public void Dispose() => _channel.Dispose();

    private SocketsHttpHandler NewHandler()
    {
        // Compat: Go's clients take 0 for "no limit" here.
        TimeSpan connectTimeout = _options.ConnectTimeout <= TimeSpan.Zero ? Timeout.InfiniteTimeSpan : CallLimit.ForTimer(_options.ConnectTimeout);
        var handler = new SocketsHttpHandler
        {
            AllowAutoRedirect = false,
            AutomaticDecompression = DecompressionMethods.None,
            UseCookies = false,
            UseProxy = false,
            EnableMultipleHttp2Connections = true,
            PooledConnectionIdleTimeout = Timeout.InfiniteTimeSpan,
            ConnectTimeout = connectTimeout,
            ConnectCallback = (_, cancellationToken) => ConnectAsync(connectTimeout, cancellationToken),
        };
        if (_options.KeepAliveTime is { } keepAliveTime && keepAliveTime > TimeSpan.Zero)
        {
            handler.KeepAlivePingDelay = keepAliveTime < s_shortestKeepAliveTime ? s_shortestKeepAliveTime : keepAliveTime;
            handler.KeepAlivePingTimeout = _options.KeepAliveTimeout < s_shortestKeepAliveTimeout ? s_shortestKeepAliveTimeout : _options.KeepAliveTimeout;
            handler.KeepAlivePingPolicy = _options.PingsWhenIdle ? HttpKeepAlivePingPolicy.Always : HttpKeepAlivePingPolicy.WithActiveRequests;
        }
        return handler;
    }

    private async ValueTask<Stream> ConnectAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        Stream? connection = null;
        try
        {
            connection = await DialAsync(timeout, cancellationToken).ConfigureAwait(false);
            Interlocked.Increment(ref _connections);
            return connection;
        }
        finally
        {
            _hasConnected = connection is not null;
        }
    }

    private async ValueTask<Stream> DialAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        Socket socket = await Target.ConnectAsync(timeout, _options.Proxy, cancellationToken).ConfigureAwait(false);
        _newestSocket = socket;
        lock (_sockets)
        {
            _sockets.RemoveAll(static earlier => !earlier.Connected);
            _sockets.Add(socket);
        }
        if (_options.Tls is not { } tls)
            return new PlainStream(socket, Target, _options.Proxy, _options.WaitsForServer);
        _options.RefreshTls?.Invoke(tls);
        return await SecureStream.ConnectAsync(new NetworkStream(socket, ownsSocket: true), tls, cancellationToken).ConfigureAwait(false);
    }

    private Core.CallOptions ForTransport(CallOptions options, CancellationToken cancellationToken)
    {
        DateTime? deadline = null;
        if (options.Timeout is { } timeout && CallLimit.ForTimer(timeout) is var limit && limit != Timeout.InfiniteTimeSpan)
            deadline = DateTime.UtcNow + limit;
        // Interceptors add to the headers that they are given.
        Core.Metadata? headers = options.Compress || _options.Interceptors.Count > 0 ? options.Metadata?.ForTransport() : options.Metadata?.SharedForTransport();
        if (options.Compress)
            (headers ??= []).Add("grpc-internal-encoding-request", Gzip.Name); // Grpc.Net.Client reads it and does not send it.
        return new Core.CallOptions(headers, deadline, cancellationToken);
    }
}

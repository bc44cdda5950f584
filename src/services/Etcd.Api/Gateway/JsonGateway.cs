using System.Buffers;
using System.Collections.Concurrent;
using System.Collections.Frozen;
using Etcd.Api.Pipeline;
using Etcd.Audit.Records;
using Etcd.Grpc;
using Etcd.Grpc.Server;
using Etcd.Http;
using Etcd.Protocol.Errors;
using Etcd.Server;
using Microsoft.AspNetCore.Http;

namespace Etcd.Api.Gateway;

/// <summary>The v3 API for clients without gRPC: JSON posted to <c>/v3/…</c> (<c>--enable-grpc-gateway</c>,
/// docs/formats/api.md#json-gateway).</summary>
/// <remarks>etcd's gateway is a gRPC client of its own server. This one calls the same handlers after the same checks.</remarks>
public sealed class JsonGateway
{
    private const string Root = "/v3/", OldRoot = "/v3beta/";
    private const string NameIsIgnored = "CommonName of client sending a request against gateway will be ignored and not used as expected";

    /// <summary>Memory of a stream that was posted. A WebSocket has counted its own.</summary>
    private const int StreamBytes = 12 << 10;

    private static readonly GrpcStatus s_notByHolder = new(
        StatusCode.PermissionDenied,
        "a client certificate does not count for a request from a proxy or from a page of another origin; call the member directly");

    private readonly IMember _member;
    private readonly bool _isManaged;
    private readonly MemberGate _gate;
    private readonly int _maxJsonBytes;
    private readonly CallRecorder _recorder;
    private readonly Lazy<FrozenDictionary<string, GatewayRoute>> _routes;
    private readonly GatewaySockets _sockets;
    private readonly ConcurrentDictionary<GatewayCall, bool> _streams = new();
    private readonly TaskCompletionSource _stopping = new(TaskCreationOptions.RunContinuationsAsynchronously);

    internal JsonGateway(IMember member, MemberGate gate, CallRecorder recorder, ServerMethodTable methods, ApiOptions options)
    {
        (_member, _gate, _recorder, _isManaged) = (member, gate, recorder, options.IsManaged);
        // Base64 makes four bytes of three. Some encoders escape its + and /, which adds a tenth.
        _maxJsonBytes = (int)Math.Min(Math.Max(options.WatchFragmentBytes * 4 / 3, options.MaxRequestBytes * 3L / 2), Array.MaxLength);
        // Protobuf's descriptors take megabytes to build, and most members never get a call of the gateway.
        _routes = new(() => GatewayRoutes.Bind(methods), LazyThreadSafetyMode.PublicationOnly);
        _sockets = new GatewaySockets(HandleAsync);
    }

    /// <summary>Streaming calls now open.</summary>
    public IEnumerable<ServerCall> Streams => _streams.Keys;

    internal GrpcServerMetrics? Metrics { get; set; }

    /// <summary>Each carries calls that pass the pipeline as the methods that they name.</summary>
    internal IEnumerable<HttpRoute> Routes => new[] { Root, OldRoot }.Select(root =>
        new HttpRoute(root.TrimEnd('/'), call => ServeAsync(call.Context))
        {
            Right = Rights.PerMessage,
            Cost = Costs.Small,
            Verb = Verbs.Gateway,
            IsPrefix = true,
        });

    /// <summary>Ends all streams, also those that begin from now on; the server stops.</summary>
    public void EndStreams()
    {
        _stopping.TrySetResult();
        foreach (GatewayCall stream in _streams.Keys.Where(static stream => !stream.EndsByItself))
            stream.Abort(EtcdError.Stopped);
    }

    /// <returns>What follows the gateway's root; null if the path does not belong to it.</returns>
    private static string? NameIn(PathString path) => path.Value switch
    {
        { } text when text.StartsWith(Root, StringComparison.Ordinal) => text[Root.Length..],
        { } text when text.StartsWith(OldRoot, StringComparison.Ordinal) => text[OldRoot.Length..],
        _ => null,
    };

    private Task ServeAsync(HttpContext context) => NameIn(context.Request.Path) is null ? PlainReply.NotFoundAsync(context)
        : context.Request.Headers.Upgrade.Count > 0 ? _sockets.HandleAsync(context) : HandleAsync(context, context.Request);

    /// <param name="sent">The context's own request, or the handshake of its WebSocket.</param>
    private async Task HandleAsync(HttpContext context, HttpRequest sent)
    {
        bool namesUser = _member.Auth.Current.Enabled
            && context.Features.Get<ClientConnection>() is { CertificateNamesUser: true, CommonName.Length: > 0 };
        bool acceptsCertificate = _isManaged && CertificateUse.IsByHolder(sent);
        // Compat: operators of Go's etcd rely on such a certificate opening nothing here.
        if (namesUser && !_isManaged)
            await PlainReply.ErrorAsync(context, StatusCodes.Status400BadRequest, NameIsIgnored);
        else if (namesUser && !acceptsCertificate)
            await RefuseAsync(context, s_notByHolder);
        else if (!_routes.Value.TryGetValue(NameIn(context.Request.Path)!, out GatewayRoute? route))
            await RefuseAsync(context, new GrpcStatus(StatusCode.NotFound, "Not Found"));
        else if (!HttpMethods.IsPost(context.Request.Method))
            await RefuseAsync(context, new GrpcStatus(StatusCode.Unimplemented, "Method Not Allowed"));
        else if (route.Method.RenewsLeases && context.Features.Get<HttpCall>() is { } renewing)
            await RenewAsync(context, renewing, route, acceptsCertificate);
        else if (route.Method.IsStreaming && context.Features.Get<HttpCall>() is { } outer && !outer.Memory.TryPark(StreamBytes))
            await RefuseAsync(context, outer.WhyNoSession(EtcdError.TooManyCalls));
        else
            await CallAsync(context, route, acceptsCertificate);
    }

    private async Task RenewAsync(HttpContext context, HttpCall outer, GatewayRoute route, bool acceptsCertificate)
    {
        if (!outer.Connection.TryBeginRenewals(StreamBytes))
        {
            await RefuseAsync(context, outer.WhyNoSession(EtcdError.TooManyCalls));
            return;
        }
        try
        {
            outer.Memory.TryPark(0);
            await CallAsync(context, route, acceptsCertificate);
        }
        finally
        {
            outer.Connection.EndRenewals(StreamBytes);
        }
    }

    private async Task CallAsync(HttpContext context, GatewayRoute route, bool acceptsCertificate)
    {
        using var call = new GatewayCall(context, route, _maxJsonBytes, _gate)
        {
            Metrics = Metrics?.For(route.Method),
            AcceptsCertificate = acceptsCertificate,
        };
        if (route.Method.IsStreaming)
            _streams.TryAdd(call, true);
        try
        {
            // Checked after the stream was added: a stop that began before is seen here, a later one finds the stream.
            if (_stopping.Task.IsCompleted && !call.EndsByItself)
                call.Abort(EtcdError.Stopped);
            call.Start();
            GrpcStatus status = await AnswerAsync(call);
            _recorder.Record(call, status);
            context.Features.Get<HttpCall>()?.HasCarriedCall = true;
            await call.EndAsync(status);
        }
        catch (OperationCanceledException) when (context.RequestAborted.IsCancellationRequested)
        {
            // The client has left.
        }
        finally
        {
            _streams.TryRemove(call, out _);
        }
    }

    private async Task<GrpcStatus> AnswerAsync(GatewayCall call)
    {
        try
        {
            call.StartDeadline();
            if (call.Method.HasSingleRequest)
                await call.ReadAsync(); // An empty body is an empty message.
            GrpcStatus entry = _gate.Enter(call);
            if (entry == EtcdError.NotReady && !_gate.MeansThisMember(call))
                entry = await EnterWhenReadyAsync(call);
            return entry.IsOk ? await call.Method.Handler(call) : entry;
        }
        catch (Exception problem) when (CallStatus.Of(problem, call.AbortStatus) is { } status)
        {
            return status;
        }
        finally
        {
            call.Memory.Release();
        }
    }

    /// <summary>Keeps a call without a response until the member is ready, as Go's etcd does. Clients such as Patroni try another member
    /// after a timeout or a broken connection, but not after an error.</summary>
    private async Task<GrpcStatus> EnterWhenReadyAsync(GatewayCall call)
    {
        await Task.WhenAny(_member.Ready, _stopping.Task, Task.Delay(Timeout.Infinite, call.CancellationToken))
            .ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        call.CancellationToken.ThrowIfCancellationRequested();
        if (!_member.IsReady)
            call.CutOff();
        return _gate.Enter(call);
    }

    private static async Task RefuseAsync(HttpContext context, GrpcStatus status)
    {
        context.Response.StatusCode = GatewayJson.HttpStatusOf(status.Code);
        context.Response.ContentType = "application/json";
        var refusal = new ArrayBufferWriter<byte>();
        GatewayJson.WriteError(refusal, status, isPart: false);
        context.Response.ContentLength = refusal.WrittenCount;
        await context.Response.BodyWriter.WriteAsync(refusal.WrittenMemory, context.RequestAborted);
    }
}

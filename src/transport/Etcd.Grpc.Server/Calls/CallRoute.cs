using System.Globalization;
using Etcd.Http.Http2;
using Etcd.Http.Http2.Headers;
using Etcd.Http.Http2.Streams;
using Microsoft.AspNetCore.Http;

namespace Etcd.Grpc.Server;

/// <summary>gRPC calls of one connection that have the same headers.</summary>
/// <remarks>A call's own time limit, if it has one, is among the headers, so most clients send two or three kinds of heads over and over.</remarks>
internal sealed class CallRoute : RequestRoute
{
    /// <summary>A longer one is not sent back: the client repeats it for one byte, and every response would carry all of it.</summary>
    private const int MaxContentTypeChars = 128;

    private static readonly HeaderField s_contentType = new("content-type", GrpcHeaders.ContentType);
    private static readonly HeaderList s_responseHead = new(StatusCodes.Status200OK, s_contentType) { Repeats = true };

    private readonly CallRouter _connection;

    private CallRoute(CallRouter connection) => _connection = connection;

    /// <summary>What to call; null if such calls are refused.</summary>
    public ServerMethod? Method { get; private init; }

    public MethodMetrics? Metrics { get; private init; }

    /// <summary>The client's own time limit.</summary>
    public TimeSpan? Timeout { get; private init; }

    /// <summary>Head of an answer that has messages.</summary>
    public HeaderList ResponseHead { get; private init; } = s_responseHead;

    /// <summary>The whole answer, if the headers alone are reason enough to refuse.</summary>
    public HeaderList? Refusal { get; private init; }

    public override void Start(Http2Stream stream)
    {
        if (Method is null)
        {
            stream.Begin(Refusal!);
            stream.End();
            return;
        }
        if (stream.Request is not StreamCall call)
            stream.Request = call = new StreamCall(_connection.Application, stream, _connection.Client);
        call.Open(this);
        _connection.Application.Start(call);
    }

    /// <summary>The checks that grpc-go makes on the headers, in its order.</summary>
    public static CallRoute Find(RequestHead head, CallRouter connection)
    {
        ServerMethodTable methods = connection.Application.Methods;
        string? contentType = head.Find("content-type");
        if (!GrpcHeaders.IsGrpc(contentType))
            return Refuse(connection, StatusCodes.Status415UnsupportedMediaType, CallStatus.BadContentType(contentType));
        TimeSpan? timeout = null;
        if (head.Find(GrpcHeaders.Timeout) is { } value)
        {
            if (!GrpcTimeout.TryParse(value, out TimeSpan parsed, out string problem))
                return Refuse(connection, StatusCodes.Status400BadRequest, CallStatus.BadTimeout(problem));
            timeout = parsed;
        }
        if (head.Method != "POST")
            return Refuse(connection, StatusCodes.Status405MethodNotAllowed, CallStatus.BadMethod(head.Method));
        if (timeout == TimeSpan.Zero)
            return Refuse(connection, StatusCodes.Status200OK, CallStatus.DeadlineExceeded);
        if (!methods.TryFind(head.Path, out ServerMethod? method))
            return Refuse(connection, StatusCodes.Status200OK, methods.Refuse(head.Path));
        // Compat: grpc-go answers with the subtype it was asked with.
        HeaderList responseHead = contentType is GrpcHeaders.ContentType or { Length: > MaxContentTypeChars }
            ? s_responseHead
            : new HeaderList(StatusCodes.Status200OK, new HeaderField("content-type", contentType!));
        return new CallRoute(connection) { Method = method, Metrics = connection.Application.Metrics.For(method), Timeout = timeout, ResponseHead = responseHead };
    }

    /// <summary>An answer of nothing but a status: head and trailers in one.</summary>
    public HeaderList WithStatus(GrpcStatus status, TimeSpan retryAfter)
    {
        HeaderField[] fix = _connection.Application.Gate.FixFor(status) is { } text ? [new(GrpcHeaders.Fix, StatusMessage.Encode(text))] : [];
        HeaderField[] pushback = retryAfter > TimeSpan.Zero ? [new(GrpcHeaders.RetryPushback, retryAfter.TotalMilliseconds.ToString("0", CultureInfo.InvariantCulture))] : [];
        return new(ResponseHead.Status, [.. ResponseHead.Fields, .. StatusFields(status), .. fix, .. pushback]);
    }

    // Compat: Go sends the message also if it is empty. Erlang's client eetcd waits for both fields.
    public static IReadOnlyList<HeaderField> StatusFields(GrpcStatus status) =>
        [new(GrpcHeaders.Status, StatusCodeText.Digits(status.Code)), new(GrpcHeaders.Message, StatusMessage.Encode(status.Message ?? ""))];

    private static CallRoute Refuse(CallRouter connection, int httpStatus, GrpcStatus status) =>
        new(connection) { Refusal = new HeaderList(httpStatus, [s_contentType, .. StatusFields(status)]) };
}

using System.Security.Authentication;
using Etcd.Networking;
using Etcd.Protocol.Errors;
using Core = Grpc.Core;

namespace Etcd.Grpc.Client;

/// <summary>Turns what <c>Grpc.Net.Client</c> throws into what callers of this library expect, in the words of Go's client.</summary>
internal static class CallProblem
{
    private const string DeadlineText = "context deadline exceeded";

    // RFC 9113, section 7: the error codes of RST_STREAM.
    private const long RefusedStream = 0x7;
    private const long Cancel = 0x8;
    private const long EnhanceYourCalm = 0xb;
    private const long InadequateSecurity = 0xc;

    /// <summary>The exception to throw instead.</summary>
    /// <param name="isLate">The call's deadline has passed. The connection may report that as another error.</param>
    public static Exception Translate(Core.RpcException problem, bool isLate, CancellationToken cancelledByCaller)
    {
        if (cancelledByCaller.IsCancellationRequested)
            return new OperationCanceledException("the call was cancelled", problem, cancelledByCaller);
        Core.Status status = problem.Status;
        bool isOurs = status.DebugException is not null || status.StatusCode == Core.StatusCode.DeadlineExceeded && status.Detail.Length == 0;
        if (isOurs && (isLate || status.StatusCode == Core.StatusCode.DeadlineExceeded))
            return new RpcException(new GrpcStatus(StatusCode.DeadlineExceeded, DeadlineText), problem);
        return status.DebugException is { } cause
            ? OfTransport(cause, problem)
            : new RpcException(new GrpcStatus((StatusCode)status.StatusCode, status.Detail), problem)
            {
                Fix = problem.Trailers.GetValue(GrpcHeaders.Fix) is { } fix ? Uri.UnescapeDataString(fix) : null,
            };
    }

    private static Exception OfTransport(Exception problem, Core.RpcException call)
    {
        for (Exception? cause = problem; cause is not null; cause = cause.InnerException)
        {
            if (cause is NoConnectionException notConnected)
                return notConnected;
            // The framework's limit for a connection, which includes the TLS handshake. The call has waited for it, and was not sent.
            if (cause is OperationCanceledException { InnerException: TimeoutException })
                return NoConnectionException.WithoutPreface("i/o timeout");
            if (cause is AuthenticationException handshake)
                return HandshakeFailed(handshake);
            if (cause is HttpProtocolException protocol)
                return new RpcException(StreamReset(protocol), call);
        }
        if (problem is HttpRequestException { HttpRequestError: var error })
        {
            switch (error)
            {
                case HttpRequestError.SecureConnectionError:
                    return HandshakeFailed(problem.InnerException ?? problem);
                case HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError or HttpRequestError.VersionNegotiationError:
                    return new NoConnectionException($"connection error: desc = \"{problem.Message}\"", problem);
            }
        }
        // Not an error of the transport, but for example a message that cannot be read.
        if (problem is not (HttpRequestException or IOException or OperationCanceledException or ObjectDisposedException))
            return new RpcException(new GrpcStatus((StatusCode)call.StatusCode, call.Status.Detail), call);
        return new RpcException(new GrpcStatus(StatusCode.Unavailable, $"error reading from server: {Innermost(problem)}"), call);
    }

    private static NoConnectionException HandshakeFailed(Exception problem)
    {
        string reason = TlsAlerts.In(problem) ?? problem.InnerException?.Message ?? problem.Message;
        // An alert is the server's complaint about this side; every other error is this side's complaint about the server.
        ConnectionFault fault = TlsAlerts.In(problem) is not null ? ConnectionFault.ClientNotTrusted
            : SpeaksClearText(problem) ? ConnectionFault.ServerSpeaksClearText
            : problem is AuthenticationException ? ConnectionFault.ServerNotTrusted
            : ConnectionFault.Other;
        string cause = fault == ConnectionFault.ServerSpeaksClearText ? "the server speaks clear text" : reason;
        return new NoConnectionException(fault, cause, $"connection error: desc = \"transport: authentication handshake failed: {reason}\"", problem);
    }

    // The framework does not report more clearly that an answer is not TLS.
    private static bool SpeaksClearText(Exception problem) => problem.Message.Contains("corrupted frame", StringComparison.Ordinal);

    private static GrpcStatus StreamReset(HttpProtocolException protocol) => protocol.ErrorCode switch
    {
        RefusedStream => new(StatusCode.Unavailable, "stream terminated by RST_STREAM with error code: REFUSED_STREAM"),
        Cancel => new(StatusCode.Canceled, "stream terminated by RST_STREAM with error code: CANCEL"),
        EnhanceYourCalm => new(StatusCode.ResourceExhausted, "stream terminated by RST_STREAM with error code: ENHANCE_YOUR_CALM"),
        InadequateSecurity => new(StatusCode.PermissionDenied, "stream terminated by RST_STREAM with error code: INADEQUATE_SECURITY"),
        // A connection that ended without an error code (GOAWAY, EOF) means that the server is gone.
        0 => new(StatusCode.Unavailable, "error reading from server: EOF"),
        _ => new(StatusCode.Internal, "stream terminated: " + protocol.Message),
    };

    private static string Innermost(Exception problem)
    {
        Exception cause = problem;
        while (cause.InnerException is not null)
            cause = cause.InnerException;
        return cause is HttpIOException { HttpRequestError: HttpRequestError.ResponseEnded } ? "EOF" : cause.Message;
    }
}

using Etcd.Client.Connections;
using Etcd.Grpc;
using Etcd.Grpc.Client;
using Etcd.Protocol.Errors;

namespace Etcd.Client;

/// <summary>A call that the server refused or that never got an answer.</summary>
/// <remarks><see cref="Exception.Message"/> is what Go's client prints: etcd's own text for an error etcd has a name for,
/// otherwise <c>rpc error: code = … desc = …</c>. Where no server has answered, it goes on with the endpoint, the step and the cause:
/// <c>context deadline exceeded (code = DeadlineExceeded): 127.0.0.1:2379: connect: connection refused</c>. A permission error goes on with
/// the keys of the request: <c>etcdserver: permission denied: key "/app/color"</c>.</remarks>
public class EtcdClientException : Exception
{
    private readonly string? _cause;

    public EtcdClientException(GrpcStatus status, Exception? innerException = null)
        : this(status, innerException, deniedKeys: null)
    {
    }

    /// <param name="deniedKeys">For a permission error: the keys of the request, with which the message ends.</param>
    internal EtcdClientException(GrpcStatus status, Exception? innerException, string? deniedKeys)
        : base(TextOf(status, innerException) + (deniedKeys is null ? "" : $": {deniedKeys}"), innerException)
    {
        Code = status.Code;
        Description = status.Message;
        Endpoint = (innerException as RpcException)?.Endpoint ?? (innerException?.InnerException as StuckCall)?.Endpoint;
        if (innerException?.InnerException is StuckCall reason)
            (Fault, Step, _cause) = (reason.Fault, reason.Step, reason.Cause);
        MayHaveBeenCarriedOut = Fault is null && !(innerException is NoConnectionException or { InnerException: NoConnectionException }) && LeavesOpen(status);
    }

    /// <summary>An error that this library detects without asking the server.</summary>
    internal EtcdClientException(EtcdError error)
        : base(error.Message)
    {
        Code = error.Code;
        Description = error.Message;
    }

    private protected EtcdClientException(EtcdError error, string message, Exception? innerException)
        : base(message, innerException)
    {
        Code = error.Code;
        Description = error.Message;
    }

    /// <summary>The gRPC status code; compare <see cref="Description"/> too, since old servers used other codes for some texts.</summary>
    public StatusCode Code { get; }

    /// <summary>The server's text, unchanged.</summary>
    public string Description { get; }

    /// <summary>The member that answered with the error or did not answer, as the options name it. If no member could be reached, all of them, with
    /// commas between them. Null if this is not known.</summary>
    public string? Endpoint { get; }

    /// <summary>What failed: <c>resolve</c>, <c>connect</c>, <c>TLS</c> or <c>answer</c>; null if the server answered with an error.</summary>
    public string? Step { get; }

    /// <summary>The reason in a few words, such as <c>connection refused</c>.</summary>
    public string Cause => _cause ?? Description;

    /// <summary>Whether a write may have taken effect in spite of the error. If so, read the key before you repeat it.</summary>
    /// <remarks>False if the request was not sent, or if the server refused it. True if the connection broke, or if the answer did not come in
    /// time.</remarks>
    public bool MayHaveBeenCarriedOut { get; }

    /// <summary>Why no member could be reached; null if one was.</summary>
    public ConnectionFault? Fault { get; }

    /// <summary>There is no connection, and waiting does not help: a setting has to change first.</summary>
    public bool IsLasting => Fault?.IsLasting() ?? false;

    /// <summary>Whether this is the given refusal. Codes differ between versions of etcd, so only the text is compared, without an
    /// explanation that the server has added to it.</summary>
    public bool Is(EtcdError error) => KnownErrors.Matches(Description, error);

    private static bool LeavesOpen(in GrpcStatus status) => status.Code switch
    {
        _ when KnownErrors.Matches(status.Message, EtcdError.TooManyRequests) => false,
        StatusCode.Canceled or StatusCode.Unknown or StatusCode.DeadlineExceeded or StatusCode.Aborted or StatusCode.Internal or StatusCode.DataLoss => true,
        // Without a leader, a member does not accept the request. Every other error of this code can come after the write.
        StatusCode.Unavailable => !KnownErrors.Matches(status.Message, EtcdError.NoLeader),
        // The server's limits are checked before the write, and the client's limit for responses after it.
        StatusCode.ResourceExhausted => status.Message.StartsWith("grpc: received message larger than max", StringComparison.Ordinal),
        // The other cluster has carried it out if the connection changed after its id was checked.
        StatusCode.FailedPrecondition => status.Message.StartsWith(ClusterIdCheck.Mismatch, StringComparison.Ordinal),
        _ => false,
    };

    private static string TextOf(GrpcStatus status, Exception? cause) =>
        cause?.InnerException is StuckCall stuck ? Text(status, stuck)
        : KnownErrors.Contains(status.Message) ? status.Message
        : Text(status);

    private static string Text(in GrpcStatus status, StuckCall stuck) =>
        $"{(status.Code == StatusCode.DeadlineExceeded ? status.Message : "connection error")} (code = {StatusCodeText.Name(status.Code)}): {stuck.Message}";

    // Compat: Go's client reports an expired or cancelled context of its own as the bare text.
    private static string Text(GrpcStatus status) =>
        status is { Code: StatusCode.DeadlineExceeded or StatusCode.Canceled, Message: "context deadline exceeded" or "context canceled" }
            ? status.Message
            : status.ToString();
}

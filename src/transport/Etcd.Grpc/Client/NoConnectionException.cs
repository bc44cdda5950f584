using System.Net.Sockets;
using Etcd.Protocol.Errors;

namespace Etcd.Grpc.Client;

/// <summary>There is no connection to the server, and nothing of the call was sent: trying again is always safe.</summary>
public sealed class NoConnectionException(string problem, Exception? innerException)
    : Exception(problem, innerException)
{
    /// <param name="problem">In the words of Go's client.</param>
    /// <param name="cause">In a few words, for people.</param>
    internal NoConnectionException(ConnectionFault fault, string cause, string problem, Exception? innerException = null)
        : this(problem, innerException)
    {
        Fault = fault;
        Cause = cause;
    }

    /// <summary>The server has sent nothing on a new connection.</summary>
    internal static NoConnectionException WithoutPreface(string cause) =>
        new(ConnectionFault.Silent, cause, $"connection error: desc = \"error reading server preface: {cause}\"");

    internal static NoConnectionException ClosedAfterHandshake() => new(
        ConnectionFault.ClosedAfterHandshake,
        "the server closed the connection after the handshake; it may have rejected the client's certificate",
        "connection error: desc = \"error reading server preface: EOF\"");

    /// <summary>The status grpc-go gives such a call.</summary>
    public GrpcStatus Status => new(StatusCode.Unavailable, Message);

    public ConnectionFault Fault { get; }

    /// <summary>The cause alone, such as <c>connection refused</c>.</summary>
    public string Cause { get; } = problem;

    /// <summary>What was tried: <c>resolve</c>, <c>connect</c> or <c>TLS</c>.</summary>
    public string Step => Fault switch
    {
        ConnectionFault.NoSuchHost => "resolve",
        ConnectionFault.ServerSpeaksTls or ConnectionFault.ServerSpeaksClearText or ConnectionFault.ServerNotTrusted
            or ConnectionFault.ClientNotTrusted or ConnectionFault.ClosedAfterHandshake => "TLS",
        _ when InnerException is SocketException { SocketErrorCode: SocketError.TryAgain } => "resolve",
        _ => "connect",
    };
}

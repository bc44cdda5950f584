using System.Net.Sockets;

namespace Etcd.Networking.Dialling;

/// <summary>The words that Go's dialler has for a connection that was not made. People search for them.</summary>
public static class DialFailure
{
    /// <summary><c>dial tcp 10.0.0.1:2379: connect: connection refused</c> and its like.</summary>
    /// <param name="host">Name or address, without brackets.</param>
    public static string Describe(string host, int port, SocketException error)
    {
        string reason = Reason(host, error);
        return reason.StartsWith("lookup ", StringComparison.Ordinal)
            ? $"dial tcp: {reason}"
            : $"dial tcp {(host.Contains(':', StringComparison.Ordinal) ? $"[{host}]" : host)}:{port}: {reason}";
    }

    /// <summary>The last part of <see cref="Describe"/>; the system's words for rarer errors.</summary>
    public static string Reason(string host, SocketException error) => error.SocketErrorCode switch
    {
        SocketError.HostNotFound or SocketError.NoData or SocketError.TryAgain => $"lookup {host}: no such host",
        SocketError.ConnectionRefused => "connect: connection refused",
        SocketError.TimedOut => "connect: connection timed out",
        SocketError.NetworkUnreachable => "connect: network is unreachable",
        SocketError.HostUnreachable => "connect: no route to host",
        _ => "connect: " + error.Message,
    };
}

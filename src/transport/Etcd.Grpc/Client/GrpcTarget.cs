using System.Net;
using System.Net.Sockets;
using Etcd.Networking.Dialling;

namespace Etcd.Grpc.Client;

/// <summary>Where a channel connects to: a host and port, or a unix socket.</summary>
/// <param name="Host">Name or address, without brackets; for a unix socket the name that certificates are checked against.</param>
/// <param name="Port">0 for a unix socket.</param>
/// <param name="SocketPath">Path of the unix socket, or null.</param>
public sealed record GrpcTarget(string Host, int Port, string? SocketPath = null)
{
    /// <summary>What goes into <c>:authority</c>.</summary>
    internal Uri BaseAddress(bool isTls)
    {
        string scheme = isTls ? "https" : "http";
        string host = SocketPath is not null ? "localhost" : Host.Contains(':') ? $"[{Host}]" : Host;
        return SocketPath is not null ? new Uri($"{scheme}://{host}/") : new Uri($"{scheme}://{host}:{Port}/");
    }

    /// <summary>Opens a connection.</summary>
    /// <exception cref="NoConnectionException">No address accepted the connection.</exception>
    internal async ValueTask<Socket> ConnectAsync(TimeSpan timeout, IWebProxy? proxy, CancellationToken cancellationToken)
    {
        try
        {
            return await new Dialer { Limit = timeout, Proxy = proxy }.ConnectAsync(Remote, cancellationToken).ConfigureAwait(false);
        }
        catch (SocketException problem)
        {
            throw DialProblem(FaultOf(problem), Reason(problem), problem);
        }
    }

    private EndPoint Remote => SocketPath is not null ? new UnixDomainSocketEndPoint(SocketPath) : new DnsEndPoint(Host, Port);

    /// <summary>Opens another connection, to find out what the server speaks.</summary>
    /// <exception cref="SocketException">The address did not accept the connection.</exception>
    internal ValueTask<Socket> DialAsync(IWebProxy? proxy, CancellationToken cancellationToken) =>
        new Dialer { Proxy = proxy }.ConnectAsync(Remote, cancellationToken);

    private NoConnectionException DialProblem(ConnectionFault fault, string reason, Exception problem)
    {
        string what = SocketPath is not null ? $"dial unix {SocketPath}" : $"dial tcp {(Host.Contains(':') ? $"[{Host}]" : Host)}:{Port}";
        string cause = reason[(reason.IndexOf(": ", StringComparison.Ordinal) is var colon and >= 0 ? colon + 2 : 0)..];
        return new NoConnectionException(fault, cause, $"connection error: desc = \"transport: Error while dialing: {what}: {reason}\"", problem);
    }

    private static ConnectionFault FaultOf(SocketException problem) => problem.SocketErrorCode switch
    {
        SocketError.ConnectionRefused or SocketError.AddressNotAvailable => ConnectionFault.Refused,
        SocketError.TimedOut => ConnectionFault.Silent,
        // TryAgain means that the name server failed, not that the name is unknown.
        SocketError.HostNotFound or SocketError.NoData => ConnectionFault.NoSuchHost,
        SocketError.NetworkUnreachable or SocketError.HostUnreachable => ConnectionFault.Unreachable,
        _ => ConnectionFault.Other,
    };

    private string Reason(SocketException problem) => problem.SocketErrorCode switch
    {
        SocketError.TimedOut => "i/o timeout",
        SocketError.TryAgain => $"lookup {Host}: temporary failure in name resolution",
        // A unix socket that does not exist.
        SocketError.AddressNotAvailable when SocketPath is not null => "connect: no such file or directory",
        _ => DialFailure.Reason(Host, problem),
    };
}

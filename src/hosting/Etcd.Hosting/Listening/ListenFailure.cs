using System.Net.Sockets;
using Etcd.Foundation;
using Etcd.Foundation.Platform;
using Etcd.Server.Boot;

namespace Etcd.Hosting.Listening;

/// <summary>An address that cannot be listened on, in Go's words, with the flag that it came from.</summary>
internal static class ListenFailure
{
    private const int FirstOrdinaryPort = 1024;

    private static string AddressCommand => Os.IsLinux ? "ip addr" : Os.IsUnix ? "ifconfig" : "ipconfig";

    /// <param name="flag">With its dashes.</param>
    /// <param name="address"><c>host:port</c>, or the path of a unix socket.</param>
    /// <param name="problem">The socket's, or the web server's around it.</param>
    public static BootException Of(string flag, string address, Exception problem)
    {
        Exception reason = problem;
        while (reason is not SocketException && reason.InnerException is { } inner)
            reason = inner;
        bool isPath = address.StartsWith('/') || !address.Contains(':', StringComparison.Ordinal);
        string message = $"listen {(isPath ? "unix" : "tcp")} {address}: {Describe(reason)}";
        return new BootException(message, Fix(flag, address, isPath, reason), cause: problem);
    }

    private static string Describe(Exception reason) => reason is SocketException socket
        ? "bind: " + socket.SocketErrorCode switch
        {
            SocketError.AddressAlreadyInUse => "address already in use",
            SocketError.AddressNotAvailable => "cannot assign requested address",
            SocketError.AccessDenied => "permission denied",
            _ => socket.Message.ToLowerInvariant(),
        }
        : reason.Message;

    private static string Fix(string flag, string address, bool isPath, Exception reason)
    {
        string port = address[(address.LastIndexOf(':') + 1)..];
        if (reason is DirectoryNotFoundException)
            return $"create it ({ShellLine.Of($"mkdir -p {Path.GetDirectoryName(address)!:path}")}), or choose another path with {flag}";
        return (reason as SocketException)?.SocketErrorCode switch
        {
            SocketError.AddressAlreadyInUse when isPath => $"stop the process that listens there, or choose another path with {flag}",
            SocketError.AddressAlreadyInUse =>
                $"stop the process that listens there ({ListenerCommand(port)} names it), or choose another address with {flag}",
            SocketError.AddressNotAvailable =>
                $"{flag} must name an address of this machine ({AddressCommand} lists them), or 0.0.0.0 for all of them",
            SocketError.AccessDenied when !isPath && !Os.IsUnix =>
                "Hyper-V, WSL or another program has reserved that port (netsh int ipv4 show excludedportrange protocol=tcp lists "
                    + $"reserved ranges); choose another port with {flag}",
            SocketError.AccessDenied when !isPath && ushort.TryParse(port, out ushort number) && number < FirstOrdinaryPort =>
                $"ports below {FirstOrdinaryPort} need AmbientCapabilities=CAP_NET_BIND_SERVICE and "
                    + $"CapabilityBoundingSet=CAP_NET_BIND_SERVICE in the unit file; or choose another port with {flag}",
            _ => $"choose another address with {flag}",
        };
    }

    private static string ListenerCommand(string port) =>
        Os.IsLinux ? ShellLine.Of($"ss -ltnp {$"sport = :{port}"}")
        : Os.IsUnix ? ShellLine.Of($"lsof -nP -iTCP:{port} -sTCP:LISTEN")
        : ShellLine.Of($"netstat -ano | findstr :{port}");
}

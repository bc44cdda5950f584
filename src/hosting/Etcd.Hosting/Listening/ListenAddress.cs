using System.Net;
using System.Net.Sockets;
using System.Text;
using Etcd.Networking.Sockets;

namespace Etcd.Hosting.Listening;

/// <summary>Turns a listen URL into what a socket binds to.</summary>
internal static class ListenAddress
{
    /// <summary>Of <c>sun_path</c>, without the zero at its end.</summary>
    private const int LongestUnixPathBytes = 107;

    public static EndPoint Of(Uri url)
    {
        if (IsUnix(url))
            return new UnixDomainSocketEndPoint(UnixPath(url));
        return new IPEndPoint(AddressOf(url) ?? throw new FormatException($"expected IP in URL for binding ({url})"), url.Port);
    }

    /// <returns>Null if the host is a name. Go binds "localhost" to the IPv4 loopback address.</returns>
    public static IPAddress? AddressOf(Uri url) =>
        url.Host is "localhost" ? IPAddress.Loopback : HostAddresses.TryParse(url.IdnHost, out IPAddress? address) ? address : null;

    /// <summary>Whether a URL resolves to one of these listeners of this machine. False for a name that does not resolve.</summary>
    public static async Task<bool> LeadsToAsync(string url, IEnumerable<Uri> listeners, CancellationToken cancellationToken)
    {
        if (!Uri.TryCreate(url, UriKind.Absolute, out Uri? target) || IsUnix(target))
            return false;
        try
        {
            IPAddress[] found = await HostAddresses.ResolveAsync(target.IdnHost, cancellationToken);
            return listeners.Where(listener => listener.Port == target.Port).Select(AddressOf).OfType<IPAddress>()
                .Any(own => HostAddresses.IsWildcard(own) ? found.Any(IsLocal) : found.Contains(own));
        }
        catch (SocketException)
        {
            return false;
        }
    }

    public static bool IsUnix(Uri url) => url.Scheme is "unix" or "unixs";

    /// <summary>What a message calls the address: <c>host:port</c> or a path.</summary>
    public static string Print(Uri url) => IsUnix(url) ? UnixPath(url) : $"{url.Host}:{url.Port}";

    /// <returns>Null, or why no socket can have this path.</returns>
    public static string? CheckUnixPath(Uri url)
    {
        string path = UnixPath(url);
        int bytes = Encoding.UTF8.GetByteCount(path);
        return path.Length == 0 ? "the URL has no path"
            : bytes > LongestUnixPathBytes ? $"the path of a unix socket has at most {LongestUnixPathBytes} bytes, and {path} has {bytes}"
            : null;
    }

    /// <summary>Asks the routing table, without sending anything: a socket reaches an address of this machine from that address.</summary>
    private static bool IsLocal(IPAddress address)
    {
        try
        {
            using var socket = new Socket(address.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
            socket.Connect(address, port: 1);
            return IPAddress.IsLoopback(address) || ((IPEndPoint)socket.LocalEndPoint!).Address.Equals(address);
        }
        catch (SocketException)
        {
            return false;
        }
    }

    /// <summary>Compat: etcd takes the text after <c>unix://</c>, host:port and all, as a file name; <c>unix:/path</c> is the same as
    /// <c>unix:///path</c>.</summary>
    private static string UnixPath(Uri url)
    {
        string rest = url.OriginalString[(url.OriginalString.IndexOf(':', StringComparison.Ordinal) + 1)..];
        return rest.StartsWith("//", StringComparison.Ordinal) ? rest[2..] : rest;
    }
}

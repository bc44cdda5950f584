using System.Net;
using System.Net.Sockets;
using System.Text;
using Etcd.Foundation.GoText;

namespace Etcd.Networking.Dialling;

/// <summary>Reaches a server through an HTTP proxy's <c>CONNECT</c> (RFC 9110 §9.3.6), as Go's gRPC does.</summary>
internal static class ProxyTunnel
{
    private const int MostHeaderBytes = 16 * 1024;

    /// <summary>Compat: gRPC asks for the proxy of https, whether or not it speaks TLS.</summary>
    /// <returns>Null if the server is reached directly.</returns>
    public static Uri? ProxyFor(IWebProxy proxies, DnsEndPoint server) =>
        Uri.TryCreate($"https://{Authority(server)}", UriKind.Absolute, out Uri? url) && !proxies.IsBypassed(url)
            ? proxies.GetProxy(url)
            : null;

    /// <param name="socket">Connected to the proxy. Afterwards it leads to the server.</param>
    /// <exception cref="SocketException">The proxy does not open the tunnel; the message is its response.</exception>
    public static async Task OpenAsync(Socket socket, DnsEndPoint server, NetworkCredential? user, CancellationToken cancellationToken)
    {
        string login = user is null
            ? ""
            : $"Proxy-Authorization: Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user.UserName}:{user.Password}"))}\r\n";
        string target = Authority(server);
        await socket.SendAsync(Encoding.UTF8.GetBytes($"CONNECT {target} HTTP/1.1\r\nHost: {target}\r\n{login}\r\n"), cancellationToken);
        byte[] head = new byte[MostHeaderBytes];
        int count = 0;
        // Byte by byte: what follows the headers is the server's.
        while (!head.AsSpan(0, count).EndsWith("\r\n\r\n"u8))
        {
            if (count == head.Length || await socket.ReceiveAsync(head.AsMemory(count++, 1), cancellationToken) == 0)
                throw new SocketException((int)SocketError.ProtocolNotSupported, "no HTTP response");
        }
        string status = Encoding.ASCII.GetString(head, 0, count).Split('\r')[0];
        if (status.Split(' ') is not [_, ['2', _, _], ..])
            throw new SocketException((int)SocketError.AccessDenied, GoQuote.Of(status));
    }

    private static string Authority(DnsEndPoint server) =>
        server.Host.Contains(':') ? $"[{server.Host}]:{server.Port}" : $"{server.Host}:{server.Port}";
}

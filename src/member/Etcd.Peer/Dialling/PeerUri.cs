using System.Diagnostics.CodeAnalysis;

namespace Etcd.Peer.Dialling;

/// <summary>Turns peer URLs into what an HTTP client understands.</summary>
/// <remarks><c>unix://name:port</c> is a socket file <c>name:port</c>, as etcd has it. It travels through the HTTP client as a host name
/// with an ending of its own, so that connections to it are never mixed up with those to a host of that name.</remarks>
internal static class PeerUri
{
    private const string SocketEnding = ".unix-socket.invalid";

    /// <param name="peerUrl">As members announce it.</param>
    /// <param name="path">Begins with a slash.</param>
    public static bool TryMake(string peerUrl, string path, [NotNullWhen(true)] out Uri? uri)
    {
        uri = null;
        if (!Uri.TryCreate(peerUrl, UriKind.Absolute, out Uri? peer) || peer.Host.Length == 0)
            return false;
        (string scheme, string ending) = peer.Scheme switch
        {
            "http" or "https" => (peer.Scheme, ""),
            "unix" => ("http", SocketEnding),
            "unixs" => ("https", SocketEnding),
            _ => ("", ""),
        };
        if (scheme.Length == 0)
            return false;
        string port = peer.Port > 0 ? $":{peer.Port}" : "";
        // Host leaves out the zone of a link-local address.
        string host = peer.HostNameType == UriHostNameType.IPv6 ? $"[{peer.IdnHost}]" : peer.Host;
        return Uri.TryCreate($"{scheme}://{host}{ending}{port}{path}", UriKind.Absolute, out uri);
    }

    /// <summary>The socket file that stands for a host name that <see cref="TryMake"/> made; null for a real host.</summary>
    public static string? SocketFile(string host, int port) =>
        host.EndsWith(SocketEnding, StringComparison.Ordinal) ? $"{host[..^SocketEnding.Length]}:{port}" : null;

    public static bool IsSocket(Uri uri) => uri.Host.EndsWith(SocketEnding, StringComparison.Ordinal);
}

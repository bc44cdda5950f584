using System.Net.Sockets;

namespace Etcd.Pki.Remote;

/// <summary>The words that Go's dialler has for a connection that was not made.</summary>
public static class DialFailure
{
    /// <inheritdoc cref="Networking.Dialling.DialFailure.Describe"/>
    public static string Describe(string host, int port, SocketException error) => Networking.Dialling.DialFailure.Describe(host, port, error);
}

using System.Net;
using Etcd.Hosting.Configuration;
using Etcd.Networking.Sockets;
using Etcd.Server;
using Etcd.Store.V2;

namespace Etcd.Hosting.Listening;

/// <summary>Tells whether a caller of the peer port could read all data at the client port without any credentials.</summary>
internal sealed class OpenData(ServerOptions options, IMember member)
{
    /// <inheritdoc cref="HasOpenListener"/>
    public bool IsOpenTo(IPAddress? called, IPAddress? caller) =>
        !member.Auth.Current.Enabled && member.V2.ValueOf(V2Path.AuthEnabled) != "true" && HasOpenListener(options, called, caller);

    /// <param name="called">The address of this machine that the caller has reached; null on a unix socket, as is the caller's.</param>
    internal static bool HasOpenListener(ServerOptions options, IPAddress? called, IPAddress? caller)
    {
        bool isOnThisMachine = caller is null || IPAddress.IsLoopback(caller);
        return options.ListenClientUrls
            .Where(url => !TransportPolicies.IsSecure(url) || !options.ClientTls.Settings.DemandsClientCertificate)
            .Any(url => ListenAddress.IsUnix(url) ? caller is null
                : isOnThisMachine || (ListenAddress.AddressOf(url) is { } own && (HostAddresses.IsWildcard(own) || own.Equals(called))));
    }
}

using System.Net;
using System.Net.Sockets;
using Etcd.Hosting.Configuration;
using Etcd.Hosting.Listening;
using Etcd.Networking.Sockets;
using Etcd.Proxy.Calls;
using Etcd.Proxy.Gateway;
using Etcd.Server.Boot;

namespace Etcd.App.Commands.GrpcProxy;

/// <summary>Which settings of a gRPC proxy cannot work together. Refusals are thrown as <see cref="BootException"/>.</summary>
internal static class GrpcProxyRules
{
    public static void Check(GrpcProxySettings settings)
    {
        GrpcProxyOptions proxy = settings.Proxy;
        if (proxy.ResolverPrefix.Length > 0 && proxy.ResolverTtl < 1)
            throw new BootException($"invalid resolver-ttl {proxy.ResolverTtl}", "--resolver-prefix needs --resolver-ttl, in seconds");
        if (proxy.ResolverPrefix.Length == 0 && proxy.ResolverTtl > 0)
            throw new BootException("invalid resolver-prefix \"\"", "--resolver-ttl needs --resolver-prefix");
        if (proxy.ResolverPrefix.Length > 0 && proxy.AdvertiseClientUrl.Length == 0)
            throw new BootException("invalid advertise-client-url \"\"", "it is what --resolver-prefix makes known");
        if (settings.AutoTls && settings.SelfSignedYears == 0)
            throw new BootException("selfSignedCertValidity is invalid,it should be greater than 0", "--self-signed-cert-validity is a number of years");
        if (settings.LeasingPrefix.Length > 0)
        {
            throw new BootException(
                "--experimental-leasing-prefix is not implemented in this proxy",
                "leave it out: linearizable reads are then answered by the members; --experimental-serializable-ordering gives serializable reads that never go back");
        }
    }

    public static async Task<IPEndPoint> ListenAddressAsync(string text)
    {
        if (!HostPort.TryParse(text, out HostPort? listen))
            throw new BootException($"listen tcp: address {text}: missing port in address", "write --listen-addr host:port");
        if (listen.Host.Length == 0)
            return new IPEndPoint(IPAddress.IPv6Any, listen.Port); // Compat: ":23790" is every address.
        try
        {
            return new IPEndPoint((await HostAddresses.ResolveAsync(listen.Host, CancellationToken.None))[0], listen.Port);
        }
        catch (SocketException unknown)
        {
            throw new BootException($"listen tcp: lookup {listen.Host}: no such host", "--listen-addr must be an address of this machine", cause: unknown);
        }
    }

    public static Uri MetricsUrl(string text, bool hasCertificate)
    {
        // Compat: "http://:23791" is every address.
        if (EndpointUrls.TryParse(text.Replace("://:", "://0.0.0.0:", StringComparison.Ordinal), out IReadOnlyList<Uri> urls) is not null
            || urls.Count != 1)
            throw new BootException($"cannot parse \"{text}\"", "--metrics-addr is a URL: http://127.0.0.1:23791");
        return TransportPolicies.IsSecure(urls[0]) && !hasCertificate
            ? throw new BootException($"cannot listen on TLS for {urls[0].Authority}: KeyFile and CertFile are not presented", "give --cert-file and --key-file, or --auto-tls, or write http://")
            : urls[0];
    }
}

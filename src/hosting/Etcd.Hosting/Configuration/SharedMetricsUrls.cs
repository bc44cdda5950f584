using System.Net;
using Etcd.Hosting.Listening;
using Etcd.Networking.Sockets;

namespace Etcd.Hosting.Configuration;

/// <summary>Carries <c>--listen-metrics-urls</c> from a member to a new one, which has another address. These ports need no certificate,
/// so the new member never opens one to another network than the old member did.</summary>
internal static class SharedMetricsUrls
{
    public const string Flag = "listen-metrics-urls";

    /// <summary>The name in a cluster's settings, also in archives. Under the flag's name, sharp.7 would copy the value as it is.</summary>
    public const string Key = "by-address:" + Flag;

    /// <summary>Only the member's machine can reach it.</summary>
    public const string Default = "http://127.0.0.1:2381";

    /// <summary>Stands for the address that the member advertises. A listener's host is never a name.</summary>
    private const string OwnHost = "member";

    /// <returns>Empty if the member has no such port.</returns>
    public static string Describe(ServerOptions options)
    {
        IPAddress?[] advertised = [.. options.AdvertiseClientUrls.Concat(options.InitialAdvertisePeerUrls).Select(ListenAddress.AddressOf)];
        return string.Join(',', options.ListenMetricsUrls.Where(static url => !ListenAddress.IsUnix(url)).Select(url =>
            ListenAddress.AddressOf(url) is { } host && !HostAddresses.IsWildcard(host) && !IPAddress.IsLoopback(host)
                && advertised.Contains(host)
                ? $"{url.Scheme}://{OwnHost}:{url.Port}"
                : EndpointUrls.Print(url)));
    }

    /// <summary>Turns the result of <see cref="Describe"/> into the flag's value for a new member.</summary>
    /// <param name="address">The new member's IP address or host name.</param>
    /// <param name="used">Where this machine listens already, or the new member will.</param>
    /// <param name="skip">Gets the reason for each URL that is left out.</param>
    public static string Adapt(string described, string address, IReadOnlyList<IPEndPoint> used, Action<string> skip)
    {
        List<string> urls = [];
        foreach (string text in described.Split(',', StringSplitOptions.RemoveEmptyEntries))
        {
            if (!Uri.TryCreate(text, UriKind.Absolute, out Uri? url) || url.Scheme is not ("http" or "https"))
                skip("the cluster's value is malformed");
            else if (HostFor(url, address) is not { } host)
                skip($"the cluster serves metrics on port {url.Port} of an address whose counterpart on this machine is unknown");
            else if (used.Any(other => other.Port == url.Port && Overlap(other.Address, host)))
                skip($"the cluster serves metrics on port {url.Port}, which is in use on this machine");
            else
                urls.Add($"{url.Scheme}://{new IPEndPoint(host, url.Port)}");
        }
        return string.Join(',', urls.Distinct(StringComparer.Ordinal));
    }

    private static IPAddress? HostFor(Uri url, string address)
    {
        IPAddress? own = address == "localhost" ? IPAddress.Loopback : IPAddress.TryParse(address, out IPAddress? parsed) ? parsed : null;
        return url.Host == OwnHost ? own : ListenAddress.AddressOf(url) switch
        {
            // Members on loopback addresses share a machine, so each takes its own.
            { } host when IPAddress.IsLoopback(host) => own is not null && IPAddress.IsLoopback(own) ? own : host,
            { } host when HostAddresses.IsWildcard(host) => host,
            _ => null,
        };
    }

    private static bool Overlap(IPAddress one, IPAddress other) =>
        one.Equals(other) || HostAddresses.IsWildcard(one) || HostAddresses.IsWildcard(other);
}

using System.Net.NetworkInformation;

namespace Etcd.Foundation.Platform;

/// <summary>The name servers and domains of the network cards.</summary>
public static class WindowsDns
{
    /// <returns>Lines of resolv.conf(5); none on other systems.</returns>
    public static IEnumerable<string> AsResolvConf()
    {
        if (!OperatingSystem.IsWindows())
            return [];
        try
        {
            IPInterfaceProperties[] cards = [.. NetworkInterface.GetAllNetworkInterfaces()
                .Where(static card => card.OperationalStatus == OperationalStatus.Up).Select(static card => card.GetIPProperties())];
            // A card without servers lists three site-local addresses, at which nobody responds.
            return cards.SelectMany(static card => card.DnsAddresses).Where(static server => !server.IsIPv6SiteLocal).Distinct()
                .Select(static server => $"nameserver {server}")
                .Append($"search {string.Join(' ', cards.Select(static card => card.DnsSuffix))}");
        }
        catch (NetworkInformationException)
        {
            return [];
        }
    }
}

using System.Globalization;
using Etcd.Foundation.Platform;

namespace Etcd.Hosting.Configuration;

/// <summary>The address under which other machines most likely reach this one: that of the interface with the default route.</summary>
internal static class DefaultHost
{
    private const string RoutesFile = "/proc/net/route";
    private const int DestinationColumn = 1, MetricColumn = 6;

    /// <summary>Compat: a server that listens on all addresses and was not told what to advertise tells others this address, not
    /// "localhost", which would lead them to themselves.</summary>
    public static void Advertise(ServerOptions options, List<Notice> notices, Func<string?> find)
    {
        bool forPeers = IsEverywhere(options.ListenPeerUrls) && IsDefault(options.InitialAdvertisePeerUrls, 2380);
        bool forClients = IsEverywhere(options.ListenClientUrls) && IsDefault(options.AdvertiseClientUrls, 2379);
        if ((!forPeers && !forClients) || find() is not { } host)
            return;
        if (forPeers)
            options.InitialAdvertisePeerUrls = [WithHost(options.InitialAdvertisePeerUrls[0], host, options.ListenPeerUrls[0].Port)];
        if (forClients)
            options.AdvertiseClientUrls = [WithHost(options.AdvertiseClientUrls[0], host, options.ListenClientUrls[0].Port)];
        notices.Add(Notice.Info($"detected default host for advertise: {host}"));
    }

    /// <returns>Null if the machine has no default route.</returns>
    public static string? Find()
    {
        if (!File.Exists(RoutesFile))
            return null;
        // Iface Destination Gateway Flags RefCnt Use Metric …, numbers in hex.
        string? name = File.ReadLines(RoutesFile).Skip(1)
            .Select(static line => line.Split('\t', StringSplitOptions.TrimEntries))
            .Where(static route => route.Length > MetricColumn && route[DestinationColumn] == "00000000")
            .MinBy(static route => int.Parse(route[MetricColumn], CultureInfo.InvariantCulture))?[0];
        return name is null ? null : LinuxSockets.IPv4Of(name)?.ToString();
    }

    // Compat: Go looks for this one spelling, and so keeps "localhost" for [::].
    private static bool IsEverywhere(IReadOnlyList<Uri> urls) => urls is [{ Host: "0.0.0.0" }, ..];

    // Not https: a certificate for "localhost" would not cover the machine's address.
    private static bool IsDefault(IReadOnlyList<Uri> urls, int port) =>
        urls is [{ Scheme: "http", Host: "localhost" } only] && only.Port == port;

    private static Uri WithHost(Uri url, string host, int port) => new(string.Create(CultureInfo.InvariantCulture, $"{url.Scheme}://{host}:{port}"));
}

using System.Net;
using System.Net.Sockets;
using Etcd.Hosting.Configuration;
using Etcd.Networking.Sockets;
using Etcd.Server.Boot;

namespace Etcd.Hosting.Listening;

/// <summary>Takes every address that the flags name before anything else happens, so that a taken one costs nothing but a message.</summary>
internal static class ReservedListeners
{
    /// <exception cref="BootException">An address cannot be listened on; names it and its flag.</exception>
    public static ListenSockets Take(ServerOptions options) => Take(options.SocketReusePort, [OfPeers(options), .. OfClients(options)]);

    /// <summary>Takes only the peer addresses, for a pod, which responds to probes on the others while it starts.</summary>
    public static ListenSockets TakeForPeers(ServerOptions options) => Take(options.SocketReusePort, OfPeers(options));

    /// <summary>Takes the addresses that <see cref="TakeForPeers"/> has left out.</summary>
    public static void AddForClients(ListenSockets sockets, ServerOptions options) => Add(sockets, OfClients(options));

    /// <inheritdoc cref="Take(ServerOptions)"/>
    public static ListenSockets Take(bool isShared, params IEnumerable<(string Flag, IReadOnlyList<Uri> Urls)> listeners) =>
        Add(new ListenSockets(isShared), listeners);

    /// <summary>For the settings of a running member, whose ports cannot be taken.</summary>
    /// <exception cref="BootException">Two flags name the same port on the same address.</exception>
    public static void RejectOverlaps(ServerOptions options)
    {
        var flags = new Dictionary<EndPoint, string>();
        foreach ((string flag, IReadOnlyList<Uri> urls) in OfClients(options).Prepend(OfPeers(options)))
        {
            foreach (Uri url in urls.Where(static url => !ListenAddress.IsUnix(url) && url.Port > 0))
            {
                if (!flags.TryAdd(ListenAddress.Of(url), flag) && flags[ListenAddress.Of(url)] is var other && other != flag)
                    throw SameAddress(url, other, flag);
            }
        }
    }

    private static BootException SameAddress(Uri url, string first, string second) =>
        new($"listen tcp {ListenAddress.Print(url)}: {first} and {second} name the same address", $"give {second} a port of its own");

    private static (string, IReadOnlyList<Uri>) OfPeers(ServerOptions options) => ("--listen-peer-urls", options.ListenPeerUrls);

    private static (string, IReadOnlyList<Uri>)[] OfClients(ServerOptions options) =>
    [
        ("--listen-client-urls", options.ListenClientUrls), ("--listen-client-http-urls", options.ListenClientHttpUrls),
        ("--listen-metrics-urls", options.ListenMetricsUrls), ("--statefulset-password-urls", options.Pod.PasswordUrls),
    ];

    private static ListenSockets Add(ListenSockets sockets, IEnumerable<(string Flag, IReadOnlyList<Uri> Urls)> listeners)
    {
        var flags = new Dictionary<EndPoint, string>();
        (string Flag, Uri Url)[] all = [.. listeners.SelectMany(static each => each.Urls.Select(url => (each.Flag, url)))];
        int[] portsOfIPv6 = [.. all.Where(static each => IsIPv6(each.Url)).Select(static each => each.Url.Port)];
        try
        {
            foreach ((string flag, Uri url) in all)
                Reserve(sockets, flags, flag, url, leavesIPv6: !IsIPv6(url) && url.Port > 0 && portsOfIPv6.Contains(url.Port));
            return sockets;
        }
        catch
        {
            sockets.Dispose();
            throw;
        }
    }

    private static bool IsIPv6(Uri url) =>
        !ListenAddress.IsUnix(url) && ListenAddress.AddressOf(url)?.AddressFamily == AddressFamily.InterNetworkV6;

    private static void Reserve(ListenSockets sockets, Dictionary<EndPoint, string> flags, string flag, Uri url, bool leavesIPv6)
    {
        string name = ListenAddress.Print(url);
        if (ListenAddress.IsUnix(url) && ListenAddress.CheckUnixPath(url) is { } problem)
            throw new BootException($"listen unix {name}: {problem}", $"choose another path with {flag}");
        EndPoint address = ListenAddress.Of(url);
        bool isChosenByKernel = address is IPEndPoint { Port: 0 };
        if (flags.TryGetValue(address, out string? other) && (other == flag || !isChosenByKernel))
        {
            // URLs of one flag may share an address: https and http on one port.
            if (other == flag)
                return;
            throw SameAddress(url, other, flag);
        }
        // The kernel would reject the second one only when it listens, after the member has started.
        if (!sockets.IsShared && !isChosenByKernel && FindOverlap(flags, address) is { } overlap)
        {
            throw new BootException(
                $"listen tcp {name}: bind: address already in use: it overlaps {overlap}",
                $"leave one of the two addresses out, or give {flag} another port");
        }
        try
        {
            sockets.Reserve(address, leavesIPv6);
            flags[address] = flag;
        }
        catch (Exception refused) when (refused is SocketException or IOException or UnauthorizedAccessException)
        {
            throw ListenFailure.Of(flag, name, refused);
        }
    }

    private static string? FindOverlap(Dictionary<EndPoint, string> flags, EndPoint address) => flags
        .Where(entry => entry.Key is IPEndPoint own && address is IPEndPoint wanted && (Covers(own, wanted) || Covers(wanted, own)))
        .Select(static entry => $"{entry.Key} of {entry.Value}").FirstOrDefault();

    /// <summary>0.0.0.0 leaves IPv6 to a URL that has the same port.</summary>
    private static bool Covers(IPEndPoint wildcard, IPEndPoint other) =>
        wildcard.Port == other.Port && HostAddresses.IsWildcard(wildcard.Address)
        && (wildcard.AddressFamily == AddressFamily.InterNetworkV6 || other.AddressFamily == AddressFamily.InterNetwork);
}

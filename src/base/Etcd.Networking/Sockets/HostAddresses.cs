using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Net.Sockets;

namespace Etcd.Networking.Sockets;

/// <summary>What the host of a URL or of <c>host:port</c> stands for, by Go's rules: one value for all spellings of an address.</summary>
public static class HostAddresses
{
    /// <param name="host">An IPv6 address may have brackets, and a zone after <c>%</c> or, as in URLs, after <c>%25</c>.</param>
    public static bool TryParse(string host, [NotNullWhen(true)] out IPAddress? address)
    {
        bool isAddress = IPAddress.TryParse(host.Trim('[', ']').Replace("%25", "%", StringComparison.Ordinal), out address);
        address = isAddress ? Plain(address!) : null;
        return isAddress;
    }

    /// <summary>A socket for both families shows IPv4 addresses as <c>::ffff:a.b.c.d</c>; this is the IPv4 address again.</summary>
    public static IPAddress Plain(IPAddress address) => address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;

    /// <inheritdoc cref="Plain(IPAddress)"/>
    public static EndPoint? Plain(EndPoint? place) =>
        place is IPEndPoint { Address.IsIPv4MappedToIPv6: true } mapped ? new IPEndPoint(mapped.Address.MapToIPv4(), mapped.Port) : place;

    /// <summary><c>0.0.0.0</c> or <c>::</c>. To a listener, both mean every address of both families.</summary>
    public static bool IsWildcard(IPAddress address) => address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any);

    /// <summary>The addresses of a name, those of IPv4 first, which is the one that Go takes; of an address, itself.</summary>
    /// <exception cref="SocketException">The name is unknown.</exception>
    public static async Task<IPAddress[]> ResolveAsync(string host, CancellationToken cancellationToken)
    {
        // The system's resolver throws for wildcards.
        if (TryParse(host, out IPAddress? address))
            return [address];
        IPAddress[] found = await System.Net.Dns.GetHostAddressesAsync(host, cancellationToken);
        return found.Length > 0
            ? [.. found.OrderBy(static each => each.AddressFamily != AddressFamily.InterNetwork)]
            : throw new SocketException((int)SocketError.HostNotFound);
    }
}

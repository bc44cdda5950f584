using System.Net;
using System.Net.Sockets;
using Etcd.Networking.Dialling;
using Etcd.Networking.Sockets;

namespace Etcd.Server.Peers;

/// <summary>Connects to other members from the address by which they know this one: they accept a certificate only from there.</summary>
/// <param name="Address">Null if the member is not known by an address.</param>
/// <param name="Name">The host name by which it is known instead. With neither, the system chooses.</param>
public sealed record PeerSource(IPAddress? Address = null, string? Name = null)
{
    private static readonly TimeSpan s_lookupLimit = TimeSpan.FromMilliseconds(500);

    /// <param name="isForPolling">As <see cref="Dialer.IsForPolling"/>.</param>
    /// <exception cref="SocketException">The name is unknown, or nobody responds.</exception>
    public async ValueTask<Socket> ConnectAsync(EndPoint target, bool isForPolling, CancellationToken cancellationToken)
    {
        IPAddress? local = Address;
        if (local is null && Name is not null && target is DnsEndPoint remote)
        {
            // At each connection, because both names may have moved.
            IPAddress[][] found = await Task.WhenAll(LookUpAsync(Name, cancellationToken), LookUpAsync(remote.Host, cancellationToken));
            local = Choose(found[0].Where(IsLocal), found[1]);
        }
        return await new Dialer { LocalAddress = local, IsForPolling = isForPolling }.ConnectAsync(target, cancellationToken);
    }

    /// <summary>Whether this machine has that address.</summary>
    public static bool IsLocal(IPAddress address)
    {
        try
        {
            using var probe = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            probe.Bind(new IPEndPoint(address, 0));
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    /// <summary>Debian gives a machine's own name the address 127.0.1.1, from which no other machine can be reached.</summary>
    /// <returns>Null if none of <paramref name="own"/> reaches the target.</returns>
    internal static IPAddress? Choose(IEnumerable<IPAddress> own, IPAddress[] target) => own.FirstOrDefault(address =>
        !address.IsIPv6LinkLocal
        && target.Any(other => other.AddressFamily == address.AddressFamily)
        && target.Where(other => other.AddressFamily == address.AddressFamily)
            .All(other => IPAddress.IsLoopback(other) == IPAddress.IsLoopback(address)));

    private static async Task<IPAddress[]> LookUpAsync(string host, CancellationToken cancellationToken)
    {
        try
        {
            return await HostAddresses.ResolveAsync(host, cancellationToken).WaitAsync(s_lookupLimit, cancellationToken);
        }
        catch (Exception unknown) when (unknown is SocketException or TimeoutException or ArgumentException)
        {
            return [];
        }
    }
}

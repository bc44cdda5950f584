using System.Net;
using System.Net.Sockets;
using Etcd.Networking.Dns;

namespace Etcd.Tls.Verification;

/// <summary>Asks DNS; a seam, so that tests have names without a network.</summary>
public interface INameLookup
{
    /// <summary>All names of an address; empty if it has none, or no name server answers.</summary>
    Task<IReadOnlyList<string>> NamesAsync(IPAddress address, CancellationToken cancellationToken);

    /// <summary>The addresses of a name.</summary>
    /// <exception cref="SocketException">None, or no answer.</exception>
    Task<IReadOnlyList<IPAddress>> AddressesAsync(string name, CancellationToken cancellationToken);
}

/// <summary>The machine's resolver.</summary>
/// <param name="dns">Asked for all names of an address: the system's own call tells one.</param>
internal sealed class SystemNameLookup(DnsClient dns) : INameLookup
{
    public async Task<IReadOnlyList<string>> NamesAsync(IPAddress address, CancellationToken cancellationToken)
    {
        Task<IReadOnlyList<string>> published = Task.Run(() => PublishedNames(address), CancellationToken.None); // Ends by its own limits.
        List<string> names = [];
        try
        {
            IPHostEntry entry = await System.Net.Dns.GetHostEntryAsync(address.ToString(), cancellationToken);
            names.AddRange([entry.HostName, .. entry.Aliases]); // The hosts file counts, too.
        }
        catch (SocketException)
        {
            // DNS may know the address all the same.
        }
        return [.. names.Union(await published.WaitAsync(cancellationToken), StringComparer.OrdinalIgnoreCase)];
    }

    public async Task<IReadOnlyList<IPAddress>> AddressesAsync(string name, CancellationToken cancellationToken) =>
        await System.Net.Dns.GetHostAddressesAsync(name, cancellationToken);

    private IReadOnlyList<string> PublishedNames(IPAddress address)
    {
        try
        {
            return dns.LookupNames(address);
        }
        catch (DnsLookupException)
        {
            return []; // The hosts file may know it.
        }
    }
}

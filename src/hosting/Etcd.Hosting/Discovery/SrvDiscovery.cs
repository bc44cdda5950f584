using System.Net;
using System.Net.Sockets;
using Etcd.Foundation.Logging;
using Etcd.Hosting.Configuration;
using Etcd.Networking.Dns;
using Etcd.Networking.Sockets;
using Etcd.Server.Boot;

namespace Etcd.Hosting.Discovery;

/// <summary>Reads the members of a cluster from DNS (<c>--discovery-srv</c>, docs/formats/peer.md#dns-discovery).</summary>
internal sealed class SrvDiscovery(ServerOptions options, Func<string, IReadOnlyList<SrvTarget>> lookup, Logger log)
{
    private string Domain => options.Discovery.SrvDomain;

    /// <returns>The members in the form of <c>--initial-cluster</c>: this one under its name, the others under numbers.</returns>
    /// <exception cref="BootException">There are no records, or none is of this member.</exception>
    public async Task<string> FindAsync(bool isMember, CancellationToken cancellationToken)
    {
        string suffix = options.Discovery.SrvName.Length > 0 ? "-" + options.Discovery.SrvName : "";
        Dictionary<IPEndPoint, Uri> own = await ResolveOwnAsync(cancellationToken);
        (List<string> secure, string? secureProblem) = await FindAsync($"etcd-server-ssl{suffix}", "https", own, cancellationToken);
        (List<string> clear, string? clearProblem) = await FindAsync($"etcd-server{suffix}", "http", own, cancellationToken);
        if (secure.Count + clear.Count == 0)
        {
            throw new BootException(
                $"error setting up initial cluster: {secureProblem}; {clearProblem}",
                $"publish an SRV record of _etcd-server{suffix}._tcp.{Domain} (or _etcd-server-ssl{suffix} for TLS) for each member, with its host name and peer port");
        }
        foreach (string member in secure.Concat(clear))
            log.Info("got bootstrap from DNS for etcd-server", ("node", member));
        if (isMember && !secure.Concat(clear).Any(member => member.StartsWith(options.Member.Name + "=", StringComparison.Ordinal)))
        {
            throw new BootException(
                $"error setting up initial cluster: cannot find local etcd member \"{options.Member.Name}\" in SRV records",
                $"--initial-advertise-peer-urls ({string.Join(',', options.InitialAdvertisePeerUrls.Select(EndpointUrls.Print))}) must lead to the address and port of one of the records");
        }
        return string.Join(',', secure.Concat(clear));
    }

    private async Task<(List<string> Members, string? Problem)> FindAsync(string service, string scheme, Dictionary<IPEndPoint, Uri> own, CancellationToken cancellationToken)
    {
        string name = $"_{service}._tcp.{Domain}";
        List<string> members = [];
        string? problem = null;
        int number = 0;
        try
        {
            foreach (SrvTarget record in await Task.Run(() => lookup(name), cancellationToken))
            {
                if (await ResolveAsync(record.Target, record.Port, cancellationToken) is not { } address)
                {
                    problem = $"lookup {record.Target}: no such host";
                    continue;
                }
                bool isOwn = own.TryGetValue(address, out Uri? advertised);
                string url = $"{scheme}://{record.Target}:{record.Port}";
                string memberName = isOwn ? options.Member.Name : number++.ToString();
                if (isOwn && advertised!.Scheme != scheme)
                    problem = $"bootstrap at {url} from DNS for {service} has scheme mismatch with expected peer {EndpointUrls.Print(advertised)}";
                else
                    members.Add($"{memberName}={url}");
            }
        }
        catch (DnsLookupException failure)
        {
            problem = failure.Message;
        }
        if (problem is not null)
            log.Info("DNS named no members, or not all of them", ("service", name), ("error", problem));
        return (members, $"error querying DNS SRV records for _{service} {problem}");
    }

    private async Task<Dictionary<IPEndPoint, Uri>> ResolveOwnAsync(CancellationToken cancellationToken)
    {
        Dictionary<IPEndPoint, Uri> own = [];
        foreach (Uri url in options.InitialAdvertisePeerUrls.Where(static url => url.Scheme is "http" or "https"))
        {
            if (await ResolveAsync(url.DnsSafeHost, url.Port, cancellationToken) is { } address)
                own[address] = url;
        }
        return own;
    }

    private static async Task<IPEndPoint?> ResolveAsync(string host, int port, CancellationToken cancellationToken)
    {
        try
        {
            return new IPEndPoint((await HostAddresses.ResolveAsync(host, cancellationToken))[0], port);
        }
        catch (SocketException)
        {
            return null;
        }
    }
}

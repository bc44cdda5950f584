using Etcd.Cli;
using Etcd.Cli.Text;
using Etcd.Networking.Dns;

namespace Etcdctl.Globals;

/// <summary>Endpoints from DNS: <c>_etcd-client-ssl._tcp.DOMAIN</c> and <c>_etcd-client._tcp.DOMAIN</c>.</summary>
internal static class SrvDiscovery
{
    /// <param name="service">Appended to the service's name after a dash; may be empty.</param>
    /// <param name="acceptsInsecure">Also use records of clear-text endpoints.</param>
    /// <exception cref="ExitException">Neither name has records.</exception>
    public static IReadOnlyList<string> Endpoints(string domain, string service, bool acceptsInsecure, Terminal terminal)
    {
        string suffix = service.Length > 0 ? "-" + service : "";
        List<string> secure = Lookup($"_etcd-client-ssl{suffix}._tcp.{domain}", "https", out string? secureProblem);
        List<string> insecure = Lookup($"_etcd-client{suffix}._tcp.{domain}", "http", out string? insecureProblem);
        if (secureProblem is not null && insecureProblem is not null)
            throw new ExitException(ExitCode.Error, $"dns lookup errors: {secureProblem} and {insecureProblem}");
        if (acceptsInsecure)
            return [.. secure, .. insecure];
        foreach (string endpoint in insecure)
            terminal.Error.Write($"ignoring discovered insecure endpoint {GoString.Quote(endpoint)}\n");
        return secure;
    }

    private static List<string> Lookup(string name, string scheme, out string? problem)
    {
        problem = null;
        try
        {
            return [.. DnsClient.FromFile().LookupSrv(name).Select(record => $"{scheme}://{record.Target}:{record.Port}")];
        }
        catch (DnsLookupException failure)
        {
            problem = failure.Message;
            return [];
        }
    }
}

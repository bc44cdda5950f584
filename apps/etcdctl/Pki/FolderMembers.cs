using System.Net.Security;
using System.Text.RegularExpressions;
using Etcd.Certificates.Files;
using Etcd.Cli;
using Etcd.Client;
using Etcd.Pki.Cluster;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Security;
using Etcdctl.Cli;
using Etcdctl.Globals;

namespace Etcdctl.Pki;

/// <summary>Calls the members that run with the files of <c>pki up</c>, as the folder's first client.</summary>
internal static partial class FolderMembers
{
    /// <summary>By their settings. Those that <c>--endpoints</c> names are known by their URL.</summary>
    public static (string Name, string Endpoint)[] Find(FlagSet flags, ClusterLayout layout) => flags.IsChanged("endpoints")
        ? [.. flags.List("endpoints").Select(static url => (url, url))]
        : [.. layout.FindMembers()
            .Select(name => (Name: name, File: Path.Combine(layout.MemberFolder(name), "etcd.conf")))
            .Where(static member => File.Exists(member.File))
            .Select(static member => (member.Name, Url: ClientUrl().Match(InputFile.ReadText(member.File)).Groups["url"].Value))
            .Where(static member => member.Url.Length > 0)];

    public static SslClientAuthenticationOptions? TlsOf(ClusterLayout layout) => new TlsFiles(
        layout.Client.Certificate, layout.Client.Key, layout.ClientTrustFile, "", IsInsecureTransport: false, SkipsVerification: false)
        .Load();

    /// <returns>One warning for each member that cannot be asked: the folder may be far from them.</returns>
    /// <exception cref="ExitException">A member cannot use ML-DSA.</exception>
    public static async Task<IReadOnlyList<string>> CheckMlDsaAsync(Invocation invocation, ClusterLayout layout)
    {
        (string Name, string Endpoint)[] members = PkiCommands.Guard(() => Find(invocation.Globals, layout));
        string?[] warnings = await Task.WhenAll(members.Select(one => CheckMlDsaAsync(invocation, layout, one.Name, one.Endpoint)));
        return [.. warnings.OfType<string>()];
    }

    private static async Task<string?> CheckMlDsaAsync(Invocation invocation, ClusterLayout layout, string name, string endpoint)
    {
        string problem;
        try
        {
            using var client = new EtcdClient(new EtcdClientOptions
            {
                Endpoints = [endpoint],
                Tls = TlsOf(layout),
                Proxy = ClientSettings.ProxyOf(invocation.Terminal),
                RequestTimeout = invocation.Globals.Duration("command-timeout"),
            });
            SecurityFactsResponse facts = await client.Maintenance.SecurityFactsAsync(endpoint, invocation.Interrupted);
            problem = facts.Process.MlDsaProblem;
        }
        catch (EtcdClientException failure) when (failure.Code == StatusCode.Unimplemented)
        {
            problem = "it runs Go's etcd; run this server there";
        }
        catch (EtcdClientException failure)
        {
            return $"not checked: whether member {name} can use ML-DSA ({failure.Message}). "
                + "It needs this release, OpenSSL 3.5 and TLS 1.3, or stage 2 cuts it off. --endpoints names other addresses";
        }
        return problem.Length == 0 ? null : throw new ExitException(
            ExitCode.Error, $"member {name} cannot use ML-DSA: {problem}\nhint: then restart it, and repeat this command");
    }

    [GeneratedRegex("""^ETCD_ADVERTISE_CLIENT_URLS=["']?(?<url>[^"',\s]+)""", RegexOptions.Multiline, matchTimeoutMilliseconds: 5000)]
    private static partial Regex ClientUrl();
}

using System.Net.Security;
using Etcd.Cli;
using Etcd.Cli.Text;
using Etcd.Client;
using Etcd.Client.V2;
using Etcdctl.Globals;

namespace Etcdctl.V2.Cli;

/// <summary>Makes a client from the global flags of the v2 form and their variables.</summary>
internal static class V2Connections
{
    private const string DefaultEndpoints = "http://127.0.0.1:2379,http://127.0.0.1:4001";
    private static readonly TimeSpan s_longestDial = TimeSpan.FromSeconds(30);

    // The first that is set wins.
    private static readonly (string Flag, string Variable)[] s_endpointSources =
        [("endpoints", "ETCDCTL_ENDPOINTS"), ("endpoint", "ETCDCTL_ENDPOINT"), ("peers", "ETCDCTL_PEERS")];

    /// <exception cref="ExitException">An endpoint is not an address, a certificate cannot be read, DNS has no records.</exception>
    public static V2Client Create(V2Run run)
    {
        TimeSpan total = run.Globals.Duration("total-timeout");
        TimeSpan answer = run.Globals.Duration("timeout");
        try
        {
            return new V2Client(new V2ClientOptions
            {
                Endpoints = EndpointsOf(run),
                Tls = TlsOf(run),
                Credentials = CredentialsOf(run),
                AnswerTimeout = answer > TimeSpan.Zero ? answer : null,
                DialTimeout = total > TimeSpan.Zero && total < s_longestDial ? total : s_longestDial,
                OnRequest = run.Globals.IsOn("debug") ? sent => PrintCurl(run.Terminal, sent) : null,
            });
        }
        catch (ExitException problem)
        {
            // The v2 form has other exit codes and no "Error:".
            throw V2Run.Refused(problem.Message);
        }
    }

    /// <summary>Asks the cluster for its members' addresses.</summary>
    /// <exception cref="ExitException">No endpoint could be reached, or no member advertises an address.</exception>
    public static async Task SyncAsync(V2Run run, V2Client client)
    {
        bool isDebugging = run.Globals.IsOn("debug");
        if (!run.Globals.IsOn("no-sync"))
        {
            if (isDebugging)
                run.Terminal.Error.Write($"start to sync cluster using endpoints({Join(client, ",")})\n");
            await AskMembersAsync(run, client);
            if (isDebugging)
                run.Terminal.Error.Write($"got endpoints({Join(client, ",")}) after sync\n");
        }
        ReportEndpoints(run, client);
    }

    public static void ReportEndpoints(V2Run run, V2Client client)
    {
        if (run.Globals.IsOn("debug"))
            run.Terminal.Error.Write($"Cluster-Endpoints: {Join(client, ", ")}\n");
    }

    private static async Task AskMembersAsync(V2Run run, V2Client client)
    {
        try
        {
            if (!await run.LimitedAsync(client.SyncEndpointsAsync))
            {
                run.Terminal.Error.Write($"etcd cluster has no published client endpoints.\nTry '--no-sync' if you want to access non-published client endpoints({Join(client, ",")}).\n");
                throw V2Run.Failed(V2ExitCode.ServerError, "client: no endpoints available");
            }
        }
        catch (V2Exception problem) when (problem.IsUnreachable)
        {
            throw new ExitException(V2ExitCode.BadConnection, V2Run.Describe(problem));
        }
        catch (V2Exception)
        {
            // A server answered with an error. The command's own request will get the same error and report it.
        }
    }

    private static string Join(V2Client client, string separator) =>
        string.Join(separator, client.Endpoints.Select(endpoint => endpoint.AbsoluteUri.TrimEnd('/')));

    private static Uri[] EndpointsOf(V2Run run)
    {
        string domain = Setting(run, "discovery-srv", "ETCDCTL_DISCOVERY_SRV");
        bool acceptsInsecure = run.Globals.IsOn("insecure-discovery")
            || (GoNumber.TryParseBool(run.Terminal.Environment.GetValueOrDefault("ETCDCTL_INSECURE_DISCOVERY", ""), out bool isOn) && isOn);
        IReadOnlyList<string> endpoints = domain.Length > 0 ? SrvDiscovery.Endpoints(domain, "", acceptsInsecure, run.Terminal) : [];
        if (endpoints.Count == 0)
        {
            string given = s_endpointSources.Select(source => Setting(run, source.Flag, source.Variable)).FirstOrDefault(value => value.Length > 0, DefaultEndpoints);
            endpoints = given.Split(',', StringSplitOptions.RemoveEmptyEntries) is { Length: > 0 } named ? named : [given];
        }
        return [.. endpoints.Select(Parse)];
    }

    private static Uri Parse(string endpoint)
    {
        string url = endpoint.Trim();
        if (!url.Contains("://", StringComparison.Ordinal))
            url = "http://" + url;
        url = url.Replace("://:", "://localhost:", StringComparison.Ordinal);
        return Uri.TryCreate(url, UriKind.Absolute, out Uri? parsed) && parsed.Host.Length > 0
            ? parsed
            : throw V2Run.Refused($"parse {GoString.Quote(endpoint)}: not a URL of the form http://host:port");
    }

    private static SslClientAuthenticationOptions? TlsOf(V2Run run)
    {
        string domain = Setting(run, "discovery-srv", "ETCDCTL_DISCOVERY_SRV");
        return new TlsFiles(
            Setting(run, "cert-file", "ETCDCTL_CERT_FILE"), Setting(run, "key-file", "ETCDCTL_KEY_FILE"), Setting(run, "ca-file", "ETCDCTL_CA_FILE"),
            domain, IsInsecureTransport: false, SkipsVerification: false)
        {
            KeyPasswordFile = Setting(run, "key-password-file", "ETCDCTL_KEY_PASSWORD_FILE"),
            Flags = ("--cert-file", "--key-file", "--ca-file"),
        }.Load();
    }

    private static EtcdCredentials? CredentialsOf(V2Run run)
    {
        string user = Setting(run, "username", "ETCDCTL_USERNAME");
        return user.Length == 0 ? null : ClientSettings.Credential(user, "", "Password: ", run.Terminal);
    }

    private static string Setting(V2Run run, string flag, string variable) =>
        run.Globals.Text(flag) is { Length: > 0 } given ? given : run.Terminal.Environment.GetValueOrDefault(variable, "");

    private static void PrintCurl(Terminal terminal, V2SentRequest sent) =>
        terminal.Error.Write($"cURL Command: curl -X {sent.Method} {sent.Url}{(sent.Body is null ? "" : " -d " + GoString.Quote(sent.Body))}\n");
}

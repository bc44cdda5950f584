using Etcd.Cli;
using Etcd.Client;
using Etcd.Foundation.Health;
using Etcd.Pki.Checking;
using Etcd.Pki.Cluster;
using Etcd.Protocol.Errors;
using Etcdctl.Cli;
using Etcdctl.Globals;

namespace Etcdctl.Pki;

/// <summary><c>pki check</c>: reports what will fail with these certificates, why, and how to correct it.</summary>
internal static class CheckCommand
{
    public static Command Create() => new Command
    {
        Use = "check <files or folders…> [--endpoint URL]",
        Short = "Says in plain words what will fail with certificates, keys and a running member, and how to correct it",
        Long = """
            Reads certificates, keys and CAs in any order, and a running member if one is named, and says what will
            fail and why: wrong usage, missing name or address, key of another certificate, expired or not yet
            valid, unknown issuer, encrypted key, wrong clock, a name that is not a user. Exit code 1 if something will.
            """,
        Run = RunAsync,
    }.With(
        Flag.Text("endpoint", "", "client URL of a running member"),
        Flag.Text("role", "", "what the certificates are for: server, peer or client; default: by their file names"),
        Flag.List("host", "", "names and addresses that server and peer certificates must cover"));

    private static async Task RunAsync(Invocation invocation)
    {
        PkiCommands.RequireOpenSsl();
        FlagSet flags = invocation.Globals;
        string endpoint = flags.Text("endpoint");
        // The certificates that etcdctl itself would connect with are checked as well.
        IEnumerable<string> own = new[] { "cert", "key", "cacert" }.Select(flags.Text).Where(static file => file.Length > 0);
        var request = new CheckRequest
        {
            Files = [.. invocation.Arguments, .. own],
            KeyPasswordFile = flags.Text("key-password-file"),
            Role = ParseRole(flags.Text("role")),
            Hosts = flags.List("host"),
            Endpoint = endpoint.Length == 0 ? null : endpoint,
        };
        var check = new PkiCheck(TimeProvider.System, (url, cert, key, ca, name, cancellation) => FindUserAsync(invocation, url, cert, key, ca, name, cancellation));
        IReadOnlyList<Finding> findings = await check.RunAsync(request, invocation.Interrupted);
        if (invocation.WritesJson)
            invocation.ResultOutput().Write(Finding.ToJson(findings));
        else
            invocation.Terminal.Out.Write(string.Concat(findings));
        if (findings.Any(static finding => finding.Level == Severity.Error))
            invocation.End(CommandOutcome.Failed());
    }

    private static EtcdRole? ParseRole(string word) => word switch
    {
        "" => null,
        "server" => EtcdRole.Server,
        "peer" => EtcdRole.Peer,
        "client" => EtcdRole.Client,
        _ => throw Invocation.BadArguments("--role is server, peer or client"),
    };

    // Reads a key first: if that is allowed, either authentication is off or the user exists and may do something.
    private static async Task<string?> FindUserAsync(
        Invocation invocation, string endpoint, string certificate, string key, string? authority, string commonName, CancellationToken cancellation)
    {
        ClientSettings settings = ClientSettings.WithoutCredentials(invocation) with
        {
            Endpoints = [endpoint],
            IsLogging = false,
            Tls = new TlsFiles(certificate, key, authority ?? "", ServerName: "", IsInsecureTransport: false, SkipsVerification: true)
            {
                KeyPasswordFile = invocation.Globals.Text("key-password-file"),
            },
        };
        using EtcdClient client = await settings.ConnectAsync(invocation.Terminal, cancellation);
        try
        {
            await client.Kv.GetAsync("\0", cancellation);
            return null;
        }
        catch (EtcdClientException refused) when (refused.Is(EtcdError.PermissionDenied) || refused.Is(EtcdError.UserNotFound) || refused.Is(EtcdError.UserEmpty))
        {
            return await IsUserAsync(client, commonName, cancellation)
                ? null // A user with fewer permissions than root is not a problem.
                : $"authentication is on, and the certificate's common name \"{commonName}\" is not a user: every request will be denied";
        }
        catch (EtcdClientException)
        {
            return null; // The problem is not about users, and the earlier checks have reported it.
        }
    }

    // Every user may read its own entry.
    private static async Task<bool> IsUserAsync(EtcdClient client, string name, CancellationToken cancellation)
    {
        try
        {
            await client.Auth.UserGetAsync(name, cancellation);
            return true;
        }
        catch (EtcdClientException)
        {
            return false;
        }
    }
}

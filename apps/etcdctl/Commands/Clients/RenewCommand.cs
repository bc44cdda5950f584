using System.Security.Cryptography.X509Certificates;
using Etcd.Cli;
using Etcd.Cli.Text;
using Etcd.Client;
using Etcd.Foundation;
using Etcd.Pki.Managed;
using Etcd.Protocol.Certificates;
using Etcdctl.Cli;
using Etcdctl.Globals;
using Etcdctl.Pki;

namespace Etcdctl.Commands.Clients;

/// <summary><c>client renew</c>: replaces the files of <c>--cert</c> and <c>--cacert</c>.</summary>
internal static class RenewCommand
{
    private static readonly TimeSpan s_showPatience = TimeSpan.FromSeconds(2);

    public static Command Create() => new Command
    {
        Use = "renew",
        Short = "Renews the certificate that etcdctl itself is given, and its CA bundle",
        Long = """
            Replaces the files of --cert and --cacert. The key stays. It also adds new members to the etcdctl.env beside them. A
            client runs this with its own settings, daily from cron:

              . /path/to/etcdctl.env && etcdctl client renew

            A certificate that has expired cannot be renewed. Root then repeats etcdctl client add.
            """,
        Run = RunAsync,
        CheckArguments = static arguments =>
            arguments.Count == 0 ? null : "client renew accepts no arguments: it renews the file of --cert",
    };

    /// <summary>Null without <c>--cert</c>.</summary>
    public static Holder? OwnHolder(Invocation invocation)
    {
        using X509Certificate2? own = PkiCommands.Guard(new ClientFiles(invocation.Globals.Text("cert"), "").ReadCertificate);
        return own is null ? null : Holder.Of(own);
    }

    /// <returns>When the new certificate ends.</returns>
    public static async Task<DateTimeOffset> RenewAsync(Invocation invocation, ClientSettings settings)
    {
        if (settings.Tls.Cert.Length == 0 || settings.Tls.CaCert.Length == 0)
            throw Invocation.BadArguments("client renew needs --cert, --key and --cacert; source the client's etcdctl.env first");
        if (settings.Tls.Cert == settings.Tls.Key || settings.Tls.Cert == settings.Tls.CaCert)
            throw Invocation.BadArguments("client renew replaces the file of --cert, so the key and the CA must be in files of their own");
        var files = new ClientFiles(settings.Tls.Cert, settings.Tls.CaCert);
        using EtcdClient client = await invocation.ConnectAsync(settings);
        using X509Certificate2 own = PkiCommands.Guard(files.ReadCertificate)!;
        CheckNotExpired(own, Path.GetDirectoryName(Path.GetFullPath(files.CertificateFile))!);
        CertificateResponse response = await ClientCommands.ManagedAsync(client.Maintenance.RenewCertificateAsync(invocation.Interrupted));
        DateTimeOffset end = ClientCommands.Store(files, response, own.PublicKey);
        bool[] responds = await Task.WhenAll(settings.Endpoints.Select(endpoint => ShowAsync(invocation, settings, endpoint)));
        // A member keeps the endpoints of its own root. A proxy's certificate names no user, so it may not list the members.
        if (Holder.Of(own) is { MemberId: 0, IsProxy: false })
            await FollowMembersAsync(invocation, settings, client, settings.Endpoints.Where((_, i) => responds[i]));
        return end;
    }

    private static async Task RunAsync(Invocation invocation)
    {
        DateTimeOffset end = await RenewAsync(invocation, ClientSettings.From(invocation));
        invocation.Terminal.Out.Write($"Renewed: valid until {end:u}\n");
        invocation.Report(json => json.Member("changed", true).Member("expires", end));
    }

    /// <summary>A client that never learns of new members is cut off once the old ones are replaced.</summary>
    private static async Task FollowMembersAsync(
        Invocation invocation, ClientSettings settings, EtcdClient client, IEnumerable<string> responding)
    {
        string[] members = await ClientEndpoints.ListAsync(invocation, settings, client);
        string[] endpoints = ClientEndpoints.Follow(settings.Endpoints, responding, members);
        if (endpoints.SequenceEqual(settings.Endpoints))
            return;
        string folder = Path.GetDirectoryName(Path.GetFullPath(settings.Tls.Cert))!;
        bool isStored = PkiCommands.Guard(() => new ClientFolder(folder, folder).TryReplaceEndpoints(settings.Endpoints, endpoints));
        invocation.Terminal.Error.WriteLine(TerminalText.Printable(
            $"The cluster's endpoints are {string.Join(',', endpoints)}. "
            + (isStored ? "They are now in etcdctl.env; give them to the application too." : "Give them to this client.")));
    }

    private static void CheckNotExpired(X509Certificate2 own, string folder)
    {
        if (TimeProvider.System.GetUtcNow() <= own.End())
            return;
        Holder holder = Holder.Of(own);
        string fix = holder.MemberId != 0
            ? $"start member {holder.MemberId:x}, which renews it"
            : ShellLine.Of($"as root, run: etcdctl client add {holder.Name} --out {folder}")
                + (holder.IsProxy ? " --proxy" : "");
        throw new ExitException(ExitCode.Error, $"the certificate expired at {own.End():u} and cannot be renewed; {fix}");
    }

    /// <summary>A member that has only seen the old certificate would report this client as overdue, and hold up a rotation.</summary>
    /// <returns>Whether the endpoint has responded.</returns>
    private static async Task<bool> ShowAsync(Invocation invocation, ClientSettings settings, string endpoint)
    {
        try
        {
            ClientSettings one = settings with { Endpoints = [endpoint], Credentials = null, CommandTimeout = s_showPatience };
            using EtcdClient client = one.Create(invocation.Terminal);
            await client.Cluster.ListAsync(isSerializable: true, invocation.Interrupted);
            return true;
        }
        catch (Exception failure) when (failure is EtcdClientException or ExitException)
        {
            return false; // A member that is down forgets what it has seen.
        }
    }
}

using System.Security.Cryptography.X509Certificates;
using Etcd.Cli;
using Etcd.Client;
using Etcd.Pki.Files;
using Etcd.Pki.Managed;
using Etcd.Pki.Requests;
using Etcd.Pki.Text;
using Etcd.Protocol.Auth;
using Etcd.Protocol.Certificates;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcdctl.Cli;
using Etcdctl.Pki;

namespace Etcdctl.Commands.Clients;

/// <summary><c>client add</c>: a user, its role, a key, a certificate and settings.</summary>
internal sealed class AddCommand(Invocation invocation, EtcdClient client, string name, ClientFolder folder)
{
    private readonly ClientAccounts _accounts = new(client.Auth, invocation.Interrupted);

    private IReadOnlyList<string> Prefixes => invocation.Flags.Find("prefix")!.Values;

    private IReadOnlyList<string> Roles => invocation.Flags.Find("role")!.Values;

    public static Command Create() => new Command
    {
        Use = "add <name> --prefix <prefix> [--read-only] [--out <dir>]",
        Short = "Makes a user with a role, a key, a certificate and ready-made settings",
        Long = """
            Makes a user, a role with the given permissions, and in --out a key, a certificate, the CA and etcdctl.env. Only a CSR is
            sent to the cluster. It needs root.

            For a client that exists, it adds the given permissions and issues one more certificate: for another machine, or in place
            of one that has expired. So a run that failed can be repeated.
            """,
        Run = RunAsync,
        CheckArguments = static arguments => arguments is [var name] ? ClientRole.CheckName(name) : "client add needs the client's name",
    }.With(
        Flag.Text("prefix", "", "keys that the client may read and write; may be repeated"),
        Flag.Bool("read-only", value: false, "the client may only read the keys of --prefix"),
        Flag.Text("role", "", "an existing role that the client also gets, such as root; may be repeated"),
        Flag.Text("out", "", "folder for its files (default: its name)"),
        Flag.Text("install-dir", "", "where that folder will be on the client's machine, for the paths in etcdctl.env (default: --out)"),
        Flag.Text("csr", "", "sign this CSR, and make no key; the names in it are ignored"));

    private static async Task RunAsync(Invocation invocation)
    {
        FlagSet flags = invocation.Globals;
        if (flags.IsOn("read-only") && !flags.IsChanged("prefix"))
            throw Invocation.BadArguments("--read-only applies to the keys of --prefix, which is not given");
        // A variable that is not set must not open all keys.
        if (flags.Find("prefix")!.Values.Contains(""))
            throw Invocation.BadArguments("--prefix is empty; for all keys, grant a role that has them with --role");
        string name = invocation.Arguments[0];
        string path = Path.GetFullPath(flags.Text("out") is { Length: > 0 } given ? given : name);
        var folder = new ClientFolder(path, flags.Text("install-dir") is { Length: > 0 } there ? Path.GetFullPath(there) : path);
        string? csr = PkiCommands.Guard(() =>
        {
            folder.CheckIsFreeFor(name);
            string? text = flags.IsChanged("csr") ? InputFile.ReadText(flags.Text("csr")) : null;
            // Nothing but the request is sent, also from a file that has the key in it.
            return text is null ? null : Etcd.Pki.Pem.PemBlock.Write("CERTIFICATE REQUEST", CsrReader.Read(text).Der);
        });
        await new AddCommand(invocation, await invocation.ConnectAsync(), name, folder).AddAsync(csr);
    }

    private async Task AddAsync(string? csr)
    {
        IReadOnlyList<string>? roles = await _accounts.RolesOfAsync(name);
        ClientRole? existing = ClientRole.Of(name, roles ?? []);
        if (existing is null && Prefixes.Count + Roles.Count == 0)
            throw Invocation.BadArguments($"a new client needs permissions: etcdctl client add {name} --prefix /{name}/");
        ClientRole role = existing ?? await _accounts.CreateAsync(name, hasUser: roles is not null);
        DateTimeOffset end;
        try
        {
            end = await IssueAsync(role, csr);
            await GrantAsync(role);
        }
        catch (ExitException) when (existing is null)
        {
            // Repeating it would fail in the same way, so nothing is left behind.
            await (roles is null ? _accounts.RemoveAsync(name) : _accounts.DeleteRolesAsync(name));
            throw;
        }
        MemberListResponse list = await client.Cluster.ListAsync(isSerializable: true, invocation.Interrupted);
        PkiCommands.Guard(() => folder.WriteSettings(EndpointsOf(list)));
        Report((await _accounts.FindAsync(name))?.Rights, existing is not null, end, hasKey: csr is null);
    }

    private async Task<DateTimeOffset> IssueAsync(ClientRole role, string? given)
    {
        IssuedList? list = await _accounts.ReadKeysAsync();
        string csr = given ?? PkiCommands.Guard(() => folder.RequestFor(role, list));
        CertificateResponse response =
            await ClientCommands.ManagedAsync(client.Maintenance.IssueCertificateAsync(name, csr, invocation.Interrupted));
        PublicKey key = CsrReader.Read(csr).PublicKey;
        return ClientCommands.Store(folder.Files, response, key);
    }

    private async Task GrantAsync(ClientRole role)
    {
        Permission.Types.Type type = invocation.Flags.IsOn("read-only") ? Permission.Types.Type.Read : Permission.Types.Type.Readwrite;
        foreach (string prefix in Prefixes)
            await client.Auth.RoleGrantPermissionAsync(role.Name, type, KeyRange.Prefix(KvRequests.Bytes(prefix)), invocation.Interrupted);
        foreach (string other in Roles)
        {
            try
            {
                await client.Auth.UserGrantRoleAsync(name, other, invocation.Interrupted);
            }
            catch (EtcdClientException failure) when (failure.Is(EtcdError.RoleNotFound))
            {
                throw new ExitException(ExitCode.Error, $"there is no role \"{other}\"; see: etcdctl role list");
            }
        }
    }

    // Learners too: they are voters a few seconds later, and clients go on to the next endpoint until then.
    private static IEnumerable<string> EndpointsOf(MemberListResponse list) => list.Members
        .OrderBy(static member => member.IsLearner).ThenBy(static member => member.Name, StringComparer.Ordinal)
        .SelectMany(static member => member.ClientURLs).Distinct(StringComparer.Ordinal);

    private void Report(string? rights, bool existed, DateTimeOffset end, bool hasKey)
    {
        string use = $". {ShellWord.Quote(folder.InstalledSettings)}";
        invocation.Terminal.Out.Write(
            $"Client {name} {(existed ? "has a new certificate" : "added")}: {rights}\nThe certificate is valid until {end:u}.\n"
            + (hasKey ? "" : $"Put the key of the CSR at {folder.InstalledKey}.\n")
            + $"To act as {name}:\n  {use}\nTo renew the certificate, daily from cron:\n  {use} && etcdctl client renew\n");
    }
}

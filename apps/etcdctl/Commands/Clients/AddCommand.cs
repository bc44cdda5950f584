using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Files;
using Etcd.Cli;
using Etcd.Cli.Text;
using Etcd.Client;
using Etcd.Cryptography;
using Etcd.Foundation;
using Etcd.Pki.Managed;
using Etcd.Pki.Requests;
using Etcd.Protocol.Auth;
using Etcd.Protocol.Certificates;
using Etcd.Protocol.Errors;
using Etcd.Store.Auth;
using Etcdctl.Cli;
using Etcdctl.Commands.Archive;
using Etcdctl.Pki;
using Google.Protobuf;

namespace Etcdctl.Commands.Clients;

/// <summary><c>client add</c>: a user, its role, a key, a certificate and settings.</summary>
internal sealed class AddCommand(
    Invocation invocation, EtcdClient client, string name, ClientFolder folder, KubernetesClient? kubernetes, QuotaChange? quota)
{
    private const string NoKey = "no-key";

    private readonly ClientAccounts _accounts = new(client.Auth, invocation.Interrupted);

    private IReadOnlyList<string> Prefixes => invocation.Flags.Find("prefix")!.Values;

    private IReadOnlyList<string> Roles =>
        [.. invocation.Flags.Find("role")!.Values.Union(invocation.Flags.IsOn("monitor") ? [AuthView.MonitorRole] : [])];

    private IEnumerable<KeyRange> Keys => kubernetes?.Keys ?? Prefixes.Select(static prefix => KeyRange.Prefix(KvRequests.Bytes(prefix)));

    private bool IsReadOnly => invocation.Flags.IsOn("read-only");

    private bool IsProxy => invocation.Flags.IsOn("proxy");

    public static Command Create() => new Command
    {
        Use = "add <name> (--prefix <prefix> [--read-only | --quota <size>] | --monitor | --kubernetes | --proxy) [--out <dir> | --no-key]",
        Short = "Makes a user with a role, a key, a certificate and ready-made settings",
        Long = """
            Makes a user, a role with the given permissions, and in --out a key, a certificate, the CA and etcdctl.env. Only a CSR is
            sent to the cluster. It needs root.

            For a client that exists, it adds the given permissions and issues one more certificate: for another machine, or in place
            of one that has expired. So a run that failed can be repeated. It takes no permission away. It keeps the key in --out,
            unless that is revoked or a former administrator has asked for it. With --no-key it only adds the permissions.

            --quota and --quota-keys limit each prefix of --prefix, or without it each prefix that the client may write. History counts
            until a compaction. A figure that is not given stays, and none removes it. If a member would not enforce a quota, nothing
            is changed. Exit code 3 if a member does not respond.
            """,
        Run = RunAsync,
        CheckArguments = static arguments => arguments is [var name] ? ClientRole.CheckName(name) : "client add needs the client's name",
    }.With(
        Flag.Text("prefix", "", "keys that the client may read and write; may be repeated"),
        Flag.Bool("read-only", value: false, "the client may only read the keys of --prefix"),
        Flag.Text(QuotaChange.BytesFlag, "", "the most bytes that each prefix may take, such as 100MB or 2GiB; none removes the limit"),
        Flag.Text(QuotaChange.KeysFlag, "", "the most keys that each prefix may have; none removes the limit"),
        Flag.Bool("monitor", value: false, "grant the role etcd:monitor: doctor, top, du, all metrics and the console, but no value"),
        Flag.Bool("kubernetes", value: false, "for a kube-apiserver: grant /registry/ (or --prefix) and compaction, and print its flags"),
        Flag.Bool("proxy", value: false, "for etcd grpc-proxy: the certificate stands for no user, and the proxy's clients log in"),
        Flag.Text("role", "", "an existing role that the client also gets, such as root; may be repeated"),
        Flag.Text("out", "", "folder for its files (default: its name)"),
        Flag.Text("install-dir", "", "where that folder will be on the client's machine, for the paths in etcdctl.env (default: --out)"),
        Flag.Text("csr", "", "sign this CSR, and make no key; the names in it are ignored"),
        Flag.Bool(NoKey, value: false, "only change permissions or quotas of a client that exists; make no key and no certificate"),
        PkiCommands.PlainKeyFlag());

    private static async Task RunAsync(Invocation invocation)
    {
        PkiCommands.RequireOpenSsl();
        FlagSet flags = invocation.Globals;
        var kubernetes = KubernetesClient.From(flags);
        var quota = QuotaChange.From(invocation);
        if (flags.IsOn("read-only") && !flags.IsChanged("prefix"))
            throw Invocation.BadArguments("--read-only applies to the keys of --prefix, which is not given");
        if (flags.IsOn("proxy") && NamesPermissions(flags))
            throw Invocation.BadArguments("--proxy takes no permissions: each of the proxy's clients logs in, and has its own");
        // A variable that is not set must not open all keys.
        if (flags.Find("prefix")!.Values.Contains(""))
            throw Invocation.BadArguments("--prefix is empty; for all keys, grant a role that has them with --role");
        string name = invocation.Arguments[0];
        string path = Path.GetFullPath(flags.Text("out") is { Length: > 0 } given ? given : name);
        var folder = new ClientFolder(path, flags.Text("install-dir") is { Length: > 0 } there ? Path.GetFullPath(there) : path);
        if (flags.IsOn(NoKey))
        {
            EtcdClient connected = await ConnectWithoutKeyAsync(invocation, changesQuota: quota is not null);
            await new AddCommand(invocation, connected, name, folder, kubernetes, quota).AddRightsAsync();
            return;
        }
        if (!flags.IsChanged("csr"))
            PkiCommands.RejectPlainKeyOnSealedDisk(invocation, path, "--out");
        string? csr = PkiCommands.Guard(() =>
        {
            folder.CheckIsFreeFor(name, flags.IsOn("proxy"));
            string? text = flags.IsChanged("csr") ? InputFile.ReadText(flags.Text("csr")) : null;
            if (text is not null)
                folder.CheckIsFreeFor(CsrReader.Read(text).PublicKey);
            // Nothing but the request is sent, also from a file that has the key in it.
            return text is null ? null : PemItem.Write("CERTIFICATE REQUEST", CsrReader.Read(text).Der);
        });
        EtcdClient client = await invocation.ConnectAsync();
        PkiCommands.Guard(() => folder.CheckIsOfCluster(invocation.Settings!.Tls.CaCert));
        await new AddCommand(invocation, client, name, folder, kubernetes, quota).AddAsync(csr);
    }

    private static bool NamesPermissions(FlagSet flags) =>
        flags.IsChanged("prefix") || flags.IsChanged("role") || flags.IsOn("kubernetes") || flags.IsOn("monitor");

    private static Task<EtcdClient> ConnectWithoutKeyAsync(Invocation invocation, bool changesQuota)
    {
        FlagSet flags = invocation.Globals;
        if (((string[])["out", "install-dir", "csr", "proxy"]).FirstOrDefault(flags.IsChanged) is { } other)
            throw Invocation.BadArguments($"--{NoKey} makes no files; leave it out, or --{other}");
        return changesQuota || NamesPermissions(flags)
            ? invocation.ConnectAsync()
            : throw Invocation.BadArguments($"--{NoKey} needs something to add: --prefix, --role, --monitor, --kubernetes or --quota");
    }

    private async Task AddRightsAsync()
    {
        IReadOnlyList<string> roles = await _accounts.RolesOfAsync(name) ?? [];
        ClientRole role = ClientRole.Of(name, roles) ?? throw new ExitException(
            ExitCode.Error, $"there is no client \"{name}\"; a new one needs a key, so leave out --{NoKey}");
        await PrepareAsync(roles, makesFiles: false);
        string? before = (await _accounts.FindAsync(name))?.Rights;
        await GrantAsync(role);
        await new ArchiveWait(invocation, client).RunAsync("would take the new permissions away");
        string? rights = (await _accounts.FindAsync(name))?.Rights;
        invocation.Terminal.Out.WriteLine($"Client {name} keeps its keys: {rights}");
        await (quota?.WarnOfExcessAsync(client) ?? Task.CompletedTask);
        invocation.Report(json => json.Member("changed", rights != before).Member("name", name).Member("created", false));
    }

    private async Task AddAsync(string? csr)
    {
        IReadOnlyList<string>? roles = await _accounts.RolesOfAsync(name);
        ClientRole? existing = ClientRole.Of(name, roles ?? []);
        if (roles is null or [] && !Keys.Any() && Roles.Count == 0 && !IsProxy)
            throw Invocation.BadArguments(ShellLine.Of($"a new client needs permissions: etcdctl client add {name} --prefix /{name}/"));
        await PrepareAsync(roles ?? [], makesFiles: !File.Exists(folder.KeyFile));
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
        string[] endpoints = await ClientEndpoints.ListAsync(invocation, invocation.Settings!, client);
        PkiCommands.Guard(() => folder.WriteSettings(endpoints));
        await new ArchiveWait(invocation, client).RunAsync("would reject the new certificate");
        Report((await _accounts.FindAsync(name))?.Rights, existing is not null, end, hasKey: csr is null, endpoints);
        if (kubernetes is not null)
            invocation.Terminal.Out.Write(kubernetes.DescribeFlags(folder, endpoints));
        await (quota?.WarnOfExcessAsync(client) ?? Task.CompletedTask);
        PkiCommands.WarnOnSealedMember(invocation, [folder.KeyFile]);
        invocation.Report(json => json.Member("changed", true).Member("name", name).Member("created", existing is null)
            .Member("expires", end).Member("endpoints", endpoints).Member("etcdctlEnv", folder.InstalledSettings)
            .Member("caFile", folder.InstalledTrust).Member("certFile", folder.InstalledCertificate)
            .Member("keyFile", folder.InstalledKey));
    }

    private async Task<DateTimeOffset> IssueAsync(ClientRole role, string? given)
    {
        IssuedList? list = await _accounts.ReadKeysAsync();
        var own = new ClientFiles(invocation.Settings!.Tls.Cert, invocation.Settings.Tls.CaCert);
        string[] distrusted = given is null && File.Exists(folder.KeyFile) ? await FindDistrustedKeysAsync() : [];
        string csr = given ?? PkiCommands.Guard(() => folder.RequestFor(role, list, distrusted, own.FindKeyType()));
        CertificateResponse response = await ClientCommands.ManagedAsync(IsProxy
            ? client.Maintenance.IssueProxyCertificateAsync(name, csr, invocation.Interrupted)
            : client.Maintenance.IssueCertificateAsync(name, csr, invocation.Interrupted));
        PublicKey key = CsrReader.Read(csr).PublicKey;
        DateTimeOffset end = ClientCommands.Store(folder.Files, response, key);
        PkiCommands.Guard(folder.StoreNextKey);
        return end;
    }

    /// <summary>The client's keys that are revoked, or of which a former administrator may have a copy.</summary>
    private async Task<string[]> FindDistrustedKeysAsync()
    {
        try
        {
            return [.. (await client.Maintenance.ListClientKeysAsync(invocation.Interrupted)).Keys
                .Where(key => key.Client == name && (key.IsRevoked || key.Issuers.Any(static issuer => issuer.HasLeft)))
                .Select(static key => key.Key)];
        }
        catch (EtcdClientException failure) when (failure.Code is StatusCode.Unimplemented or StatusCode.FailedPrecondition)
        {
            return []; // That member records no issuers, or will say that it issues nothing.
        }
    }

    /// <summary>Makes all checks, before the client changes.</summary>
    /// <param name="roles">Those that the user has now.</param>
    private async Task PrepareAsync(IReadOnlyList<string> roles, bool makesFiles)
    {
        await CheckRolesAsync();
        if (quota is not null)
        {
            ByteString[] given = kubernetes is null ? [.. Prefixes.Select(static one => KvRequests.Bytes(one))] : [kubernetes.KeyPrefix];
            await quota.PrepareAsync(client, given, roles.Count == 0 ? null : await _accounts.FindAsync(name));
        }
        if (Roles.Contains(AuthView.MonitorRole))
            await _accounts.AddRoleAsync(AuthView.MonitorRole);
        if (IsReadOnly)
            await RequireNoWritesAsync([.. roles.Union(Roles)], makesFiles);
    }

    /// <summary>Before anything changes: a user that exists would keep the roles that were granted before the missing one.</summary>
    private async Task CheckRolesAsync()
    {
        if (Roles.Count == 0)
            return;
        // The role root can be granted without having been added, and this command adds the one for monitoring.
        string[] known = [.. (await client.Auth.RoleListAsync(invocation.Interrupted)).Roles, "root", AuthView.MonitorRole];
        if (Roles.Except(known, StringComparer.Ordinal).FirstOrDefault() is { } missing)
            throw new ExitException(ExitCode.Error, $"there is no role {GoString.Quote(missing)}; see: etcdctl role list");
    }

    /// <summary>All certificates of a client have the same rights. A writer may only get another prefix, and no new files.</summary>
    private async Task RequireNoWritesAsync(IReadOnlyList<string> roles, bool makesFiles)
    {
        List<KeyRange> writable = roles.Contains("root") ? [KeyRange.All] : [];
        foreach (string role in roles.Where(static role => role != "root"))
        {
            writable.AddRange((await client.Auth.RoleGetAsync(role, invocation.Interrupted)).Perm
                .Where(static had => had.PermType != Permission.Types.Type.Read)
                .Select(static had => KeyRange.Between(had.Key, had.RangeEnd)));
        }
        if (writable.Count == 0 || (!makesFiles && !writable.Any(had => Keys.Any(keys => Overlap(had, keys)))))
            return;
        string prefixes = string.Concat(Prefixes.Select(static prefix => ShellLine.Of($" --prefix {prefix}")));
        throw new ExitException(
            ExitCode.Error,
            $"{name} may write, and so would these files; nothing was changed. For a client that only reads, run: "
            + ShellLine.Of($"etcdctl client add {name}-reader{prefixes:ready} --read-only"));

        static bool Overlap(KeyRange one, KeyRange other) => EndsAfter(one, other.Key.Span) && EndsAfter(other, one.Key.Span);

        static bool EndsAfter(KeyRange range, ReadOnlySpan<byte> key) => range.End.IsEmpty
            ? range.Key.Span.SequenceCompareTo(key) >= 0
            : range.End.Span is [0] || range.End.Span.SequenceCompareTo(key) > 0;
    }

    private async Task GrantAsync(ClientRole role)
    {
        // First, so that the client never writes to a new prefix without its quota.
        await (quota?.ApplyAsync(_accounts, role) ?? Task.CompletedTask);
        Permission.Types.Type type = IsReadOnly ? Permission.Types.Type.Read : Permission.Types.Type.Readwrite;
        foreach (KeyRange keys in Keys)
            await client.Auth.RoleGrantPermissionAsync(role.Name, type, keys, invocation.Interrupted);
        foreach (string other in Roles)
            await client.Auth.UserGrantRoleAsync(name, other, invocation.Interrupted);
    }

    /// <summary>The client URLs of the voters, and of the running learners that are not standbys. Such a learner is a voter a few seconds
    /// later, and clients go on to the next endpoint until then.</summary>
    private void Report(string? rights, bool existed, DateTimeOffset end, bool hasKey, string[] endpoints)
    {
        string use = ShellLine.Of($". {folder.InstalledSettings}");
        string start = !IsProxy ? $"To act as {name}:\n  {use}" : "To start the proxy, with flags for its own address and TLS:\n"
            + ShellLine.Of($"  etcd grpc-proxy start --endpoints {string.Join(',', endpoints)} "
            + $"--cacert {folder.InstalledTrust} --cert {folder.InstalledCertificate} "
            + $"--key {folder.InstalledKey}");
        invocation.Terminal.Out.Write(
            $"Client {name} {(existed ? "has a new certificate" : "added")}: {(IsProxy ? "a proxy, whose clients log in" : rights)}\n"
            + $"The certificate is valid until {end:u}.\n"
            + (hasKey ? "" : $"Put the key of the CSR at {folder.InstalledKey}.\n")
            + $"{start}\nTo renew the certificate, daily from cron:\n"
            + $"  . {ShellLine.ForCron(folder.InstalledSettings)} && etcdctl client renew\n");
    }
}

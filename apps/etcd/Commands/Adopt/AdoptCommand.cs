using System.Security.Cryptography.X509Certificates;
using Etcd.App.Commands.Service;
using Etcd.App.Commands.Setup;
using Etcd.Certificates.Files;
using Etcd.Certificates.Keys;
using Etcd.Certificates.Names;
using Etcd.Cli;
using Etcd.Enrollment.Authority;
using Etcd.Enrollment.Joining;
using Etcd.Enrollment.Renewing;
using Etcd.Enrollment.Sealing;
using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Foundation.Platform;
using Etcd.Hosting.Certificates;
using Etcd.Hosting.Configuration;
using Etcd.Hosting.Configuration.FlagTables;
using Etcd.Pki.Cluster;
using Etcd.Pki.Managed;
using Etcd.Server.Boot;
using Etcd.Settings;

namespace Etcd.App.Commands.Adopt;

/// <summary><c>etcd adopt</c> (docs/adr/0063-adopt.md). The setting is written last, so it can be killed and repeated.</summary>
internal sealed class AdoptCommand(ExistingMember member, CommandRun run)
{
    private readonly ServerOptions _options = member.Options;

    private bool Seals => run.Flags.IsOn(SharedSettings.SealKeys);

    private ManagedFiles Files => new(RealFileSystem.Instance) { Protection = _options.KeyProtection };

    public static Command<CommandRun> Create() => new Command<CommandRun>
    {
        Use = "adopt [flags]",
        Short = """
            Turns the member that runs on this machine into a managed member, which renews its certificates, admits members and
            issues certificates for clients. It keeps the CA, so clients keep their files. Run it on one member after the other.
            Without --yes it only says what would change.
            """,
        Run = static run =>
        {
            run.RejectEmpty("dir");
            var member = run.Arguments.Count == 0 ? new ExistingMember(run) : throw new UsageException("etcd adopt takes only flags");
            if (!run.Flags.IsOn("undo"))
                return new AdoptCommand(member, run).RunAsync();
            WayBack.Run(member, run);
            return Task.CompletedTask;
        },
    }.With(
    [
        .. LaunchFlags.Create(),
        Flag.List("ca-key", "", "the keys of the CAs, or folders that have them (default: beside the trusted CA files)"),
        Flag.Text("dir", "", "the folder for the managed files (default managed-NAME beside the peer certificate)"),
        Flag.Bool(SharedSettings.SealKeys, value: false, SetupKeys.SealUsage),
        Flag.Bool("undo", value: false, "go back to the files that the TLS flags name"),
        Flag.Bool("yes", value: false, "make the changes"),
    ]);

    private async Task RunAsync()
    {
        ByteWriter output = run.Terminal.Out;
        if (_options.CaDir.Length > 0)
        {
            if (Seals && _options.SealsKeys != true)
                throw new BootException(
                    $"{_options.Member.Name} is managed already", $"add seal-keys to {member.SettingsPath}, and restart it");
            output.WriteLine($"By its settings {_options.Member.Name} is managed. Restart it if you have not done so since.");
            member.Report(run, isChanged: false, isManaged: true);
            return;
        }
        CheckSettings();
        if (Seals)
            _options.KeyProtection = member.OpenSealedFiles(run.Terminal).Protection;
        ClusterAuthority authority = ExistingCas.Find(_options, run.Flags.List("ca-key"));
        ExistingCluster cluster = await ExistingCluster.AskAsync(_options, run.Interrupted);
        var layout = new ClusterLayout(Path.TrimEndingDirectorySeparator(run.Flags.IsChanged("dir")
            ? run.Flags.Text("dir")
            : Path.Combine(Path.GetDirectoryName(_options.PeerTls.Settings.CertFile)!, $"managed-{_options.Member.Name}")));
        if (layout.Root.StartsWith("/run/credentials/", StringComparison.Ordinal))
            throw new BootException("the peer certificate is a credential, whose folder is read-only", "add --dir /var/lib/etcd-managed");
        CheckFolder(layout, cluster.Self.Id);
        MemberCertificates old = KeeperSetup.FilesOf(_options, layout.AuthorityFolder);
        Dictionary<string, string> settings = NewSettings(layout, old.Server);
        _options.ManagedDir = layout.Root;
        if (CertificateFlags.Check(_options, []) is { } conflict)
            throw new BootException($"{_options.Member.Name} cannot be managed with its settings", conflict);
        member.Prepare(settings);

        output.WriteLine(Describe(authority, layout, settings));
        if (Seals)
            output.WriteLine($"  sealing       the present key files stay plain and valid: {MemberKeyFiles.ExposureFix}");
        if (!run.Flags.IsOn("yes"))
        {
            output.WriteLine("Nothing was changed. To adopt it, repeat the command with --yes.");
            member.Report(run, isChanged: false, isManaged: false);
            return;
        }
        var endpoints = new OperatorEndpoints(layout.ClientFolder);
        WriteFolder(layout, authority, old, cluster, endpoints);
        member.LinkClientFile(endpoints.SettingsFile);
        string next = member.Add(settings, layout.Root);
        member.Report(run, isChanged: true, isManaged: !member.IsPod, next);
        output.WriteLine($"\n{next}\nAct as root in this shell:\n  {ShellLine.Of($". {endpoints.SettingsFile}")}");
        if (cluster.Others.Count > 0)
            output.WriteLine("Before you adopt the next member:\n  etcdctl member ok-to-stop NAME");
    }

    private void CheckSettings()
    {
        MemberPlan.CheckName(_options.Member.Name);
        if (_options.KeyPasswordFile.Length > 0)
        {
            throw new BootException(
                $"{_options.Member.Name} has --key-password-file, and a managed member uses no passwords",
                "first decrypt the keys with `openssl pkey`, and remove the flag; --seal-keys encrypts those of a managed member");
        }
        foreach (TransportSecurity side in new[] { _options.ClientTls, _options.PeerTls })
        {
            if (side.Settings.CertFile.Length == 0 || side.Settings.TrustedCaFile.Length == 0)
            {
                throw new BootException(
                    $"{member.SettingsPath} lacks {side.Settings.Flag("cert-file")} or {side.Settings.Flag("trusted-ca-file")}, "
                        + "and a managed member takes only callers with certificates",
                    "turn on mutual TLS for clients and peers first; `etcdctl pki up` makes the files");
            }
            if (side.Settings.AllowedCommonNames.Count + side.Settings.AllowedHostnames.Count > 0)
            {
                throw new BootException(
                    "a --*-cert-allowed-cn or --*-cert-allowed-hostname flag would reject the certificates of managed members and of root",
                    "remove it on all members first. Once all are adopted, their peer ports accept only the members' own keys");
            }
        }
    }

    private void CheckFolder(ClusterLayout layout, ulong memberId)
    {
        bool isOwn = MemberRecord.Read(MemberRecord.PathBeside(layout.Peer("").Certificate), ManagedFiles.Real)?.Id == memberId;
        if (!isOwn && Directory.Exists(layout.Root) && Directory.EnumerateFiles(layout.Root, "*", SearchOption.AllDirectories)
            .Any(static file => Path.GetExtension(file) != ".tmp"))
        {
            throw new BootException($"{layout.Root} has other files, which etcd adopt does not overwrite", "choose another --dir");
        }
        if (isOwn && File.Exists(layout.MemberTrustFile(""))
            && AuthorityFolder.Read(layout.AuthorityFolder, Files).Trusted[^1].Kind != CaKind.Adopted)
        {
            throw new BootException(
                $"{layout.Root} has newer CAs than the files that the settings name", $"give the member --managed-dir={layout.Root} again");
        }
    }

    private Dictionary<string, string> NewSettings(ClusterLayout layout, ManagedPair server)
    {
        Dictionary<string, string> settings = new() { [MemberSettings.ManagedDirectory] = layout.Root };
        using X509Certificate2 shown = ExistingCas.Read(server.CertificateFile)[0];
        string[] further = [.. AlternativeNames.Of(shown).ToHosts().Where(CertificateFlags.IsHost)
            .Except(server.Hosts, StringComparer.OrdinalIgnoreCase).Concat(_options.OtherNames)];
        if (further.Length > 0)
            settings["other-names"] = string.Join(',', further);
        if (Seals)
            settings[SharedSettings.SealKeys] = "true";
        return settings;
    }

    private string Describe(ClusterAuthority authority, ClusterLayout layout, Dictionary<string, string> settings)
    {
        (Ca client, Ca peer) = authority.Current;
        string cas = client == peer ? $"\"{client.Subject}\" stays, for clients and peers"
            : $"\"{client.Subject}\" stays for clients, and \"{peer.Subject}\" for peers; the client port accepts both";
        string unit = member.DropIn is { } dropIn ? $"\n  unit          {dropIn} lets the service write that folder" : "";
        return $"""
            Adopting {_options.Member.Name} changes this:
              CA            {cas}. Clients keep their files, and renew them as before
              folder        {layout.Root} gets a copy of each CA's key, the member's certificates, and one for root{unit}
              certificates  have the same keys and names, last {GoDuration.Format(_options.CertificateLifetime)}, and renew themselves
              settings      {member.SettingsPath} gets {string.Join(" and ", settings.Select(static each => $"{each.Key}={each.Value}"))}
              cluster       gets the role {IssuedList.RoleName}; learners are promoted; a member that loses its data rejoins
              access        only root changes users or invites a member, which gets the CA's key; without authentication, by its certificate
              JSON API      takes a certificate's common name as the user, as gRPC does
              way back      etcd adopt --undo; the present files are not touched
            """;
    }

    private void WriteFolder(
        ClusterLayout layout, ClusterAuthority authority, MemberCertificates old, ExistingCluster cluster, OperatorEndpoints endpoints)
    {
        MemberCertificates managed = KeeperSetup.FilesOf(_options, layout.AuthorityFolder);
        string ssl = Path.GetDirectoryName(managed.Peer.CertificateFile)!;
        ManagedFiles files = Files;
        files.CreateFolder(ssl);
        new MemberRecord(MemberStage.Running, cluster.Self.Id, [.. cluster.Others.SelectMany(static other => other.PeerUrls)])
            .Write(MemberRecord.PathBeside(managed.Peer.CertificateFile), files);
        AuthorityFolder.Write(layout.AuthorityFolder, authority, files);
        // With the same keys, the other members accept the old certificates, too. A renewal keeps the names.
        foreach ((ManagedPair from, ManagedPair to) in new[] { (old.Server, managed.Server), (old.Peer, managed.Peer) })
        {
            using PrivateKey key = ExistingCas.ReadKey(from.KeyFile);
            files.WriteSecret(to.KeyFile, key.ToPem());
            files.WritePublic(to.CertificateFile, ExistingCas.ToPem(ExistingCas.Read(from.CertificateFile)[0]));
        }
        if (Seals)
        {
            IEnumerable<string> copies = AuthorityFolder.SecretFiles(layout.AuthorityFolder).Where(files.Exists);
            Array.ForEach([.. copies, managed.Server.KeyFile, managed.Peer.KeyFile], new ExposedKeys(files, ssl).Add);
            files.CreateKey(managed.NextPeerKeyFile, CaSet.TypeOf(authority.Current.Peer));
        }
        managed.Ensure(new CertificateIssuer(authority, _options.CertificateLifetime, TimeProvider.System), cluster.Self.Id);
        endpoints.Create([.. _options.Member.ClientUrls], isWritable: false);
        HandOver(layout.Root, [layout.AuthorityFolder, ssl, layout.ClientFolder]);
    }

    /// <summary>Root keeps the folder itself, because its shell runs the <c>etcdctl.env</c> there.</summary>
    private void HandOver(string root, string[] folders)
    {
        string data = member.PathOf(_options.Member.SnapDirectory);
        if (!Os.IsUnix || !FileOwner.CanBeSet || FileOwner.Of(data) is not { } owner)
            return;
        // Data that was handed over by `chown -R USER` is still in root's group.
        if (!SettingsFolder.TryAdmit(root, owner.GroupId == 0 ? FileOwner.Find(owner.Name) ?? owner : owner))
            run.Note($"warning: {root} is closed to other users; before the restart, make sure that {owner.Name} is in its group");
        File.SetUnixFileMode(new OperatorEndpoints(folders[^1]).SettingsFile, AtomicFile.PublicMode);
        foreach (string path in folders.SelectMany(static folder => Directory.GetFiles(folder).Append(folder)))
            owner.Take(path);
    }
}

using System.Net;
using Etcd.App.Commands.Service;
using Etcd.Certificates.Errors;
using Etcd.Certificates.Files;
using Etcd.Certificates.Reading;
using Etcd.Cli;
using Etcd.Cryptography;
using Etcd.Enrollment.Authority;
using Etcd.Enrollment.Joining;
using Etcd.Enrollment.Renewing;
using Etcd.Enrollment.Sealing;
using Etcd.Foundation;
using Etcd.Hosting.Configuration;
using Etcd.Hosting.Configuration.FlagTables;
using Etcd.Pki.Cluster;
using Etcd.Pki.Managed;

namespace Etcd.App.Commands.Setup;

/// <summary>The files of one member: those that <c>pki up</c> writes for it, with the CAs and root's certificate beside them.</summary>
/// <remarks><code>
/// ca/  client/  ssl/  shared/  etcdctl.env  etcd.conf       with --dir: etcd.yaml in its place, data/  log/
/// </code></remarks>
internal sealed class MemberFolder
{
    /// <summary>The member's folder is the layout's own.</summary>
    private const string Here = "";

    private readonly MemberPlan _plan;
    private readonly ClusterMember _member;
    private readonly Terminal _terminal;

    /// <exception cref="JoinException">The plan is incomplete.</exception>
    public MemberFolder(MemberPlan plan, Terminal terminal)
    {
        (_plan, _member, _terminal) = (plan, plan.Check(), terminal);
        Layout = new ClusterLayout(Path.TrimEndingDirectorySeparator(IsPackaged ? PackagedService.Folder : plan.Directory));
    }

    public ClusterLayout Layout { get; }

    public bool IsPackaged => _plan.Directory.Length == 0;

    public string Root => Layout.Root;

    public string DataDirectory => Path.TrimEndingDirectorySeparator(
        _plan.DataDirectory.Length > 0 ? Path.GetFullPath(_plan.DataDirectory)
        : Settings.Values.TryGetValue("data-dir", out string? kept) && Path.IsPathRooted(kept) ? kept
        : IsPackaged ? MemberFiles.PackagedDataDirectory
        : Path.Combine(Root, "data"));

    /// <summary>Empty unless the settings give the write-ahead log a folder of its own.</summary>
    public string WalDirectory => Settings.Values.GetValueOrDefault("wal-dir", "");

    public bool SealsKeys => FlagValues.ParseBool(Settings.Values.GetValueOrDefault(SharedSettings.SealKeys, "")) == true;

    /// <inheritdoc cref="KeyTypes.FindMlDsaProblem"/>
    public string MlDsaProblem => KeyTypes.FindMlDsaProblem(Settings.Values.GetValueOrDefault("tls-max-version", ""));

    public bool HasLog => LogFiles.Any();

    public IEnumerable<FileInfo> LogFiles =>
        new DirectoryInfo(WalDirectory.Length > 0 ? WalDirectory : Path.Combine(DataDirectory, "member", "wal")) is { Exists: true } log
            ? log.EnumerateFiles("*.wal")
            : [];

    /// <summary>The file that the member is started with.</summary>
    public SettingsFile Settings => AllSettings[0];

    // Stored by sharp.3: members with both etcd.conf and etcd.yaml.
    /// <summary>The member's files of settings. Either kind may be in use.</summary>
    public IReadOnlyList<SettingsFile> AllSettings => field ??=
    [
        .. (IsPackaged ? new[] { EnvironmentFile, ConfigFile } : [ConfigFile, EnvironmentFile])
            .Where(static (path, i) => i == 0 || File.Exists(path)).Select(path => new SettingsFile(path, isYaml: path == ConfigFile)),
    ];

    /// <summary>Has copies of the files that the cluster's settings name.</summary>
    public string SharedFolder => Path.Combine(Root, "shared");

    public string ConfigFile => Path.Combine(Root, "etcd.yaml");

    public string EnvironmentFile => Path.Combine(Root, "etcd.conf");

    public string ClientFile => Endpoints.SettingsFile;

    public string RecordFile => MemberRecord.PathBeside(Layout.Peer(Here).Certificate);

    public string SslFolder => Path.GetDirectoryName(RecordFile)!;

    /// <summary>The folders whose files the running member replaces.</summary>
    public string[] ManagedFolders => [Layout.AuthorityFolder, SslFolder, Layout.ClientFolder];

    public string Address => _member.Address;

    public IEnumerable<string> ChosenHosts => _member.OtherNames.Prepend(Address);

    public string PeerUrl => $"https://{_member.UrlHost}:{_plan.PeerPort}";

    public string ClientUrl => $"https://{_member.UrlHost}:{_plan.ClientPort}";

    /// <summary>The ports for clients and peers, on every address.</summary>
    public IPEndPoint[] OwnPorts => [new(IPAddress.Any, _plan.ClientPort), new(IPAddress.Any, _plan.PeerPort)];

    public string LogFolder => IsPackaged ? PackagedService.LogFolder : Path.Combine(Root, "log");

    public OperatorEndpoints Endpoints => new(Layout.ClientFolder);

    /// <summary>By the settings as the file and the flags have them at this moment.</summary>
    /// <inheritdoc cref="SetupKeys.FilesFor(IReadOnlyDictionary{string, string}, Terminal)" path="/exception"/>
    public ManagedFiles OpenFiles() =>
        SetupKeys.FilesFor(_plan.Settings.UnionBy(Settings.Values, static each => each.Key).ToDictionary(), _terminal);

    public ClusterAuthority ReadCas() => AuthorityFolder.Read(Layout.AuthorityFolder, OpenFiles());

    /// <summary>Whether the token is from a cluster with the CAs in this folder.</summary>
    /// <remarks>The public file comes first, because the key that opens the sealed CAs may be lost.</remarks>
    public bool HasCaOf(Invitation invitation)
    {
        string trusted = File.Exists(Layout.PeerTrustFile(Here)) ? InputFile.ReadText(Layout.PeerTrustFile(Here)) : "";
        return (PemItem.ReadAll(trusted).Count > 0 && CertificateReader.ReadAll(trusted).Select(Ca.PinOf).Any(IsPinned))
            || ReadCas().Trusted.Any(set => IsPinned(set.Peer.Pin));

        bool IsPinned(byte[] pin) => pin.AsSpan().SequenceEqual(invitation.Pin);
    }

    /// <summary>By flag: who and where the member is, and what else the command was told.</summary>
    public Dictionary<string, string> OwnSettings()
    {
        var plan = new ClusterPlan
        {
            Members = [_member],
            Directory = Root,
            InstallDirectory = Root,
            DataDirectory = DataDirectory,
            ClientPort = _plan.ClientPort,
            PeerPort = _plan.PeerPort,
        };
        Dictionary<string, string> settings = new MemberFiles(plan, _member, Root, hasPeerAuthority: true).Settings()
            .Where(static each => each.Flag != "enable-grpc-gateway").ToDictionary(StringComparer.Ordinal);
        (settings["data-dir"], settings["ca-dir"]) = (DataDirectory, Layout.AuthorityFolder);
        if (_member.OtherNames.Count > 0)
            settings["other-names"] = string.Join(',', _member.OtherNames);
        foreach ((string flag, string value) in _plan.Settings)
            settings[flag] = value;
        return settings;
    }

    /// <summary>Stores the CAs, and makes the keys, the certificates and <c>etcdctl.env</c> anew.</summary>
    /// <param name="otherEndpoints">Client URLs of the other members.</param>
    /// <exception cref="PkiException">A file cannot be written.</exception>
    public void WriteCertificates(ClusterAuthority authority, ulong memberId, IEnumerable<string> otherEndpoints)
    {
        TimeSpan lifetime = GoDuration.TryParse(Settings.Values.GetValueOrDefault("certificate-lifetime", ""), out TimeSpan given)
            ? given
            : CertificateIssuer.DefaultLifetime;
        ManagedFiles files = OpenFiles();
        AuthorityFolder.Write(Layout.AuthorityFolder, authority, files);
        var certificates = MemberCertificates.InLayout(Layout, Here, _member.ServerHosts, _member.PeerHosts);
        certificates = certificates with
        {
            Server = certificates.Server with { Name = _member.Name },
            Peer = certificates.Peer with { Name = _member.Name },
            Files = files,
        };
        DeletePairs();
        File.Delete(certificates.NextPeerKeyFile);
        File.Delete(certificates.Server.NextKeyFile);
        certificates.Ensure(new CertificateIssuer(authority, lifetime, TimeProvider.System), memberId);
        if (authority.FindForbidden(EtcdRole.Server, ChosenHosts, TimeProvider.System.GetUtcNow()) is [_, ..] forbidden)
            _terminal.Error.WriteLine($"warning: the company's root does not vouch for {string.Join(", ", forbidden)}; see etcdctl doctor");
        Endpoints.Create([ClientUrl, .. otherEndpoints], isWritable: !IsPackaged);
    }

    /// <summary>The disk of a member that is replaced may have been lost to somebody, so its keys are not certified again.</summary>
    private void DeletePairs()
    {
        new RootKeyLink(Layout.Client.Key).Remove();
        PairPath[] pairs = [Layout.Server(Here), Layout.Peer(Here), Layout.Client];
        foreach (string path in pairs.SelectMany(static pair => new[] { pair.Certificate, pair.Key, pair.SealedKey }).Where(File.Exists))
            File.Delete(path);
    }
}

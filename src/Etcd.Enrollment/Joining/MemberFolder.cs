using System.Text;
using Etcd.Enrollment.Authority;
using Etcd.Enrollment.Renewing;
using Etcd.Foundation;
using Etcd.Pki.Cluster;
using Etcd.Pki.Errors;
using Etcd.Pki.Files;
using Etcd.Pki.Managed;
using static Etcd.Pki.Text.ShellWord;

namespace Etcd.Enrollment.Joining;

/// <summary>The files of one member: those that <c>pki up</c> writes for it, with the CAs and root's certificate beside them.</summary>
/// <remarks><code>
/// ca/  client/  ssl/  etcd.conf  etcd.yaml  etcdctl.env       with --dir also: data/  log/
/// </code></remarks>
internal sealed class MemberFolder
{
    public const string LifetimeFlag = "certificate-lifetime";

    /// <summary>The member's folder is the layout's own.</summary>
    private const string Here = "";

    private readonly MemberPlan _plan;
    private readonly ClusterMember _member;

    /// <exception cref="JoinException">The plan is incomplete.</exception>
    public MemberFolder(MemberPlan plan)
    {
        (_plan, _member) = (plan, plan.Check());
        Layout = new ClusterLayout(Path.TrimEndingDirectorySeparator(IsPackaged ? PackagedService.Folder : plan.Directory));
        DataDirectory = plan.DataDirectory.Length > 0 ? Path.TrimEndingDirectorySeparator(Path.GetFullPath(plan.DataDirectory))
            : IsPackaged ? MemberFiles.PackagedDataDirectory
            : Path.Combine(Root, "data");
    }

    public ClusterLayout Layout { get; }

    public bool IsPackaged => _plan.Directory.Length == 0;

    public string Root => Layout.Root;

    public string DataDirectory { get; }

    public string ConfigFile => Path.Combine(Root, "etcd.yaml");

    public string EnvironmentFile => Path.Combine(Root, "etcd.conf");

    public string ClientFile => Endpoints.SettingsFile;

    public string RecordFile => MemberRecord.PathBeside(Layout.Peer(Here).Certificate);

    public string SslFolder => Path.GetDirectoryName(RecordFile)!;

    /// <summary>The folders whose files the running member replaces.</summary>
    public string[] ManagedFolders => [Layout.AuthorityFolder, SslFolder, Layout.ClientFolder];

    public string Address => _member.Address;

    public string PeerUrl => $"https://{_member.UrlHost}:{_plan.PeerPort}";

    private OperatorEndpoints Endpoints => new(Layout.ClientFolder);

    private string LogFolder => IsPackaged ? PackagedService.LogFolder : Path.Combine(Root, "log");

    /// <summary>Makes keys where there are none, and everything else anew. The record is the caller's to write.</summary>
    /// <param name="settings">By flag; they complete and replace those of <c>pki up</c>.</param>
    /// <param name="otherEndpoints">Client URLs of the other members.</param>
    /// <exception cref="PkiException">A file cannot be written.</exception>
    public void Write(
        ClusterAuthority authority, ulong memberId, Dictionary<string, string> settings, IEnumerable<string> otherEndpoints,
        TimeProvider clock)
    {
        TimeSpan lifetime = GoDuration.TryParse(settings.GetValueOrDefault(LifetimeFlag, ""), out TimeSpan given)
            ? given
            : CertificateIssuer.DefaultLifetime;
        AuthorityFolder.Write(Layout.AuthorityFolder, authority, ManagedFiles.Real);
        var certificates = MemberCertificates.InLayout(Layout, Here, _member.ServerHosts, _member.PeerHosts);
        certificates = certificates with
        {
            Server = certificates.Server with { Name = _member.Name },
            Peer = certificates.Peer with { Name = _member.Name },
        };
        certificates.Ensure(new CertificateIssuer(authority, lifetime, clock), memberId);
        if (!IsPackaged)
            ClusterSetup.CreateFolder(LogFolder, isPrivate: true);
        WriteSettings(settings);
        string[] endpoints = [$"https://{_member.UrlHost}:{_plan.ClientPort}", .. otherEndpoints];
        Endpoints.WriteList(endpoints);
        WriteText(ClientFile, ClientSettings(endpoints) + (IsPackaged ? $"{Endpoints.ReadingLine}\n" : ""), AtomicFile.PublicMode);
    }

    private void WriteSettings(Dictionary<string, string> given)
    {
        var settings = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["ca-dir"] = Layout.AuthorityFolder,
            ["auto-promote-learners"] = "true",
            ["auto-compaction-mode"] = "periodic", // Compat: Go's etcd 3.5 has no default for it in a config file.
            ["auto-compaction-retention"] = "1h",
            // Peers accept a call only from an address in the caller's certificate, and a machine may have several.
            ["feature-gates"] = "SetMemberLocalAddr=true",
            ["enable-v2"] = "false",
            ["audit-log-path"] = Path.Combine(LogFolder, "audit.log"),
            ["audit-log-maxbackup"] = "10",
        };
        foreach ((string flag, string value) in given)
            settings[flag] = value;
        var plan = new ClusterPlan
        {
            Members = [_member],
            Directory = Root,
            InstallDirectory = Root,
            DataDirectory = DataDirectory,
            ClientPort = _plan.ClientPort,
            PeerPort = _plan.PeerPort,
        };
        var files = new MemberFiles(plan, _member, Root, hasPeerAuthority: true) { Managed = settings };
        // The location of a key may contain a PIN.
        UnixFileMode mode = settings.ContainsKey("encryption-key") ? AtomicFile.KeyMode : AtomicFile.PublicMode;
        WriteText(EnvironmentFile, files.Environment(), mode);
        WriteText(ConfigFile, files.Yaml(), mode);
    }

    private string ClientSettings(string[] endpoints) => $"""
        # Makes etcdctl act as root: . {Quote(ClientFile)}
        {OperatorEndpoints.LineOf(endpoints)}
        export ETCDCTL_CACERT={Quote(Layout.ClientTrustFile)}
        export ETCDCTL_CERT={Quote(Layout.Client.Certificate)}
        export ETCDCTL_KEY={Quote(Layout.Client.Key)}

        """;

    private static void WriteText(string path, string text, UnixFileMode mode) =>
        AtomicFile.WriteReadOnly(path, Encoding.UTF8.GetBytes(text), mode);
}

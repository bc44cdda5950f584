using Etcd.Api;
using Etcd.Console;
using Etcd.Cryptography.EncryptedKeys;
using Etcd.Foundation;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Platform;
using Etcd.Grpc.Server;
using Etcd.Hosting.Pods;
using Etcd.Hosting.Tracing;
using Etcd.Peer;
using Etcd.Pki.Cluster;
using Etcd.Server;
using Etcd.Tls;

namespace Etcd.Hosting.Configuration;

/// <summary>How an etcd process is set up: what its flags and variables say. Defaults are etcd 3.7's.</summary>
/// <remarks>Each room that a server is made of has its own options, and they are all in here: <see cref="Member"/>, <see cref="Api"/>,
/// <see cref="Grpc"/>, <see cref="Peer"/>, <see cref="ClientTls"/>, <see cref="PeerTls"/>. A new flag is one property where its value is used, and
/// one row in a <c>…Flags.cs</c> that sets it. A property here converts its value, sets several, or is read by this project.</remarks>
internal sealed class ServerOptions
{
    public ServerOptions()
    {
        InitialAdvertisePeerUrls = [new Uri("http://localhost:2380")];
        AdvertiseClientUrls = [new Uri("http://localhost:2379")];
    }

    /// <summary>The settings that the member itself reads.</summary>
    public MemberOptions Member { get; } = new();

    /// <summary>The settings of the client API.</summary>
    public ApiOptions Api { get; } = new();

    /// <summary>The settings of the page under <c>/console/</c>.</summary>
    public ConsoleOptions Console { get; } = new();

    /// <summary>The settings of the listeners for clients.</summary>
    public GrpcServerOptions Grpc { get; } = new() { SlowCall = TimeSpan.FromMilliseconds(300) };

    /// <summary>The settings of connections between members.</summary>
    public PeerOptions Peer { get; } = new();

    /// <summary>The settings of <c>--statefulset</c>.</summary>
    public PodSettings Pod { get; } = new();

    /// <inheritdoc cref="Server.Lifecycle.MemberRunner.BeforeJob"/>
    public Action<string>? BeforeJob { get; set; }

    /// <summary>Where the settings came from; empty: flags and variables.</summary>
    public string ConfigFile { get; set; } = "";

    // Member
    public TimeSpan ElectionTimeout
    {
        get => Member.ElectionTimeout;
        set => (Member.ElectionTimeout, Api.ElectionTimeout, Peer.DialTimeout) = (value, value, TimeSpan.FromSeconds(1) + value);
    }

    public int MaxRequestBytes
    {
        get => Member.MaxRequestBytes;
        set => (Member.MaxRequestBytes, Api.MaxRequestBytes, Proxy.Options.MaxRequestBytes, Grpc.MaxReceiveMessageBytes) =
            (value, value, value, value + GrpcServerOptions.MessageSlackBytes);
    }

    public TimeSpan WarningApplyDuration { get => Member.WarningApplyDuration; set => Member.WarningApplyDuration = Api.SlowRead = value; }

    /// <summary>An unknown key or variable that looks like the data directory's.</summary>
    public string? MisspeltDataDir { get; set; }

    public IReadOnlyList<Uri> ListenPeerUrls { get; set; } = [new Uri("http://localhost:2380")];

    public IReadOnlyList<Uri> ListenClientUrls { get; set; } = [new Uri("http://localhost:2379")];

    public IReadOnlyList<Uri> ListenClientHttpUrls { get; set; } = [];

    public IReadOnlyList<Uri> ListenMetricsUrls { get; set; } = [];

    /// <summary>Let other processes listen on the same addresses.</summary>
    public bool SocketReusePort { get; set; }

    /// <summary>Memory that the server may use; 0: what the machine or container allows.</summary>
    public long MemoryLimitBytes { get; set; }

    /// <summary>The process runs nothing else, so the server may plan with its whole heap and cap it.
    /// False inside another program.</summary>
    public bool OwnsProcess { get; set; }

    /// <summary><c>file:PATH</c>, <c>vault:MOUNT/KEY</c> or <c>pkcs11:URI</c>, several with commas; empty leaves the data plain.</summary>
    public string EncryptionKey { get; set; } = "";

    /// <summary><c>file:PATH</c> of an RSA public key whose private key can decrypt everything; empty for none.</summary>
    public string EncryptionRecoveryKey { get; set; } = "";

    /// <summary><c>--limits-file</c>; empty for none.</summary>
    public string LimitsFile { get; set; } = "";

    /// <summary>The URL of the folder or bucket of the continuous backup; empty for none.</summary>
    public string ArchiveUrl { get; set; } = "";

    /// <summary>The folder with the cluster's CAs; empty if the operator supplies the certificates.</summary>
    public string CaDir { get; set; } = "";

    /// <summary>The folder that <c>etcd adopt</c> has made; its files take the place of those that the TLS flags name.</summary>
    public string ManagedDir { get; set; } = "";

    /// <summary>Further names for the certificates that are issued with <see cref="CaDir"/>.</summary>
    public IReadOnlyList<string> OtherNames { get; set; } = [];

    /// <summary>The names under which the operator offers this server to clients.</summary>
    public IReadOnlyCollection<string> OwnHostNames =>
        [.. AdvertiseClientUrls.Concat(ListenClientUrls).Select(static url => url.IdnHost), .. OtherNames];

    /// <summary>Of the certificates that are issued with <see cref="CaDir"/>.</summary>
    public TimeSpan CertificateLifetime { get; set; } = Enrollment.Authority.CertificateIssuer.DefaultLifetime;

    /// <summary>Rules for what the audit log records; empty for all changes and rejections.</summary>
    public string AuditPolicyFile { get; set; } = "";

    /// <summary>Keep the process's memory in RAM.</summary>
    public bool MemoryLock { get; set; }

    /// <summary>What a defragmentation at the start must free to be worth it; 0 is never.</summary>
    public int BootstrapDefragThresholdMegabytes { get => (int)(Member.BootDefragmentationBytes >> 20); set => Member.BootDefragmentationBytes = (long)value << 20; }

    // Clustering
    public IReadOnlyList<Uri> InitialAdvertisePeerUrls
    {
        get;
        set => (field, Member.PeerUrls) = (value, [.. value.Select(EndpointUrls.Print)]);
    }

    public IReadOnlyList<Uri> AdvertiseClientUrls
    {
        get;
        set => (field, Member.ClientUrls) = (value, [.. value.Select(EndpointUrls.Print)]);
    }

    /// <summary><c>new</c> or <c>existing</c>.</summary>
    public string InitialClusterState { get => Member.JoinExisting ? "existing" : "new"; set => Member.JoinExisting = value == "existing"; }

    public bool CompactHashCheck
    {
        get;
        set => (field, Member.CompactHashCheckInterval) = (value, value ? CompactHashCheckTime : TimeSpan.Zero);
    } = true;

    public TimeSpan CompactHashCheckTime
    {
        get;
        set => (field, Member.CompactHashCheckInterval) = (value, CompactHashCheck ? value : TimeSpan.Zero);
    } = TimeSpan.FromMinutes(1);

    /// <summary>Reach other members from the address that this one advertises.</summary>
    public bool DialsFromAdvertisedAddress { get; set; }

    public DiscoverySettings Discovery { get; } = new();

    // The v2 API
    /// <summary>A phase after <c>not-yet</c> switches the v2 API off, unless <c>--enable-v2</c> says otherwise.</summary>
    public string V2Deprecation { get; set; } = "not-yet";

    public ProxySettings Proxy { get; } = new();

    // Compaction
    public string AutoCompactionMode
    {
        get;
        set
        {
            field = value;
            ReadRetention();
        }
    } = "periodic";

    /// <summary>A duration or a number, see the mode; "0" is off.</summary>
    public string AutoCompactionRetention
    {
        get;
        set
        {
            field = value;
            ReadRetention();
        }
    } = "0";

    // Security
    /// <summary>For clients and for the metrics listeners.</summary>
    public TransportSecurity ClientTls { get; } = new(TlsSide.Client);

    /// <summary>For members among themselves.</summary>
    public TransportSecurity PeerTls { get; } = new(TlsSide.Peer);

    /// <summary>Years.</summary>
    public int SelfSignedCertValidity { get; set; } = 1;

    public IReadOnlyList<string> CipherSuites { get => ClientTls.Settings.CipherSuites; set => ClientTls.Settings.CipherSuites = PeerTls.Settings.CipherSuites = value; }

    public string TlsMinVersion { get => ClientTls.Settings.MinVersion; set => ClientTls.Settings.MinVersion = PeerTls.Settings.MinVersion = value; }

    /// <summary>Empty: no limit.</summary>
    public string TlsMaxVersion { get => ClientTls.Settings.MaxVersion; set => ClientTls.Settings.MaxVersion = PeerTls.Settings.MaxVersion = value; }

    public IReadOnlySet<string> Cors { get; set => Api.CorsOrigins = field = value; } = new HashSet<string>(StringComparer.Ordinal);

    public IReadOnlySet<string> HostWhitelist { get; set => Api.HostWhitelist = field = value; } = new HashSet<string>(StringComparer.Ordinal);

    /// <summary>Seconds.</summary>
    public int AuthTokenTtl { get => (int)Member.TokenTtl.TotalSeconds; set => Member.TokenTtl = TimeSpan.FromSeconds(value); }

    // Logging and metrics
    public LogLevel LogLevel { get; set; } = LogLevel.Info;

    public string LogFormat { get; set; } = "json";

    public IReadOnlyList<string> LogOutputs { get; set; } = ["default"];

    public bool EnableLogRotation { get; set; }

    public string LogRotationConfigJson { get; set; } = LogRotation.DefaultJson;

    public string Metrics { get; set; } = "basic";

    public TracingSettings Tracing { get; } = new();

    /// <summary>What flags, variables or the config file set, by flag name: some defaults depend on it.</summary>
    public ISet<string> Explicit { get; } = new HashSet<string>(StringComparer.Ordinal);

    /// <summary>The same with their values, by the flags' present names.</summary>
    public Dictionary<string, string> Given { get; } = new(StringComparer.Ordinal);

    /// <summary>Of the config file, for the bucket and for Vault.</summary>
    public IReadOnlyDictionary<string, string> Variables { get; set; } = new Dictionary<string, string>();

    /// <summary>File with the passwords of encrypted private keys, one on each line: for TLS, tokens and the audit log.</summary>
    public string KeyPasswordFile
    {
        get => KeyProtection.PasswordPath;
        set => KeyProtection = KeyProtection with { PasswordPath = value };
    }

    /// <summary>Null if it is not set. Only false unseals, so that a lost setting does not put the keys on the disk.</summary>
    public bool? SealsKeys { get; set; }

    /// <summary>Shared by every reader of a private key.</summary>
    public KeyProtection KeyProtection
    {
        get => Member.KeyProtection;
        set => Member.KeyProtection = Member.Audit.KeyProtection = Discovery.KeyProtection =
            ClientTls.Settings.KeyProtection = PeerTls.Settings.KeyProtection = value;
    }

    /// <summary>Flags with which <c>etcdctl</c> reaches this server.</summary>
    public string ClientToolFlags
    {
        get
        {
            // A managed cluster's server certificate stands for no user.
            if (CaDir.Length > 0 && new ClusterLayout(Path.Combine(CaDir, "..")) is var layout && File.Exists(layout.Client.Key))
                return ShellLine.Of($"--cacert={layout.ClientTrustFile} --cert={layout.Client.Certificate} --key={layout.Client.Key}");
            string trust = ClientTls.Settings.TrustedCaFile.Length > 0
                ? ShellLine.Of($"--cacert={ClientTls.Settings.TrustedCaFile}")
                : "--insecure-skip-tls-verify";
            // A pipe or a credential of systemd ends with this process.
            string passwords = KeyPasswordFile.Length == 0 ? ""
                : FileStatus.Read(KeyPasswordFile) is { IsStream: false } ? ShellLine.Of($" --key-password-file={KeyPasswordFile}")
                : " --key-password-file=PASSWORD-FILE";
            return ClientTls.Settings.ClientCertAuth
                ? ShellLine.Of($"{trust:ready} --cert={ClientTls.Settings.CertFile} --key={ClientTls.Settings.KeyFile}{passwords:ready}")
                : trust;
        }
    }

    private void ReadRetention()
    {
        _ = AutoCompaction.TryParse(AutoCompactionMode, AutoCompactionRetention, out AutoCompaction compaction);
        (Member.AutoCompactionPeriod, Member.AutoCompactionRevisions) = (compaction.Period, compaction.Revisions);
    }
}

using Etcd.Tls;

namespace Etcd.Hosting.Configuration;

/// <summary>The TLS flags of one side: clients or peers. Empty texts and lists mean "not given".</summary>
internal sealed class TransportSecurity
{
    public TransportSecurity()
        : this(TlsSide.Client)
    {
    }

    internal TransportSecurity(TlsSide side) => Settings = new TlsSettings { Side = side, MinVersion = "TLS1.2" };

    /// <summary>What the handshakes of this side read.</summary>
    internal TlsSettings Settings { get; }

    public string CertFile { get => Settings.CertFile; set => Settings.CertFile = value; }

    public string KeyFile { get => Settings.KeyFile; set => Settings.KeyFile = value; }

    /// <summary>Shown when dialling, instead of <see cref="CertFile"/>.</summary>
    public string ClientCertFile { get => Settings.ClientCertFile; set => Settings.ClientCertFile = value; }

    public string ClientKeyFile { get => Settings.ClientKeyFile; set => Settings.ClientKeyFile = value; }

    public bool ClientCertAuth { get => Settings.ClientCertAuth; set => Settings.ClientCertAuth = value; }

    public string TrustedCaFile { get => Settings.TrustedCaFile; set => Settings.TrustedCaFile = value; }

    public string CrlFile { get => Settings.CrlFile; set => Settings.CrlFile = value; }

    public IReadOnlyList<string> AllowedCommonNames { get => Settings.AllowedCommonNames; set => Settings.AllowedCommonNames = value; }

    public IReadOnlyList<string> AllowedHostnames { get => Settings.AllowedHostnames; set => Settings.AllowedHostnames = value; }

    /// <summary>Serve with a pair that is made on the first start.</summary>
    public bool AutoTls { get; set; }

    /// <summary>Replace the pair of <see cref="AutoTls"/> when it has expired or is damaged.</summary>
    internal bool RenewsGeneratedPair { get; set; } = true;

    internal bool ReloadsTrustedCa { get => Settings.ReloadsTrustedCa; set => Settings.ReloadsTrustedCa = value; }

    public bool SkipsClientSanVerification { get => Settings.SkipsClientSanVerification; set => Settings.SkipsClientSanVerification = value; }
}

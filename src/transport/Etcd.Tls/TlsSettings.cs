using Etcd.Cryptography;
using Etcd.Cryptography.EncryptedKeys;

namespace Etcd.Tls;

/// <summary>Which set of flags a policy was made from; texts name the flags of that set.</summary>
public enum TlsSide
{
    /// <summary><c>--cert-file</c> and so on.</summary>
    Client,

    /// <summary><c>--peer-cert-file</c> and so on.</summary>
    Peer,
}

/// <summary>What the flags of one side say. Empty texts and lists mean "not given".</summary>
/// <remarks>A member's flags put their values here directly (<c>TransportSecurity.Settings</c> of Etcd.Hosting).</remarks>
public sealed record TlsSettings
{
    public TlsSide Side { get; init; }

    /// <summary>PEM: the certificate, then the intermediates that lead to its CA.</summary>
    public string CertFile { get; set; } = "";

    /// <summary>PEM.</summary>
    public string KeyFile { get; set; } = "";

    /// <summary>Shown when dialling, instead of <see cref="CertFile"/>.</summary>
    public string ClientCertFile { get; set; } = "";

    public string ClientKeyFile { get; set; } = "";

    /// <summary>Opens key files that are encrypted.</summary>
    public KeyProtection KeyProtection { get; set; } = KeyProtection.None;

    /// <summary>PEM bundle. Given, it makes a listener demand client certificates, and is whom a dialler trusts.</summary>
    public string TrustedCaFile { get; set; } = "";

    /// <summary>False: <see cref="TrustedCaFile"/> is read once, as by Go's etcd.</summary>
    public bool ReloadsTrustedCa { get; set; } = true;

    /// <summary>The fix for a certificate of an unknown CA, where editing <see cref="TrustedCaFile"/> would not last; otherwise null.</summary>
    public string? UnknownAuthorityFix { get; init; }

    /// <summary>Demand client certificates; without <see cref="TrustedCaFile"/> the system's CAs judge them.</summary>
    public bool ClientCertAuth { get; set; }

    /// <summary>DER or PEM.</summary>
    public string CrlFile { get; set; } = "";

    /// <summary>The other side's common name must be one of these. Excludes <see cref="AllowedHostnames"/>.</summary>
    public IReadOnlyList<string> AllowedCommonNames { get; set; } = [];

    /// <summary>The other side's certificate must be good for one of these.</summary>
    public IReadOnlyList<string> AllowedHostnames { get; set; } = [];

    /// <summary>etcd's (Go's) names; TLS 1.3 has suites of its own that cannot be chosen.</summary>
    public IReadOnlyList<string> CipherSuites { get; set; } = [];

    /// <summary><c>TLS1.2</c> or <c>TLS1.3</c>; empty: TLS1.2.</summary>
    public string MinVersion { get; set; } = "";

    /// <summary><c>TLS1.2</c>, <c>TLS1.3</c>, or empty for no limit.</summary>
    public string MaxVersion { get; set; } = "";

    /// <summary>A caller's certificate need not carry the address that it calls from (peer listeners).</summary>
    public bool SkipsClientSanVerification { get; set; }

    /// <summary>The name that dialled servers must prove, instead of the host that was dialled (SRV discovery).</summary>
    public string ServerName { get; init; } = "";

    /// <summary>The pair was made by <see cref="SelfSignedFiles"/>: encrypts, proves nothing, so a dialler does not verify.</summary>
    public bool IsSelfSigned { get; init; }

    /// <summary>Keeps a generated pair valid while the process runs; null for files that the operator supplies.</summary>
    public SelfSignedFiles? Generated { get; init; }

    /// <summary>True when there is a certificate to serve with.</summary>
    public bool HasCertificate => CertFile.Length > 0 || KeyFile.Length > 0;

    /// <summary>True when callers must show a certificate.</summary>
    public bool DemandsClientCertificate => ClientCertAuth || TrustedCaFile.Length > 0;

    /// <summary>The system that has to honour these settings.</summary>
    internal SystemCryptography Platform { get; init; } = SystemCryptography.Current;

    internal string CrlFlag => Side == TlsSide.Peer ? "--peer-crl-file" : "--client-crl-file";

    /// <summary>The flag of a setting, for texts: <c>--cert-file</c> or <c>--peer-cert-file</c>.</summary>
    public string Flag(string name) => Side == TlsSide.Peer ? "--peer-" + name : "--" + name;

    /// <summary>As the log shows them at start.</summary>
    public override string ToString() =>
        $"cert = {CertFile}, key = {KeyFile}, client-cert = {ClientCertFile}, client-key = {ClientKeyFile}, trusted-ca = {TrustedCaFile}, "
        + $"client-cert-auth = {(ClientCertAuth ? "true" : "false")}, crl-file = {CrlFile}";
}

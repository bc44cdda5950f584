using Etcd.Cli;
using Etcd.Foundation;
using Etcd.Pki.Text;
using Etcd.Pki.Tools;

namespace Cfssl;

/// <summary>The flags of cfssl. Every command takes every flag; most use a few.</summary>
internal sealed class CfsslOptions
{
    private readonly FlagSet _flags = Define();

    public string Address => _flags.Text("address");

    public string AuthKey => _flags.Text("authkey");

    public string AuthorityKeyId => _flags.Text("aki");

    public string Ca => _flags.Text("ca");

    public string CaBundle => _flags.Text("ca-bundle");

    public string CaKey => _flags.Text("ca-key");

    public string Certificate => _flags.Text("cert");

    public string CommonName => _flags.Text("cn");

    public string Config => _flags.Text("config");

    public string CrlUrl => _flags.Text("crl");

    public GoDuration CrlExpiry => DurationText.Parse(_flags.Text("expiry"));

    public string Csr => _flags.Text("csr");

    public string DatabaseConfig => _flags.Text("db-config");

    public string DisabledEndpoints => _flags.Text("disable");

    public string Domain => _flags.Text("domain");

    public string CsvFile => _flags.Text("csv");

    public string Flavor => _flags.Text("flavor");

    public string Hosts => _flags.Text("hostname");

    public bool AllowsExpiredCa => _flags.IsOn("allow-expired-ca");

    public bool IsCa => _flags.IsOn("initca");

    public string IntermediateBundle => _flags.Text("int-bundle");

    public string IntermediateDirectory => _flags.Text("int-dir");

    public GoDuration OcspInterval => DurationText.Parse(_flags.Text("interval"));

    public string Ip => _flags.Text("ip");

    public string Key => _flags.Text("key");

    public bool IsListing => _flags.IsOn("list");

    public string Label => _flags.Text("label");

    public PkiLogLevel LogLevel => (PkiLogLevel)IntegerOf("loglevel");

    public int MostHosts => IntegerOf("max-hosts");

    public string Metadata => _flags.Text("metadata");

    public string MinTlsVersion => _flags.Text("min-tls-version");

    public string MutualTlsCa => _flags.Text("mutual-tls-ca");

    public string MutualTlsCommonName => _flags.Text("mutual-tls-cn");

    public string MutualTlsClientCertificate => _flags.Text("mutual-tls-client-cert");

    public string MutualTlsClientKey => _flags.Text("mutual-tls-client-key");

    public string Password => _flags.Text("password");

    public string Pkcs11Label => _flags.Text("pkcs11-label");

    public string Pkcs11Module => _flags.Text("pkcs11-module");

    public string Pkcs11Pin => _flags.Text("pkcs11-pin");

    public string Pkcs11Token => _flags.Text("pkcs11-token");

    public int Port => IntegerOf("port");

    public string Profile => _flags.Text("profile");

    public string Reason => _flags.Text("reason");

    public string Remote => _flags.Text("remote");

    public bool IsRenewingCa => _flags.IsOn("renewca");

    public string Responder => _flags.Text("responder");

    public string ResponderKey => _flags.Text("responder-key");

    public string Responses => _flags.Text("responses");

    public string RevokedAt => _flags.Text("revoked-at");

    public string ScanFamily => _flags.Text("family");

    public string ScannerName => _flags.Text("scanner");

    public GoDuration ScanTimeout => DurationText.Parse(_flags.Text("timeout"));

    public string Serial => _flags.Text("serial");

    public string Status => _flags.Text("status");

    public string TlsCertificate => _flags.Text("tls-cert");

    public string TlsKey => _flags.Text("tls-key");

    public string TlsRemoteCa => _flags.Text("tls-remote-ca");

    public int Workers => IntegerOf("num-workers");

    /// <summary>Reads the flags in front.</summary>
    /// <returns>The arguments after the flags.</returns>
    /// <exception cref="UsageException">A flag is wrong.</exception>
    /// <exception cref="HelpRequestedException"><c>-h</c> or <c>-help</c> was given.</exception>
    public IReadOnlyList<string> Parse(IReadOnlyList<string> arguments)
    {
        _flags.Parse(arguments);
        return _flags.Arguments;
    }

    /// <summary>Names of the flags on the command line.</summary>
    public IEnumerable<string> Given => _flags.All.Where(static flag => flag.IsChanged).Select(static flag => flag.Name);

    /// <summary>The flags on the command line that have a value.</summary>
    public IEnumerable<(string Name, string Value)> GivenTexts() =>
        Given.Select(name => (name, _flags.Text(name))).Where(static given => given.Item2.Length > 0);

    public string Describe(IEnumerable<string> names) => FlagLines.Describe(_flags, names);

    private int IntegerOf(string name) => (int)Math.Clamp(_flags.Number(name), int.MinValue, int.MaxValue);

    // Compat: flags that no command of ours reads are here too, so that no command line of the original is refused.
    private static FlagSet Define()
    {
        var flags = new FlagSet(FlagSyntax.GoFlag);
        flags.Add(
            Flag.Text("address", "127.0.0.1", "address to listen on"),
            Flag.Text("aki", "", "authority key identifier of a stored certificate, hex digits"),
            Flag.Bool("allow-expired-ca", false, "sign although the CA has expired"),
            Flag.Text("authkey", "", "key of authenticated requests to the remote server"),
            Flag.Text("ca", "", "CA certificate: a file, file:PATH or env:NAME"),
            Flag.Text("ca-bundle", "", "file of root certificates"),
            Flag.Text("ca-key", "", "CA private key: a file, file:PATH or env:NAME"),
            Flag.Text("cert", "", "certificate file"),
            Flag.Text("cn", "", "common name that replaces the one of the request"),
            Flag.Text("config", "", "configuration file with signing profiles"),
            Flag.Text("crl", "", "CRL URL that replaces the one of the profile"),
            Flag.Text("csr", "", "certificate request file, PEM"),
            Flag.Text("csv", "", "file with hosts to scan, one per line, the last field counts"),
            Flag.Text("db-config", "", "file that says where the certificate database is"),
            Flag.Text("disable", "", "API endpoints to leave out, comma-separated"),
            Flag.Text("domain", "", "server to fetch a certificate from"),
            Flag.Duration("expiry", TimeSpan.FromHours(168), "life of a CRL"),
            Flag.Text("family", "", "scanner families to run, a regular expression"),
            Flag.Text("flavor", "ubiquitous", "how to choose among chains: ubiquitous, optimal or force"),
            Flag.Text("hostname", "", "host names of the certificate, comma-separated; replaces the ones of the request"),
            Flag.Bool("initca", false, "make a new CA"),
            Flag.Text("int-bundle", "", "file of intermediate certificates"),
            Flag.Text("int-dir", "", "folder that collects intermediate certificates"),
            Flag.Text("intermediates", "", "not used"),
            Flag.Duration("interval", TimeSpan.FromHours(96), "time between OCSP updates"),
            Flag.Text("ip", "", "address of the server to fetch a certificate from"),
            Flag.Text("key", "", "private key file"),
            Flag.Text("label", "", "which CA of the remote server to use"),
            Flag.Bool("list", false, "list the scanners"),
            Flag.Number("loglevel", (int)PkiLogLevel.Info, "least level to log (0 = DEBUG, 5 = FATAL)"),
            Flag.Number("max-hosts", 100, "most hosts to scan"),
            Flag.Text("metadata", "", "file that says which platforms trust which roots"),
            Flag.Text("min-tls-version", "", "lowest TLS version to accept: 1.0, 1.1, 1.2 or 1.3"),
            Flag.Text("mutual-tls-ca", "", "CA that client certificates must come from"),
            Flag.Text("mutual-tls-cn", "", "common names that clients may have, a regular expression"),
            Flag.Text("mutual-tls-client-cert", "", "client certificate for the remote server"),
            Flag.Text("mutual-tls-client-key", "", "client key for the remote server"),
            Flag.Number("num-workers", 10, "scans at the same time"),
            Flag.Text("password", "0", "password of a PKCS#12 file"),
            Flag.Text("path", "/", "not used"),
            Flag.Text("pgp-name", "", "not used"),
            Flag.Text("pgp-private", "", "not used"),
            Flag.Text("pkcs11-label", "", "label of the CA key in the token"),
            Flag.Text("pkcs11-module", "", "PKCS#11 module (a shared library) of the token that holds the CA key"),
            Flag.Text("pkcs11-pin", "", "user PIN of the token"),
            Flag.Text("pkcs11-token", "", "label of the token"),
            Flag.Number("port", 8888, "port to listen on"),
            Flag.Text("profile", "", "signing profile of the configuration"),
            Flag.Text("reason", "0", "why it is revoked: a number or a word of RFC 5280"),
            Flag.Text("remote", "", "cfssl server that signs"),
            Flag.Bool("renewca", false, "renew a CA certificate"),
            Flag.Text("responder", "", "certificate of the OCSP responder"),
            Flag.Text("responder-key", "", "private key of the OCSP responder"),
            Flag.Text("responses", "", "where OCSP responses are: a file, file:PATH or sqlite:PATH"),
            Flag.Text("revoked-at", "now", "day of the revocation, YYYY-MM-DD"),
            Flag.Text("scanner", "", "scanners to run, a regular expression"),
            Flag.Text("serial", "", "serial number of a certificate, decimal"),
            Flag.Text("status", "good", "status to sign: good, revoked or unknown"),
            Flag.Duration("timeout", TimeSpan.FromSeconds(300), "longest time for one host"),
            Flag.Text("tls-cert", "", "certificate of this server"),
            Flag.Text("tls-key", "", "private key of this server"),
            Flag.Text("tls-remote-ca", "", "CA of the remote server"),
            Flag.Text("usage", "", "not used"));
        return flags;
    }
}

using static Etcd.Hosting.Configuration.FlagTables.FlagValues;

namespace Etcd.Hosting.Configuration.FlagTables;

/// <summary>TLS, with the same set of flags for clients and for peers, and authentication.</summary>
internal static class SecurityFlags
{
    private const string Security = FlagSections.Security;

    public static IReadOnlyList<Setting> All { get; } =
    [
        Text("cert-file", Security, "", "Path to the client server TLS cert file.", static (o, v) => o.ClientTls.Settings.CertFile = v),
        Text("key-file", Security, "", "Path to the client server TLS key file.", static (o, v) => o.ClientTls.Settings.KeyFile = v),
        Bool("client-cert-auth", Security, false, "Enable client cert authentication.",
            static (o, v) => o.ClientTls.Settings.ClientCertAuth = v),
        Text("client-cert-file", Security, "", "Path to an explicit peer client TLS cert file otherwise cert file will be used when client auth is required.",
            static (o, v) => o.ClientTls.Settings.ClientCertFile = v) with { Since = "3.5" },
        Text("client-key-file", Security, "", "Path to an explicit peer client TLS key file otherwise key file will be used when client auth is required.",
            static (o, v) => o.ClientTls.Settings.ClientKeyFile = v) with { Since = "3.5" },
        Text("client-crl-file", Security, "", "Path to the client certificate revocation list file.",
            static (o, v) => o.ClientTls.Settings.CrlFile = v),
        List("client-cert-allowed-cn", Security, "", "Comma-separated list of allowed CNs for client cert authentication.",
            static (o, v) => o.ClientTls.Settings.AllowedCommonNames = v) with { Since = Setting.OnlyHere },
        List("client-cert-allowed-hostname", Security, "", "Comma-separated list of SAN hostnames for client cert authentication.",
            static (o, v) => o.ClientTls.Settings.AllowedHostnames = v) with { Since = "3.4" },
        Text("trusted-ca-file", Security, "", "Path to the client server TLS trusted CA cert file.",
            static (o, v) => o.ClientTls.Settings.TrustedCaFile = v),
        Bool("auto-tls", Security, false, "Client TLS using generated certificates.", static (o, v) => o.ClientTls.AutoTls = v),

        Text("peer-cert-file", Security, "", "Path to the peer server TLS cert file.", static (o, v) => o.PeerTls.Settings.CertFile = v),
        Text("peer-key-file", Security, "", "Path to the peer server TLS key file.", static (o, v) => o.PeerTls.Settings.KeyFile = v),
        Bool("peer-client-cert-auth", Security, false, "Enable peer client cert authentication.",
            static (o, v) => o.PeerTls.Settings.ClientCertAuth = v),
        Text("peer-client-cert-file", Security, "", "Path to an explicit peer client TLS cert file otherwise peer cert file will be used when client auth is required.",
            static (o, v) => o.PeerTls.Settings.ClientCertFile = v) with { Since = "3.5" },
        Text("peer-client-key-file", Security, "", "Path to an explicit peer client TLS key file otherwise peer key file will be used when client auth is required.",
            static (o, v) => o.PeerTls.Settings.ClientKeyFile = v) with { Since = "3.5" },
        Text("peer-crl-file", Security, "", "Path to the peer certificate revocation list file.",
            static (o, v) => o.PeerTls.Settings.CrlFile = v),
        List("peer-cert-allowed-cn", Security, "", "Comma-separated list of allowed CNs for inter-peer TLS authentication.",
            static (o, v) => o.PeerTls.Settings.AllowedCommonNames = v),
        List("peer-cert-allowed-hostname", Security, "", "Comma-separated list of allowed SAN hostnames for inter-peer TLS authentication.",
            static (o, v) => o.PeerTls.Settings.AllowedHostnames = v) with { Since = "3.4" },
        Text("peer-trusted-ca-file", Security, "", "Path to the peer server TLS trusted CA file.",
            static (o, v) => o.PeerTls.Settings.TrustedCaFile = v),
        Bool("peer-auto-tls", Security, false, "Peer TLS using self-generated certificates if --peer-key-file and --peer-cert-file are not provided.", static (o, v) => o.PeerTls.AutoTls = v),
        Bool("peer-skip-client-san-verification", Security, false, "Skip verification of SAN field in client certificate for peer connections.",
            static (o, v) => o.PeerTls.Settings.SkipsClientSanVerification = v) with { Since = "3.6" },

        Text(
            "key-password-file", Security, "", "File with the passwords of encrypted private keys (PKCS#8), one on each line.",
            static (o, v) => o.KeyPasswordFile = v) with { Since = Setting.OnlyHere },
        Integer("self-signed-cert-validity", Security, 1, "The validity period of the client and peer certificates that are automatically generated, in years.", static (o, v) => o.SelfSignedCertValidity = v) with { Since = "3.5" },
        Bool(
            "self-signed-cert-renewal", Security, true,
            "Replace the certificates of --auto-tls and --peer-auto-tls when they have expired or are damaged.",
            static (o, v) => o.ClientTls.RenewsGeneratedPair = o.PeerTls.RenewsGeneratedPair = v) with { Since = Setting.OnlyHere },
        Bool(
            "trusted-ca-reload", Security, true, "Read --trusted-ca-file and --peer-trusted-ca-file again when they change.",
            static (o, v) => o.ClientTls.Settings.ReloadsTrustedCa = o.PeerTls.Settings.ReloadsTrustedCa = v) with { Since =
                Setting.OnlyHere },
        List("cipher-suites", Security, "", "Comma-separated list of supported TLS cipher suites between client/server and peers (empty for the default list, which has only safe ones).", static (o, v) => o.CipherSuites = v),
        Text("tls-min-version", Security, "TLS1.2", "Minimum TLS version supported by etcd. Possible values: TLS1.2, TLS1.3.", static (o, v) => o.TlsMinVersion = v) with { Since = "3.5" },
        Text("tls-max-version", Security, "", "Maximum TLS version supported by etcd. Possible values: TLS1.2, TLS1.3 (empty for no limit).", static (o, v) => o.TlsMaxVersion = v) with { Since = "3.5" },

        Set("cors", Security, "", "Comma-separated origins of the web pages that may call this member (* allows all). Its own pages always may.",
            static (o, v) => o.Cors = v),
        Set("host-whitelist", Security, "", "Host names that requests without TLS may use (* allows all). If it is empty, only browsers are "
            + "limited: to addresses, localhost and the names in the client URLs.", static (o, v) => o.HostWhitelist = v),
        Text("auth-token", Security, "simple", "Specify a v3 authentication token type and its options ('simple' or 'jwt').", static (o, v) => o.Member.AuthToken = v),
        Integer("auth-token-ttl", Security, 300, "Time (in seconds) of the auth-token-ttl.", static (o, v) => o.AuthTokenTtl = v) with { Since = "3.4" },
        Bool(
            "auth-legacy-clients", Security, false,
            "Let callers without a valid login list the members and renew leases, as Patroni before 4.1.1 does.",
            static (o, v) => o.Api.AdmitsLegacyClients = v) with { Since = Setting.OnlyHere },
        Integer("bcrypt-cost", Security, 10, "Specify the cost / strength of the bcrypt algorithm for hashing auth passwords. Valid values are between 4 and 31.", static (o, v) => o.Member.BcryptCost = v) with { Since = "3.4" },
    ];
}

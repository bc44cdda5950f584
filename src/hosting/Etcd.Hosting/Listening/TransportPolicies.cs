using Etcd.Foundation.Health;
using Etcd.Foundation.Logging;
using Etcd.Hosting.Configuration;
using Etcd.Server.Boot;
using Etcd.Tls;

namespace Etcd.Hosting.Listening;

/// <summary>The TLS of a process: one policy per side, made from the flags before anything listens.</summary>
internal sealed class TransportPolicies : IDisposable
{
    private TransportPolicies(TlsPolicy client, TlsPolicy peer) => (Client, Peer) = (client, peer);

    /// <summary>For client and metrics listeners.</summary>
    public TlsPolicy Client { get; }

    /// <summary>For peer listeners and for dialling peers.</summary>
    public TlsPolicy Peer { get; }

    /// <summary>Reads the files that the flags name, and makes the ones that <c>--auto-tls</c> asks for.</summary>
    /// <param name="clientPairFolder">Where the pair of <c>--auto-tls</c> is kept; null: where members keep it.</param>
    /// <exception cref="BootException">The settings or the files cannot work; it has the fix.</exception>
    public static TransportPolicies Load(ServerOptions options, Logger log, TimeProvider clock, string? clientPairFolder = null)
    {
        try
        {
            TlsSettings peer = PeerSettings(options), client = options.ClientTls.Settings;
            CheckHttps(options, client, peer);
            WarnOfClearText(options, client, peer, log);
            bool servesTls = options.ListenClientUrls.Concat(options.ListenClientHttpUrls).Any(IsSecure);
            bool makesClientPair = MakesPair(options.ClientTls, client), makesPeerPair = MakesPair(options.PeerTls, peer);
            if (!servesTls && !options.ListenMetricsUrls.Any(IsSecure))
                client = WithoutFiles(client);
            client = makesClientPair ? ForGeneratedPair(client, log) : client;
            peer = makesPeerPair ? ForGeneratedPair(peer, log) : peer;
            // Pairs are made last, and after a look at what else their side is given: no file is written for a start that fails because of another.
            TlsPolicy clientPolicy = Load(client), peerPolicy = Load(peer);
            if (servesTls && clientPairFolder is null)
                clientPolicy.CheckHttp2Suites();
            var policies = new TransportPolicies(
                makesClientPair ? Load(WithPair(client, options, clientPairFolder ?? PairFolder("client"), log, clock)) : clientPolicy,
                makesPeerPair ? Load(WithPair(peer, options, PairFolder("peer"), log, clock)) : peerPolicy);
            if (clientPairFolder is null)
                CheckDialling(options, policies.Peer, hasPeers: false);
            return policies;
        }
        catch (TlsConfigException refused)
        {
            throw new BootException(refused.Message, refused.Fix, cause: refused);
        }

        TlsPolicy Load(TlsSettings settings)
        {
            if (settings.HasCertificate)
                log.For("hosting").Info(settings.Side == TlsSide.Peer ? "starting with peer TLS" : "starting with client TLS", ("tls-info", settings.ToString()), ("cipher-suites", options.CipherSuites));
            return TlsPolicy.Load(settings, log, clock);
        }

        string PairFolder(string side) => Path.Combine(options.Member.DataDirectory, "fixtures", side);
    }

    /// <summary>Reads the files that the flags name as a start would, and changes nothing.</summary>
    /// <param name="peersShareFiles">The others have the same CAs and rules, so they reject what this member would.</param>
    /// <returns>What <see cref="FindWrongPeerName"/> would find after that start. It does not keep a member from starting.</returns>
    /// <exception cref="BootException">They cannot work; it has the fix.</exception>
    /// <exception cref="TlsConfigException">The member would start, and reject every caller.</exception>
    public static string? Verify(ServerOptions options, bool peersShareFiles)
    {
        string? wrongPeerName = null;
        foreach (TlsSettings side in SidesWithFiles(options))
        {
            using TlsPolicy policy = LoadOne(side, Logger.None);
            if (policy.TrustFailure is { } failure)
                throw failure;
            if (side.Side != TlsSide.Peer)
                continue;
            CheckDialling(options, policy, peersShareFiles);
            if (peersShareFiles && policy.CheckOwnCertificate() is { } refusal)
                throw new BootException($"its own peer port would reject its peer certificate: {refusal.Message}", refusal.Fix);
            // A managed member issues that certificate for its URLs when it starts.
            if (options.CaDir.Length == 0)
                wrongPeerName = FindWrongPeerName(options, policy);
        }
        return wrongPeerName;
    }

    /// <summary>What may keep the others from reaching a member, as far as its own files can tell. They may have other CAs and rules.
    /// </summary>
    public static IEnumerable<HealthProblem> FindDoubts(ServerOptions options)
    {
        foreach (TlsSettings side in SidesWithFiles(options))
        {
            using TlsPolicy policy = LoadOne(side, Logger.None);
            if (policy.LostAuthority is { } lost)
                yield return new(Severity.Warning, "would not trust every CA of a file") { Cause = lost.Message, Fix = lost.Fix };
            if (policy.ChainProblem is { } unsent)
            {
                yield return new(Severity.Warning, "may not send the whole chain of a certificate")
                {
                    Cause = unsent.Message,
                    Fix = unsent.Fix,
                };
            }
            // A managed member issues its certificates when it starts.
            if (side.Side == TlsSide.Peer
                && options.CaDir.Length == 0 && NamesPeers(options) && policy.CheckOwnCertificate() is { } refusal)
            {
                yield return new(Severity.Warning, "would be rejected by peers that have the same CAs and settings")
                {
                    Cause = refusal.Message,
                    Fix = refusal.Fix,
                };
            }
        }
    }

    /// <summary>Whether the settings alone show that there are other members.</summary>
    public static bool NamesPeers(ServerOptions options) => options.Member.JoinExisting
        || options.Member.InitialCluster.Split(',').Select(static one => one.Split('=')[0]).Distinct(StringComparer.Ordinal).Skip(1).Any();

    /// <summary>Why the peer certificate covers none of the advertised peer URLs; null if it covers one, or need not.</summary>
    public static string? FindWrongPeerName(ServerOptions options, TlsPolicy peer)
    {
        string?[] problems =
            [.. options.InitialAdvertisePeerUrls.Select(url => url.Scheme == "https" ? peer.CheckOwnName(url.DnsSafeHost) : null)];
        return problems.Contains(null) ? null : problems.FirstOrDefault();
    }

    /// <summary>Makes a single policy, for a server that has no peers.</summary>
    /// <exception cref="BootException">The settings or the files cannot work; it has the fix.</exception>
    /// <param name="names">Flags of a member, which the policy's messages name, and what the caller's are called.</param>
    public static TlsPolicy LoadOne(TlsSettings settings, Logger log, params (string Member, string Here)[] names)
    {
        try
        {
            return TlsPolicy.Load(settings, log, TimeProvider.System);
        }
        catch (TlsConfigException refused)
        {
            string fix = names.Aggregate(refused.Fix, static (text, one) => text.Replace(one.Member, one.Here, StringComparison.Ordinal));
            throw new BootException(refused.Message, fix, cause: refused);
        }
    }

    public static bool IsSecure(Uri url) => url.Scheme is "https" or "unixs";

    public void Dispose()
    {
        Client.Dispose();
        Peer.Dispose();
    }

    /// <summary>Compat: members that were found by DNS prove the domain, not their host, unless they have a CA of their own.</summary>
    private static TlsSettings PeerSettings(ServerOptions options) => options.PeerTls.Settings with
    {
        ServerName = options.PeerTls.Settings.TrustedCaFile.Length == 0 ? options.Discovery.SrvDomain : "",
        UnknownAuthorityFix = options.CaDir.Length == 0 ? null
            : "if that is a member, one of the two has missed a rotation of the CAs; etcdctl doctor says which one to replace",
    };

    public static IEnumerable<TlsSettings> SidesWithFiles(ServerOptions options)
    {
        if (PeerSettings(options) is { HasCertificate: true } peer)
            yield return peer;
        if (options.ClientTls.Settings is { HasCertificate: true } client
            && options.ListenClientUrls.Concat(options.ListenClientHttpUrls).Concat(options.ListenMetricsUrls).Any(IsSecure))
        {
            yield return client;
        }
    }

    /// <summary>A member that could not dial its like would start, and never reach the others.</summary>
    /// <param name="hasPeers">False if only the settings can tell.</param>
    private static void CheckDialling(ServerOptions options, TlsPolicy peer, bool hasPeers)
    {
        if ((hasPeers || NamesPeers(options)) && options.ListenPeerUrls.Any(IsSecure) && peer.CheckOwnHandshake() is { } failure)
        {
            throw new BootException(
                $"this member could not dial a member with the same TLS settings, under this machine's OpenSSL configuration: {failure}",
                "set OPENSSL_CONF=/dev/null for the member, or use a peer certificate and --cipher-suites that the configuration allows");
        }
    }

    private static bool MakesPair(TransportSecurity flags, TlsSettings settings) => flags.AutoTls && !settings.HasCertificate;

    /// <summary>As in Go, the client files are not opened when no listener uses them.</summary>
    private static TlsSettings WithoutFiles(TlsSettings settings) =>
        new() { CipherSuites = settings.CipherSuites, MinVersion = settings.MinVersion, MaxVersion = settings.MaxVersion };

    /// <summary>Go drops every other TLS flag of a side that has a generated pair. So do we, where nobody could pass the checks: peers that
    /// show generated certificates, and clients without a CA to be verified against.</summary>
    private static TlsSettings ForGeneratedPair(TlsSettings settings, Logger log)
    {
        bool canPass = settings.TrustedCaFile.Length > 0 && (settings.Side == TlsSide.Client || settings.ClientCertFile.Length > 0);
        if (canPass)
            return settings;
        if (settings.DemandsClientCertificate)
        {
            log.For("hosting").Warn(
                $"callers are not verified: {settings.Flag("auto-tls")} overrides {settings.Flag("client-cert-auth")} "
                + $"and {settings.Flag("trusted-ca-file")}",
                ("cure", $"give {settings.Flag("cert-file")} and {settings.Flag("key-file")}; etcdctl pki up writes them"));
        }
        return settings with { ClientCertAuth = false, TrustedCaFile = "", CrlFile = "", AllowedCommonNames = [], AllowedHostnames = [] };
    }

    private static TlsSettings WithPair(TlsSettings settings, ServerOptions options, string folder, Logger log, TimeProvider clock)
    {
        IEnumerable<string> hosts = (settings.Side == TlsSide.Client ? options.ListenClientUrls.Concat(options.ListenClientHttpUrls) : options.ListenPeerUrls)
            .Select(static url => url.Host.Trim('[', ']'));
        SelfSignedFiles files = SelfSignedFiles.Prepare(
            folder, hosts, options.SelfSignedCertValidity, log, clock, options.ClientTls.RenewsGeneratedPair);
        return settings with { CertFile = files.CertFile, KeyFile = files.KeyFile, IsSelfSigned = true, Generated = files };
    }

    private static void CheckHttps(ServerOptions options, TlsSettings client, TlsSettings peer)
    {
        Check(options.ListenPeerUrls, options.PeerTls, peer, static url => $"cannot listen on TLS for {ListenAddress.Print(url)}: KeyFile and CertFile are not presented");
        Check(
            options.ListenClientUrls.Concat(options.ListenClientHttpUrls), options.ClientTls, client,
            static url => $"TLS key/cert (--cert-file, --key-file) must be provided for client url {EndpointUrls.Print(url)} with HTTPS scheme");
        Check(options.ListenMetricsUrls, options.ClientTls, client, static url => $"cannot listen on TLS for {ListenAddress.Print(url)}: KeyFile and CertFile are not presented");

        static void Check(IEnumerable<Uri> urls, TransportSecurity flags, TlsSettings settings, Func<Uri, string> text)
        {
            if (!settings.HasCertificate && !flags.AutoTls && urls.FirstOrDefault(IsSecure) is { } url)
            {
                throw new TlsConfigException(
                    text(url),
                    $"give {settings.Flag("cert-file")} and {settings.Flag("key-file")}, or {settings.Flag("auto-tls")} for encryption without proof of identity, or write http:// in the URL");
            }
        }
    }

    /// <summary>A clear-text address beside TLS is a hole that is easily overlooked.</summary>
    private static void WarnOfClearText(ServerOptions options, TlsSettings client, TlsSettings peer, Logger log)
    {
        log = log.For("hosting");
        if (options.PeerTls.AutoTls && peer.HasCertificate)
            log.Warn("ignoring peer auto TLS since certs given");
        if (options.ClientTls.AutoTls && client.HasCertificate)
            log.Warn("ignoring client auto TLS since certs given");
        Warn(options.ListenPeerUrls, peer, "peer-url", "--peer-client-cert-auth");
        Warn(options.ListenClientUrls.Concat(options.ListenClientHttpUrls), client, "client-url", "--client-cert-auth");

        void Warn(IEnumerable<Uri> urls, TlsSettings settings, string field, string flag)
        {
            foreach (Uri url in urls.Where(static url => !IsSecure(url)))
            {
                if (settings.HasCertificate)
                    log.Warn("scheme is http or unix while key and cert files are present; ignoring key and cert files", (field, EndpointUrls.Print(url)));
                if (settings.ClientCertAuth)
                    log.Warn($"scheme is http or unix while {flag} is enabled; ignoring client cert auth for this URL", (field, EndpointUrls.Print(url)));
            }
        }
    }
}

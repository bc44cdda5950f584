using System.Net;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Files;
using Etcd.Certificates.Keys;
using Etcd.Certificates.Verifying;
using Etcd.Cryptography;
using Etcd.Foundation.Logging;
using Etcd.Networking.Dns;
using Etcd.Tls.Explaining;
using Etcd.Tls.Framework;
using Etcd.Tls.Listening;
using Etcd.Tls.Material;
using Etcd.Tls.OpenSsl;
using Etcd.Tls.Verification;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Etcd.Tls;

/// <summary>Who may talk to us and what we show of ourselves, for the listeners and the diallers of one side.</summary>
/// <remarks>Thread-safe. Certificates, keys, CA bundles and revocation lists are read again when their files change; open connections
/// are kept. A change that cannot work is refused with a line in the log.</remarks>
public sealed class TlsPolicy : IDisposable
{
    private readonly TlsVersions _versions;
    private readonly IReadOnlyList<CipherSuiteName> _suites;
    private readonly WatchedFiles<KeyPair>? _identity;
    private readonly WatchedFiles<KeyPair>? _dialIdentity;
    private readonly WatchedFiles<AuthorityBundle>? _authorities;
    private readonly WatchedFiles<RevocationList>? _revoked;
    private readonly CertificateVerifier _verifier;
    private readonly IHandshake? _handshake;
    private readonly HandshakeLog _refusals;
    private readonly INameLookup _lookup;
    private readonly TimeProvider _clock;

    private TlsPolicy(TlsSettings settings, Logger log, TimeProvider clock, INameLookup lookup, TlsEngine engine)
    {
        (Settings, _clock, _lookup) = (settings, clock, lookup);
        bool needsLibrary = settings.CertFile.Length + settings.ClientCertFile.Length + settings.TrustedCaFile.Length + settings.CrlFile.Length > 0;
        if (needsLibrary && !OpenSslLibrary.IsPresent)
            throw new TlsConfigException($"tls: {OpenSslLibrary.Problem}", OpenSslLibrary.Fix);
        HomeFolder.Ensure();
        if (needsLibrary)
            OpenSslLibrary.AcceptLongChains();
        _versions = TlsVersions.Parse(settings.MinVersion, settings.MaxVersion);
        _suites = CipherSuiteNames.Parse(settings.CipherSuites, _versions, log);
        if (_suites.Count == 0 && _versions.Maximum == TlsVersion.Tls13)
            _versions = _versions with { Minimum = TlsVersion.Tls13 };
        RequireSupport(settings, _versions);
        if (!settings.Platform.HasTls13)
            _versions = _versions with { Maximum = TlsVersion.Tls12 };
        if (settings.HasCertificate && settings.AllowedCommonNames.Count > 0 && settings.AllowedHostnames.Count > 0)
        {
            throw new TlsConfigException(
                $"AllowedCN and AllowedHostname are mutually exclusive (cn={Quote(settings.AllowedCommonNames)}, hostname={Quote(settings.AllowedHostnames)})",
                $"keep one of {settings.Flag("cert-allowed-cn")} and {settings.Flag("cert-allowed-hostname")}");
        }
        if (settings is { HasCertificate: true, DemandsClientCertificate: false }
            && settings.AllowedCommonNames.Count + settings.AllowedHostnames.Count > 0)
        {
            string flag = (settings.Side == TlsSide.Peer ? "--peer" : "--client")
                + (settings.AllowedHostnames.Count > 0 ? "-cert-allowed-hostname" : "-cert-allowed-cn");
            throw new TlsConfigException(
                $"{flag} would admit every caller, because callers are not asked for a certificate",
                $"add {settings.Flag("client-cert-auth")} and {settings.Flag("trusted-ca-file")}, or remove {flag} to admit everybody");
        }
        NamedFile caFile = new(settings.TrustedCaFile, settings.Flag("trusted-ca-file")), crlFile = new(settings.CrlFile, settings.CrlFlag);
        _authorities = Watch("CA bundle", caFile, file => AuthorityBundle.Read(file, log), AuthorityBundle.StandIn, log);
        if (!settings.ReloadsTrustedCa)
            _authorities?.Freeze();
        _revoked = Watch("revocation list", crlFile, RevocationList.Read, RevocationList.StandIn, log);
        _verifier = new CertificateVerifier(settings, _authorities, _revoked, clock);
        _refusals = new HandshakeLog(log, clock);
        CallerTable = new CallerTable(clock);
        (_identity, _dialIdentity) = ReadIdentities(settings, _versions, log, clock);
        if (_identity is not null)
            _handshake = NewHandshake(engine, log);
    }

    public TlsSettings Settings { get; }

    /// <summary>The offered suites that Go calls insecure. Only <c>--cipher-suites</c> can add them.</summary>
    public IEnumerable<string> WeakCipherSuites => _suites.Where(static suite => suite.IsWeak).Select(static suite => suite.Name);

    /// <summary>Has the last word on callers with a certificate; set before <see cref="Secure"/>.</summary>
    public ICallerRegistry? Registry { get => _verifier.Registry; set => _verifier.Registry = value; }

    /// <summary>Why every caller is rejected: a CA file without a certificate, or an unreadable revocation list. Like Go, loading accepts
    /// both. Null if there is no such file.</summary>
    public TlsConfigException? TrustFailure =>
        _authorities?.Current.Failure ?? (Settings.DemandsClientCertificate ? _revoked?.Current.Failure : null);

    /// <summary>Why a CA of the CA file is not trusted, although others are; null if all are.</summary>
    public TlsConfigException? LostAuthority => _authorities?.Current.Loss;

    /// <summary>Why the other side may not get the certificates that follow our own in its file; null if it does, or there are none.
    /// </summary>
    public TlsConfigException? ChainProblem => Settings.Platform.SendsChainAsGiven || Intermediates.FirstOrDefault().Flag is not { } flag
        ? null
        : new TlsConfigException(
            $"{Settings.Platform.Name} builds the chain of {flag} anew, and sends only the intermediates that it finds fitting",
            "if callers report an unknown authority, add the intermediates to the CA file of the other side, or run the member on Linux");

    /// <summary>Identifies the files with which this side dials. Two values are equal if no file has changed between them.</summary>
    public object FilesVersion => (_dialIdentity?.Current, _authorities?.Current, _revoked?.Current);

    /// <summary>The certificate with which this side dials; null if it has none.</summary>
    public X509Certificate2? DialCertificate => _dialIdentity?.Current.Certificate;

    internal CallerTable CallerTable { get; }

    /// <summary>Our own certificates and the CAs we trust, as they are now, with the flags that named them.</summary>
    public IEnumerable<(string Kind, string Flag, X509Certificate2 Certificate)> OwnCertificates
    {
        get
        {
            if (_identity is not null)
                yield return ("own", Settings.Flag(Settings.Generated is { Renews: true } ? "auto-tls" : "cert-file"),
                    _identity.Current.Certificate);
            if (_dialIdentity is not null && !ReferenceEquals(_dialIdentity, _identity))
                yield return ("own", Settings.Flag("client-cert-file"), _dialIdentity.Current.Certificate);
            foreach (X509Certificate2 authority in _authorities?.Current.Certificates ?? [])
                yield return ("ca", Settings.Flag("trusted-ca-file"), authority);
        }
    }

    /// <summary>The certificates that follow our own in their files.</summary>
    internal IEnumerable<(string Flag, X509Certificate2 Certificate)> Intermediates =>
        (_identity?.Current.Intermediates ?? []).Select(link => (Flag: Settings.Flag("cert-file"), Link: link))
            .Concat((_dialIdentity?.Current.Intermediates ?? []).Select(link => (Flag: Settings.Flag("client-cert-file"), Link: link)))
            .DistinctBy(static one => one.Link);

    /// <summary>Certificates of callers that were accepted.</summary>
    internal IEnumerable<X509Certificate2> Callers => _verifier.Callers.Select(static caller => caller.Certificate);

    /// <summary>Reads the files and checks that they can work together.</summary>
    /// <param name="settings">What the flags say.</param>
    /// <param name="log">Gets reloads and refused handshakes.</param>
    /// <param name="clock">Decides what has expired.</param>
    /// <param name="lookup">DNS; null for the system's resolver.</param>
    /// <param name="engine">What runs the handshakes.</param>
    /// <exception cref="TlsConfigException">They cannot; it says which file, which field and what to do.</exception>
    public static TlsPolicy Load(
        TlsSettings settings, Logger log, TimeProvider clock, INameLookup? lookup = null, TlsEngine engine = TlsEngine.BestAvailable) =>
        new(settings, log.For("tls/policy"), clock, lookup ?? new SystemNameLookup(DnsClient.FromFile()), engine);

    /// <summary>For a member's client listeners, where Go's etcd insists on a cipher suite that every HTTP/2 client has.</summary>
    /// <exception cref="TlsConfigException">The chosen suites have none.</exception>
    public void CheckHttp2Suites() => CipherSuiteNames.CheckHttp2(_suites);

    /// <summary>Whether the listeners accept the key exchange X25519MLKEM768. It costs half a handshake, and needs OpenSSL 3.5.</summary>
    public bool AcceptsPostQuantum() => _handshake is OpenSslHandshake handshake && handshake.AcceptsPostQuantum();

    /// <summary>Puts TLS under a listener. The layers above find the features that Kestrel's own TLS would leave.</summary>
    /// <param name="acceptsClearText">The same address also has an http:// URL: the first byte of a connection decides.</param>
    /// <exception cref="InvalidOperationException">There is no certificate to serve with.</exception>
    public void Secure(ListenOptions listener, ListenerKind kind, bool acceptsClearText = false)
    {
        IHandshake handshake = _handshake ?? throw new InvalidOperationException($"{Settings.Flag("cert-file")} is not given");
        RemoteAddressCheck? remoteAddress =
            kind == ListenerKind.Client || Settings.SkipsClientSanVerification ? null : new RemoteAddressCheck(_lookup, kind);
        listener.Use(next =>
            new TlsMiddleware(next, handshake, kind, acceptsClearText, remoteAddress, _refusals, CallerTable, _clock)
            {
                Registry = Registry,
            }.OnConnectionAsync);
    }

    /// <summary>The checks of a peer listener, for a certificate that was shown in a handshake that demands none: chain, dates, usage,
    /// revocation list, allowed names, and the caller's address.</summary>
    /// <returns>Null if a peer listener would admit that caller.</returns>
    public async ValueTask<TlsRefusal?> CheckPeerAsync(X509Certificate2 certificate, IPAddress caller) =>
        _verifier.CheckCaller(certificate.RawDataMemory.Span, []).Refusal
        ?? (Settings.SkipsClientSanVerification
            ? null
            : await new RemoteAddressCheck(_lookup).CheckAsync(certificate, caller, CancellationToken.None));

    /// <inheritdoc cref="CertificateVerifier.WhyEnded"/>
    public string? WhyEnded(X509Certificate2 certificate) => _verifier.WhyEnded(certificate);

    /// <inheritdoc cref="CertificateVerifier.IsWithdrawn"/>
    public bool IsWithdrawn(X509Certificate2 accepted) => _verifier.IsWithdrawn(accepted);

    /// <summary>What a listener with these files says to the certificate with which they dial; null if it accepts that.</summary>
    public TlsRefusal? CheckOwnCertificate() => Settings.DemandsClientCertificate && _dialIdentity?.Current is { } own
        ? _verifier.CheckCaller(own.Certificate.RawDataMemory.Span, [.. own.Intermediates.Select(static ca => ca.RawData)]).Refusal
        : null;

    /// <summary>Why this side could not dial a listener that has the same files and settings, whatever the certificates' trust; null if it
    /// could.</summary>
    public string? CheckOwnHandshake()
    {
        if (_handshake is not OpenSslHandshake)
            return null;
        using var context = new ServerContext(
            _identity!.Current, authorities: null, verifier: null, _suites, _versions, Settings.Flag("cert-file"), _clock.GetUtcNow());
        SslClientAuthenticationOptions options = ClientOptions("localhost");
        options.AllowTlsResume = false;
#pragma warning disable CA5359 // The server is this process.
        options.RemoteCertificateValidationCallback = static (_, _, _, _) => true;
#pragma warning restore CA5359
        return OwnHandshake.Try(context, options);
    }

    /// <summary>Why a caller of that host would reject the names in this side's certificate; null if it would not.</summary>
    public string? CheckOwnName(string host) => _identity?.Current is { } own
        ? ChainVerifier.HostProblem(own.Certificate.RawDataMemory, Settings.ServerName.Length > 0 ? Settings.ServerName : host)
        : null;

    /// <summary>How to dial a server of this side: with our certificate as it is now, and with our rules for the other's.</summary>
    /// <param name="host">The host that is dialled; it must be in the server's certificate unless <see cref="TlsSettings.ServerName"/> says otherwise.</param>
    /// <returns>For one handshake: take new ones for the next, as the files may have changed.</returns>
    public SslClientAuthenticationOptions ClientOptions(string host) => ClientOptions(host, static _ => { });

    /// <summary>Options for any host, which may be kept. They have our certificate as it is now, until <see cref="Refresh"/>.</summary>
    /// <remarks>A server that is refused makes the handshake throw an <see cref="AuthenticationException"/> with etcd's text.</remarks>
    public SslClientAuthenticationOptions ClientOptions()
    {
        SslClientAuthenticationOptions options = ClientOptions("");
        options.TargetHost = Settings.ServerName.Length > 0 ? Settings.ServerName : null;
        options.RemoteCertificateValidationCallback = (sender, certificate, chain, _) =>
        {
            string expected = Settings.ServerName.Length > 0 ? Settings.ServerName : ((SslStream)sender).TargetHostName;
            // Thrown and not returned: after a false, the log would not say why.
            return JudgeServer(certificate, chain, expected) is { } refusal ? throw Refused(refusal, cause: null) : true;
        };
        return options;
    }

    /// <summary>Before a handshake: gives kept options our certificate as it is now.</summary>
    public void Refresh(SslClientAuthenticationOptions options)
    {
        options.ClientCertificateContext = _dialIdentity?.Current.Context;
        WeakIdentity.Allow(options);
    }

    /// <summary>Shakes hands with a dialled server; for the <c>ConnectCallback</c> of a <see cref="SocketsHttpHandler"/>, whose own TLS keeps
    /// the options of its first connection.</summary>
    /// <param name="transport">Connected; disposed if the handshake fails.</param>
    /// <param name="host">As for <see cref="ClientOptions(string)"/>.</param>
    /// <param name="protocols">For ALPN.</param>
    /// <exception cref="AuthenticationException">Refused by either side, with etcd's text if by ours.</exception>
    /// <exception cref="IOException">The connection broke.</exception>
    public async ValueTask<SslStream> DialAsync(Stream transport, string host, IReadOnlyList<SslApplicationProtocol> protocols, CancellationToken cancellationToken)
    {
        TlsRefusal? refusal = null;
        SslClientAuthenticationOptions options = ClientOptions(host, refused => refusal = refused);
        options.ApplicationProtocols = [.. protocols];
        var stream = new SslStream(transport);
        try
        {
            await stream.AuthenticateAsClientAsync(options, cancellationToken);
            return stream;
        }
        catch (Exception failed)
        {
            await stream.DisposeAsync();
            if (refusal is not null)
                throw Refused(refusal, failed);
            throw;
        }
    }

    public void Dispose() => (_handshake as IDisposable)?.Dispose();

    private SslClientAuthenticationOptions ClientOptions(string host, Action<TlsRefusal?> onJudged)
    {
        string expected = Settings.ServerName.Length > 0 ? Settings.ServerName : host;
        var options = new SslClientAuthenticationOptions
        {
            TargetHost = expected,
            EnabledSslProtocols = _versions.Protocols,
            CertificateRevocationCheckMode = X509RevocationMode.NoCheck,
            RemoteCertificateValidationCallback = (_, certificate, chain, _) =>
            {
                TlsRefusal? refusal = JudgeServer(certificate, chain, expected);
                onJudged(refusal);
                return refusal is null;
            },
            // Without this, .NET would build a chain of its own and look on the network for what is missing.
            CertificateChainPolicy = ServerCertificateCheck.NoLookups,
        };
        Refresh(options);
        return options;
    }

    private TlsRefusal? JudgeServer(X509Certificate? certificate, X509Chain? chain, string host)
    {
        // Compat: a pair that etcd made itself encrypts and proves nothing, on both sides (docs/formats/peer.md#self-signed-certificates).
        if (Settings.IsSelfSigned)
            return null;
        return certificate is null
            ? new TlsRefusal(TlsRule.NoCertificate, "tls: server didn't provide a certificate", "", "the server must have one")
            : _verifier.CheckServer(certificate.GetRawCertData(), SslStreamHandshake.Presented(chain), host).Refusal;
    }

    private static void RequireSupport(TlsSettings settings, TlsVersions versions)
    {
        SystemCryptography system = settings.Platform;
        if (settings.CipherSuites.Count > 0 && !system.ChoosesCipherSuites)
        {
            throw new TlsConfigException(
                $"--cipher-suites is not supported on {system.Name}, which chooses the cipher suites for all programs",
                "remove --cipher-suites and restrict the suites in the system's settings, or run the server on Linux");
        }
        if (!versions.Allows12 && !system.HasTls13)
        {
            string flag = settings.CipherSuites.Count > 0 ? "--cipher-suites" : "--tls-min-version";
            throw new TlsConfigException(
                $"{flag} allows only TLS 1.3, which a server cannot offer on {system.Name}",
                $"remove {flag} to use TLS 1.2, or run the server on Linux");
        }
    }

    private static (WatchedFiles<KeyPair>? Own, WatchedFiles<KeyPair>? Dial) ReadIdentities(
        TlsSettings settings, TlsVersions versions, Logger log, TimeProvider clock)
    {
        NamedFile cert = new(settings.CertFile, settings.Flag("cert-file")), key = new(settings.KeyFile, settings.Flag("key-file"));
        if ((cert.Path.Length == 0) != (key.Path.Length == 0))
            throw new TlsConfigException($"KeyFile and CertFile must both be present[key: {key.Path}, cert: {cert.Path}]", $"give both {cert.Flag} and {key.Flag}, or none");
        NamedFile dialCert = new(settings.ClientCertFile, settings.Flag("client-cert-file")), dialKey = new(settings.ClientKeyFile, settings.Flag("client-key-file"));
        if ((dialCert.Path.Length == 0) != (dialKey.Path.Length == 0))
        {
            // Compat: the closing bracket without an opening one is etcd's.
            throw new TlsConfigException(
                $"ClientKeyFile and ClientCertFile must both be present or both absent: key: {dialKey.Path}, cert: {dialCert.Path}]", $"give both {dialCert.Flag} and {dialKey.Flag}, or none");
        }
        bool hasDialPair = dialCert.Path.Length > 0;
        bool dialsWithOwn = settings.Side == TlsSide.Peer && settings.DemandsClientCertificate && !settings.IsSelfSigned && !hasDialPair;
        OwnUse use = OwnUse.Serve | (dialsWithOwn ? OwnUse.Dial : OwnUse.None);
        WatchedFiles<KeyPair>? own = cert.Path.Length == 0 ? null : WatchPair(cert, key, use, settings.Generated);
        return (own, hasDialPair ? WatchPair(dialCert, dialKey, OwnUse.Dial, generated: null) : own);

        WatchedFiles<KeyPair> WatchPair(NamedFile certFile, NamedFile keyFile, OwnUse usedFor, SelfSignedFiles? generated) =>
            new("certificate", [certFile.Path, keyFile.Path],
                new IdentityReader(certFile, keyFile, usedFor, clock, log, settings.KeyProtection)
                {
                    AllowsTls13 = versions.Maximum == TlsVersion.Tls13,
                }.Read, log)
            {
                Prepare = generated is null ? null : generated.KeepValid,
            };
    }

    private static WatchedFiles<T>? Watch<T>(
        string what, NamedFile file, Func<NamedFile, T> read, Func<TlsConfigException, Logger, T> standIn, Logger log)
        where T : class => file.Path.Length == 0 ? null : new(what, [file.Path], () => read(file), log, problem => standIn(problem, log));

    private IHandshake NewHandshake(TlsEngine engine, Logger log)
    {
        CertificateVerifier? verifier = Settings.DemandsClientCertificate ? _verifier : null;
        if (engine == TlsEngine.SslStream || !Settings.Platform.UsesOpenSsl || !LibSsl.IsPresent)
            return new SslStreamHandshake(_identity!, verifier, _suites, Settings.CipherSuites.Count > 0, _versions);
        var contexts = new ServerContexts(_identity!, _authorities, verifier, _suites, _versions, Settings.Flag("cert-file"), log, _clock);
        _ = contexts.Current; // OpenSSL's refusals come at the start, not with the first caller.
        return new OpenSslHandshake(contexts, Settings);
    }

    private static AuthenticationException Refused(TlsRefusal refusal, Exception? cause) =>
        new($"{refusal.Message} ({refusal.Fix})", cause);

    private static string Quote(IReadOnlyList<string> names) => $"[{string.Join(' ', names.Select(static name => $"\"{name}\""))}]";
}

/// <summary>Which TLS library a listener uses.</summary>
public enum TlsEngine
{
    /// <summary>OpenSSL 3 where it is installed, else the framework's.</summary>
    BestAvailable,

    /// <summary>The framework's: refused callers get no alert.</summary>
    SslStream,
}

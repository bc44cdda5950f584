using System.Numerics;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Files;
using Etcd.Certificates.Names;
using Etcd.Certificates.Reading;
using Etcd.Certificates.Verifying;
using Etcd.Tls.Material;

namespace Etcd.Tls.Verification;

/// <summary>The outcome: one of the two is null.</summary>
internal readonly record struct Verdict(VerifiedCertificate? Accepted, TlsRefusal? Refusal);

/// <summary>Judges certificates of the other side, by Go's rules and in Go's words; the same for callers and for dialled servers.</summary>
/// <param name="authorities">Null: the system's CAs.</param>
/// <param name="revoked">Null: nothing is revoked.</param>
internal sealed class CertificateVerifier(
    TlsSettings settings, WatchedFiles<AuthorityBundle>? authorities, WatchedFiles<RevocationList>? revoked, TimeProvider clock)
{
    private const string Prefix = "tls: failed to verify certificate: ";

    private readonly VerifiedCertificates _callers = new();
    private readonly VerifiedCertificates _servers = new();

    public TlsSettings Settings => settings;

    public ICallerRegistry? Registry { get; set; }

    /// <summary>Certificates of callers that were accepted.</summary>
    public IReadOnlyList<VerifiedCertificate> Callers => _callers.All;

    /// <summary>Judges what a caller showed.</summary>
    /// <param name="der">Its certificate.</param>
    /// <param name="others">What it sent along, in DER.</param>
    public Verdict CheckCaller(ReadOnlySpan<byte> der, IReadOnlyList<byte[]> others) =>
        Check(der, others, ChainVerifier.ClientUsage, host: null);

    /// <summary>Judges what a dialled server showed.</summary>
    /// <param name="host">The name or address that it must be good for.</param>
    public Verdict CheckServer(ReadOnlySpan<byte> der, IReadOnlyList<byte[]> others, string host) =>
        Check(der, others, ChainVerifier.ServerUsage, host);

    /// <summary>Whether a caller's accepted certificate was revoked, or its CA has left the bundle, since its handshake.</summary>
    /// <remarks>A certificate that has only expired keeps its open connections, as with Go's etcd.</remarks>
    public bool IsWithdrawn(X509Certificate2 accepted)
    {
        ReadOnlyMemory<byte> der = CertificateFields.Of(accepted)?.Der ?? accepted.RawDataMemory;
        VerifiedCertificate? last = _callers.Find(der.Span);
        TlsRefusal? refusal = last is not null && last.Holds(authorities?.Current, clock.GetUtcNow().UtcDateTime)
            ? CheckRules(last, isCaller: true)
            : CheckCaller(der.Span, FindIntermediates()).Refusal;
        return refusal?.Rule is TlsRule.Revoked or TlsRule.UnknownAuthority;

        // The caller has sent them only in its handshake.
        byte[][] FindIntermediates() => [.. last?.Chain.Skip(1).SkipLast(1).Select(static link => link.Der.ToArray()) ?? []];
    }

    private Verdict Check(ReadOnlySpan<byte> der, IReadOnlyList<byte[]> others, string usage, string? host)
    {
        VerifiedCertificates cache = usage == ChainVerifier.ClientUsage ? _callers : _servers;
        AuthorityBundle? trusted = authorities?.Current;
        DateTime now = clock.GetUtcNow().UtcDateTime;
        VerifiedCertificate? verified = cache.Find(der);
        if (verified is null || !verified.Holds(trusted, now) || !verified.SentDigest.AsSpan().SequenceEqual(DigestOf(others)))
        {
            Verdict verdict = Verify(der, others, usage, host, trusted, now);
            if (verdict.Accepted is null)
                return verdict;
            cache.Add(verified = verdict.Accepted);
        }
        else if (host is { Length: > 0 } && verified.Leaf.HostProblem(host) is { } wrongHost)
        {
            return new Verdict(null, Explain(new CertificateRefusal(CertificateRule.HostName, wrongHost, verified.Leaf.Der), verified.Certificate, usage, host));
        }
        return CheckRules(verified, isCaller: host is null) is { } refusal ? new Verdict(null, refusal) : new Verdict(verified, null);
    }

    private Verdict Verify(ReadOnlySpan<byte> der, IReadOnlyList<byte[]> others, string usage, string? host, AuthorityBundle? trusted, DateTime now)
    {
        var sent = new CertificatePool(others.Select(static each => (ReadOnlyMemory<byte>)each));
        bool isCaller = usage == ChainVerifier.ClientUsage;
        ChainVerdict verdict = ChainVerifier.Verify(der.ToArray(), sent, trusted?.Pool ?? SystemAuthorities.Pool, usage, host, now);
        if (verdict.Refusal is { Rule: CertificateRule.Sent } extra)
        {
            return Unreadable(
                extra.Message, isCaller,
                $"a certificate that the {(isCaller ? "caller" : "server")} sends after its own cannot be used: remove it from that side's "
                + "file, or issue it again");
        }
        if (verdict.Refusal is { } refusal)
        {
            // The verdict stands. The framework's object is only for the log.
            return CertificateFiles.TryLoad(der, out X509Certificate2? shown)
                ? new Verdict(null, Explain(refusal, shown, usage, host))
                : Unreadable(refusal.Message, isCaller);
        }
        IReadOnlyList<CertificateFields> chain = verdict.Links!;
        // Compat: for a caller, Go looks up whatever it sends. The trusted CA does not count otherwise: it often has the same small
        // serial number as the first certificate that it issued.
        IEnumerable<BigInteger> serials = isCaller ? sent.Serials : chain.Skip(1).SkipLast(1).Select(static link => link.Serial);
        try
        {
            return new Verdict(
                new VerifiedCertificate(chain[0].Load(), chain, trusted, DigestOf(others), [chain[0].Serial, .. serials]), null);
        }
        catch (CryptographicException)
        {
            return Unreadable(CertificateFiles.Malformed, isCaller);
        }
    }

    private static Verdict Unreadable(string error, bool isCaller, string fix = "issue the certificate again") => new(null, new TlsRefusal(
        TlsRule.Certificate, $"tls: failed to parse {(isCaller ? "client certificate" : "certificate from server")}: {error}", "", fix));

    private static byte[] DigestOf(IReadOnlyList<byte[]> sent)
    {
        byte[] digest = [];
        foreach (byte[] der in sent)
            digest = SHA256.HashData([.. digest, .. der]);
        return digest;
    }

    private TlsRefusal Explain(CertificateRefusal refusal, X509Certificate2 leaf, string usage, string? host)
    {
        // The framework may have written an unreadable certificate anew.
        bool isLeaf = refusal.Rule == CertificateRule.Malformed || refusal.Certificate.Span.SequenceEqual(leaf.RawDataMemory.Span);
        string who = isLeaf ? "the certificate" : $"the CA certificate \"{NameOf(refusal.Certificate)}\"";
        (TlsRule rule, string flag, string fix) = refusal.Rule switch
        {
            CertificateRule.Expired when isLeaf => (TlsRule.Expired, "", "issue the certificate again; the clock of this machine says the time that the error names"),
            CertificateRule.Expired => (TlsRule.Expired, CaFlag, $"{who} has expired: put the renewed one into the file"),
            CertificateRule.NotYetValid => (TlsRule.NotYetValid, isLeaf ? "" : CaFlag, "set the clocks of both machines (timedatectl), or wait"),
            CertificateRule.HostName => (TlsRule.HostName, settings.ServerName.Length > 0 ? "--discovery-srv" : "",
                $"issue that server's certificate with {host} among its alternative names, or reach it under a name that it has"),
            CertificateRule.Usage => (TlsRule.Usage, settings.Flag("client-cert-auth"), DescribeUsage(refusal.Certificate, who, usage)),
            CertificateRule.UnknownAuthority when refusal.Message.Contains("insecure algorithm", StringComparison.Ordinal) => (TlsRule.UnknownAuthority, "",
                "SHA-1 and MD5 signatures can be forged: issue the certificate again with SHA-256 (openssl: -sha256)"),
            CertificateRule.Malformed => (TlsRule.Certificate, "", $"{who} has a field that Go's etcd cannot read either: issue it again"),
            CertificateRule.Key =>
                (TlsRule.Certificate, "", "issue the certificate again for an ECDSA key, or an RSA key of 2048 to 8192 bits"),
            CertificateRule.UnknownAuthority when authorities?.Current.Pool.Damage is { } damage => (TlsRule.UnknownAuthority, CaFlag,
                $"the file of this flag lacks the CA \"{SubjectName.FromDer(leaf.IssuerName)}\", "
                + $"or it is the one that cannot be read ({damage}): add the CA, or issue it again"),
            CertificateRule.UnknownAuthority when settings.UnknownAuthorityFix is { } special => (TlsRule.UnknownAuthority, "", special),
            CertificateRule.UnknownAuthority => (TlsRule.UnknownAuthority, CaFlag,
                $"add the CA \"{SubjectName.FromDer(leaf.IssuerName)}\" to the file of this flag, or issue the certificate from a CA in it; if an intermediate signed it, its file must follow the certificate with that intermediate"),
            _ => (TlsRule.Certificate, isLeaf ? "" : CaFlag, $"{who} sets a rule that this certificate breaks: issue the certificate again, within that rule"),
        };
        return new TlsRefusal(rule, Prefix + refusal.Message, flag, fix, leaf);
    }

    private static string DescribeUsage(ReadOnlyMemory<byte> misused, string who, string usage)
    {
        (string word, string cfsslWord) = usage == ChainVerifier.ClientUsage ? ("clientAuth", "client auth") : ("serverAuth", "server auth");
        return $"{who} is for {KeyUsages.Describe(CertificateFields.Read(misused))} only: issue it with extendedKeyUsage = {word} (cfssl: a profile with the usage \"{cfsslWord}\")";
    }

    private static SubjectName NameOf(ReadOnlyMemory<byte> certificate) => SubjectName.FromDer(CertificateFields.Read(certificate).Subject);

    /// <summary>Why a certificate that has passed a handshake would not pass one any more; null if nothing has ended it.</summary>
    public string? WhyEnded(X509Certificate2 leaf) => CertificateFields.Of(leaf) is not { } fields ? CertificateFiles.Malformed
        : fields.NotAfter < clock.GetUtcNow().UtcDateTime ? $"it expired at {fields.NotAfter:u}"
        : revoked?.Current.Failure?.Message ?? revoked?.Current.Problem(fields.Serial) ?? Registry?.WhyRejected(leaf);

    /// <summary>What may change without the chain changing: the revocation list, and which of the verified callers may connect.</summary>
    private TlsRefusal? CheckRules(VerifiedCertificate verified, bool isCaller)
    {
        X509Certificate2 leaf = verified.Certificate;
        RevocationList? list = revoked?.Current;
        if (isCaller && list?.Failure is { } unreadable)
            return new TlsRefusal(TlsRule.Certificate, unreadable.Message, settings.CrlFlag, unreadable.Fix, leaf);
        if (list?.Problem(verified.Serials) is { } isRevoked)
        {
            string fix = list.Problem(verified.Leaf.Serial) is null
                ? "a CA certificate in the other side's file has this serial: replace it, or remove it from that file if it is the root"
                : "its CA has withdrawn this certificate: the other side needs a new one. "
                    + "Take the serial off the list only if it is there by mistake";
            return new TlsRefusal(TlsRule.Revoked, isRevoked, settings.CrlFlag, fix, leaf);
        }
        if (isCaller && Registry?.WhyRejected(leaf) is { } removed)
            return new TlsRefusal(TlsRule.Revoked, "tls: the certificate is revoked", "--ca-dir", removed, leaf);
        if (settings.AllowedCommonNames.Count > 0 && !settings.AllowedCommonNames.Contains(verified.Leaf.Names.CommonName))
            return NotAllowed("cert-allowed-cn", settings.AllowedCommonNames, leaf);
        if (settings.AllowedHostnames.Count > 0 && !settings.AllowedHostnames.Any(host => verified.Leaf.HostProblem(host) is null))
            return NotAllowed(settings.Side == TlsSide.Peer ? "cert-allowed-hostname" : "client-cert-allowed-hostname", settings.AllowedHostnames, leaf);
        return null;
    }

    private TlsRefusal NotAllowed(string flag, IReadOnlyList<string> allowed, X509Certificate2 leaf) => new(
        TlsRule.NotAllowed, "client certificate authentication failed", settings.Flag(flag),
        $"the certificate is valid, but only {string.Join(", ", allowed)} may connect: add its name to the flag, or use a certificate with such a name", leaf);

    private string CaFlag => authorities is null ? "" : settings.Flag("trusted-ca-file");
}

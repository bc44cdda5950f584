using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Keys;
using Etcd.Certificates.Names;
using Etcd.Certificates.Reading;
using Etcd.Certificates.Verifying;
using Etcd.Foundation.Remedies;
using Etcd.Pki.Cluster;
using Etcd.Pki.Managed;
using Etcd.Pki.Rotating;

namespace Etcd.Enrollment.Authority;

/// <summary>Issues a server certificate, and verifies it with a chain as each <see cref="ClientKind"/> would.</summary>
/// <remarks>Go's rules come first for all kinds, and the others add their own. CompanyRootTests checks the verdicts with real clients.
/// </remarks>
internal sealed class ChainTrial
{
    public const string SignAgain = "have the request signed again as an intermediate CA (docs/secure/company-root.md#sign-the-request)";

    private const int MostForJava = 10;
    private const string RevocationPointsOid = "2.5.29.31", PoliciesOid = "2.5.29.32";

    private readonly X509Certificate2 _leaf;
    private readonly IReadOnlyList<X509Certificate2> _sent;
    private readonly DateTimeOffset _now;

    /// <param name="issuer">A certificate for the key of <paramref name="ca"/>.</param>
    /// <param name="sent">What follows the server's certificate, in that order.</param>
    public ChainTrial(Ca ca, X509Certificate2 issuer, IReadOnlyList<X509Certificate2> sent, DateTimeOffset now, params string[] hosts)
    {
        using PrivateKey key = PrivateKeyReader.Read(ca.KeyPem);
        var name = new SubjectName { CommonName = "trial" };
        var leaf = new ClusterCertificates.Leaf(issuer.PublicKey, EtcdRole.Server, name, AlternativeNames.FromHosts(hosts));
        _leaf = CertificateReader.ReadOne(ClusterCertificates.Sign(leaf, issuer, key, now.AddMinutes(-1), now.AddMinutes(1)));
        (_sent, _now) = (sent, now);
    }

    /// <summary>What the members send when it is the turn of that CA.</summary>
    public static ChainTrial Of(Ca ca, Bridge bridge, DateTimeOffset now)
    {
        Ca signer = bridge.Kept ?? ca;
        using X509Certificate2 issuer = signer.ReadCertificate();
        string chain = bridge.ChainOf(signer, now < signer.Company?.End ? signer.Company : null, now);
        return new ChainTrial(signer, issuer, CertificateReader.FindAll(chain), now);
    }

    /// <summary>The CAs on the path that Go finds, up to the trusted one; empty if it finds none.</summary>
    public X509Certificate2[] FindPath(IReadOnlyList<X509Certificate2> trusted) => PathOf(ByGo(_sent, trusted), trusted);

    /// <summary>The kinds of client that reject the chain if they trust those CAs.</summary>
    public Rejection[] Judge(IReadOnlyList<X509Certificate2> trusted)
    {
        ChainVerdict verdict = ByGo(_sent, trusted);
        if (ProblemOf(verdict) is { } forAll)
            return [.. Enum.GetValues<ClientKind>().Select(kind => new Rejection(kind, forAll.Message, forAll.Fix))];
        List<X509Certificate2> path = [];
        Problem? openSsl = BuildAsOpenSsl(trusted, path) ?? ProblemOf(ByGo(path[..^1], [path[^1]])) ?? First(path, ForOpenSsl);
        Problem? java = ForJava(PathOf(verdict, trusted), trusted);
        (ClientKind Kind, Problem? Problem)[] verdicts =
        [
            (ClientKind.OpenSsl, openSsl),
            (ClientKind.StrictOpenSsl, openSsl ?? First(path, ForStrictOpenSsl)),
            (ClientKind.Java, java),
            (ClientKind.StrictJava, java is null ? ForStrictJava(PathOf(verdict, trusted)) : null),
        ];
        return [.. verdicts.Where(static one => one.Problem is not null)
            .Select(static one => new Rejection(one.Kind, one.Problem!.Message, one.Problem.Fix))];
    }

    private ChainVerdict ByGo(IEnumerable<X509Certificate2> sent, IEnumerable<X509Certificate2> trusted) => ChainVerifier.Verify(
        _leaf.RawData, new CertificatePool(sent), new CertificatePool(trusted), ChainVerifier.ServerUsage, host: null, _now.UtcDateTime);

    private X509Certificate2[] PathOf(ChainVerdict verdict, IReadOnlyList<X509Certificate2> trusted) =>
        [.. (verdict.Chain ?? []).Skip(1).Select(der => trusted.Concat(_sent).First(ca => der.Span.SequenceEqual(ca.RawDataMemory.Span)))];

    /// <summary>Looks for each issuer among the trusted CAs and then among those sent, and prefers one that is valid.</summary>
    private Problem? BuildAsOpenSsl(IReadOnlyList<X509Certificate2> trusted, List<X509Certificate2> path)
    {
        for (X509Certificate2 last = _leaf; ; last = path[^1])
        {
            X509Certificate2? anchor = IssuerAmong(trusted);
            if ((anchor ?? IssuerAmong(_sent.Except(path))) is not { } issuer)
            {
                return trusted.Concat(_sent).Except(path).Any(ca => ca.Subject == last.Issuer) ? Pinned(last) : new Problem(
                    $"they follow only one path, which ends at \"{last.Issuer}\"",
                    "have it signed again by the present CA, with only its key identifier in authorityKeyIdentifier");
            }
            path.Add(issuer);
            if (anchor is not null)
                return null;

            X509Certificate2? IssuerAmong(IEnumerable<X509Certificate2> cas) =>
                cas.Where(ca => IsNamedBy(ca, last)).OrderBy(ca => _now < ca.Start() || _now > ca.End()).FirstOrDefault();
        }
    }

    private Problem? ForJava(X509Certificate2[] path, IReadOnlyList<X509Certificate2> trusted)
    {
        X509Certificate2 last = path.Length > 1 ? path[^2] : _leaf;
        return _sent.Count >= MostForJava
            ? new Problem($"it has {_sent.Count + 1} certificates, and they take {MostForJava}", "shorten it first: etcdctl pki retire")
            : trusted.Any(ca => IsNamedBy(ca, last)) ? First(path[..^1], ForSubjects) : Pinned(last);
    }

    /// <summary>Java does not look at the extensions of the CA that it trusts, except for its name constraints.</summary>
    private static Problem? ForStrictJava(X509Certificate2[] path) => First(path, ca =>
    {
        string? trait = KeySpec.Of(ca.PublicKey) is { Algorithm: "ecdsa", Bits: < 256 } ? "a key on the curve P-224"
            : NameConstraints.Of(ca) is { HasIrregularNetwork: true } ? "a name constraint on ::/0, or on a network with host bits"
            : ca.Equals(path[^1]) ? null
            : ca.Extensions[RevocationPointsOid] is { Critical: true } ? "critical crlDistributionPoints"
            : ca.Extensions[PoliciesOid] is { Critical: true } policies && HasQualifier(policies)
                ? "critical certificatePolicies with a qualifier"
            : null;
        return trait is null ? null : new Problem($"\"{ca.Subject}\" has {trait}", "have that certificate issued again without it");
    });

    private static bool HasQualifier(X509Extension policies)
    {
        for (AsnReader list = new AsnReader(policies.RawData, AsnEncodingRules.BER).ReadSequence(); list.HasData;)
        {
            AsnReader policy = list.ReadSequence();
            policy.ReadObjectIdentifier();
            if (policy.HasData)
                return true;
        }
        return false;
    }

    /// <summary>Go tries every CA of the right name. The others also compare all parts of the authority key identifier.</summary>
    private static bool IsNamedBy(X509Certificate2 ca, X509Certificate2 issued) =>
        CaReference.ToIssuerOf(issued).Fits(CaReference.To(ca))
        && issued.Extensions.OfType<X509AuthorityKeyIdentifierExtension>().All(named =>
            (named.SerialNumber is not { } serial || serial.Span.SequenceEqual(ca.SerialNumberBytes.Span))
            && (named.NamedIssuer is not { } issuer || issuer.Name == ca.Issuer));

    private static Problem Pinned(X509Certificate2 issued) => new(
        $"the authorityKeyIdentifier of \"{issued.Subject}\" names another certificate of \"{issued.Issuer}\"",
        $"{SignAgain}, with only the issuer's present key identifier in that extension");

    private static Problem? ForOpenSsl(X509Certificate2 ca)
    {
        using RSA? rsa = ca.GetRSAPublicKey();
        if (rsa is { KeySize: < KeySpec.SmallestRsaBits })
            return new Problem($"\"{ca.Subject}\" has an RSA key of only {rsa.KeySize} bits", $"{SignAgain}, by another CA");
        return ca.Extensions.OfType<X509EnhancedKeyUsageExtension>()
            .Any(static use => use.EnhancedKeyUsages[ChainVerifier.ServerUsage] is null)
            ? new Problem(
                $"the extendedKeyUsage of \"{ca.Subject}\" lacks serverAuth, and they do not take anyExtendedKeyUsage for it",
                $"{SignAgain}, so that each CA in the chain has serverAuth or no extendedKeyUsage")
            : ForSubjects(ca);
    }

    private static Problem? ForSubjects(X509Certificate2 ca) => NameConstraints.Of(ca) switch
    {
        { LimitsSubjects: true } => new Problem(
            $"\"{ca.Subject}\" has a name constraint on subjects (dirName), which the members' certificates do not meet",
            $"{SignAgain}, with constraints on host names and addresses only"),
        { HasDistance: true } => new Problem(
            $"\"{ca.Subject}\" has a name constraint with a minimum or a maximum", $"{SignAgain}, without those two fields"),
        _ => null,
    };

    private static Problem? ForStrictOpenSsl(X509Certificate2 ca)
    {
        string? lack = ca.Version < 3 ? null
            : ca.Extensions.OfType<X509BasicConstraintsExtension>().All(static one => !one.Critical) ? "critical basicConstraints"
            : !ca.Extensions.OfType<X509KeyUsageExtension>().Any() ? "keyUsage"
            : CaReference.To(ca).KeyId.Length == 0 ? "subjectKeyIdentifier"
            : !CompanyChain.IsRoot(ca) && !ca.Extensions.OfType<X509AuthorityKeyIdentifierExtension>().Any() ? "authorityKeyIdentifier"
            : null;
        return lack is null ? null : new Problem($"\"{ca.Subject}\" has no {lack}", $"have that certificate issued again with {lack}");
    }

    private static Problem? First(IEnumerable<X509Certificate2> path, Func<X509Certificate2, Problem?> check) =>
        path.Select(check).FirstOrDefault(static problem => problem is not null);

    private static Problem? ProblemOf(ChainVerdict verdict) =>
        verdict.Refusal is { } refusal ? new(refusal.Message, FixFor(refusal.Rule)) : null;

    private static string FixFor(CertificateRule rule) => rule switch
    {
        CertificateRule.UnknownAuthority => "give --ca-certificate the right root, and every certificate between it and the signed one",
        CertificateRule.Expired or CertificateRule.NotYetValid => $"check this machine's clock; if it is right, {SignAgain}",
        _ => $"{SignAgain}, for servers, by a CA whose path length allows one more",
    };
}

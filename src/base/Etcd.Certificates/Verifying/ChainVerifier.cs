using System.Globalization;
using Etcd.Certificates.Names;
using Etcd.Certificates.Reading;
using Etcd.Foundation.GoText;

namespace Etcd.Certificates.Verifying;

/// <summary>The outcome: one of the two is null.</summary>
/// <param name="Links">From the certificate under test to the trusted one.</param>
public readonly record struct ChainVerdict(IReadOnlyList<CertificateFields>? Links, CertificateRefusal? Refusal)
{
    /// <summary>The DER of the <see cref="Links"/>.</summary>
    public IReadOnlyList<ReadOnlyMemory<byte>>? Chain => Links?.Select(static link => link.Der).ToArray();
}

/// <summary>Decides whether a certificate is accepted, by the rules of Go's <c>crypto/x509</c> and in its words; the one place in the house
/// that does. Needs no home directory, no network and no settings of the machine.</summary>
/// <remarks>What differs from the framework's chain builder, and matters for clusters that have Go members: everything in the bundle is an
/// anchor, not only self-signed roots; each authority of the right name is tried on the signature, with or without key identifiers; SHA-1
/// signatures do not count, but an anchor's own signature is not looked at.</remarks>
public sealed class ChainVerifier
{
    public const string ServerUsage = "1.3.6.1.5.5.7.3.1";
    public const string ClientUsage = "1.3.6.1.5.5.7.3.2";

    /// <summary>Go's limit, so that many certificates of one name cannot keep the verifier busy.</summary>
    private const int MostSignatureChecks = 100;

    private readonly CertificatePool _trusted;
    private readonly CertificatePool _sent;
    private readonly DateTime _now;
    private readonly List<CertificateFields[]> _chains = [];
    private int _signatureChecks;

    private ChainVerifier(CertificatePool trusted, CertificatePool sent, DateTime now) => (_trusted, _sent, _now) = (trusted, sent, now);

    /// <param name="certificate">DER.</param>
    /// <param name="sent">What the other side sent along. As in Go's TLS, all of it must be readable.</param>
    /// <param name="trusted">Where a chain may end.</param>
    /// <param name="usage"><see cref="ServerUsage"/> or <see cref="ClientUsage"/>.</param>
    /// <param name="host">The host that the certificate must be good for; null or empty for any.</param>
    /// <param name="now">UTC.</param>
    /// <param name="acceptsCommonName">A certificate without DNS names and addresses counts for its common name, as in curl. The name
    /// constraints of the chain then apply to that name.</param>
    public static ChainVerdict Verify(
        ReadOnlyMemory<byte> certificate, CertificatePool sent, CertificatePool trusted, string usage, string? host, DateTime now,
        bool acceptsCommonName = false)
    {
        try
        {
            CertificateFields leaf = CertificateFields.Read(certificate);
            return new ChainVerdict(new ChainVerifier(trusted, sent, now).Find(leaf, usage, host, acceptsCommonName), null);
        }
        catch (RefusedCertificateException refused)
        {
            return new ChainVerdict(null, new CertificateRefusal(refused.Rule, refused.Message, refused.Certificate?.Der ?? certificate));
        }
    }

    /// <returns>Go's text, or null if the certificate is good for the host.</returns>
    public static string? HostProblem(ReadOnlyMemory<byte> certificate, string host)
    {
        try
        {
            return HostNames.Problem(CertificateFields.Read(certificate), host);
        }
        catch (RefusedCertificateException refused)
        {
            return refused.Message;
        }
    }

    /// <summary>Go's order: the certificates themselves, host, chain, and then the rules for whole chains.</summary>
    private CertificateFields[] Find(CertificateFields leaf, string usage, string? host, bool acceptsCommonName)
    {
        if (_sent.Damage is { } damage)
            throw new RefusedCertificateException(CertificateRule.Sent, damage);
        if (_sent.SizeProblem is { } large)
            throw new RefusedCertificateException(CertificateRule.Sent, large);
        if (leaf.Key.HandshakeProblem is { } unusable)
            throw new RefusedCertificateException(CertificateRule.Key, unusable, leaf);
        if (OwnProblem(leaf) is { } unfit)
            throw unfit;
        IReadOnlyList<AlternativeName> names = leaf.Names.Alternative;
        if (!string.IsNullOrEmpty(host) && leaf.HostProblem(host) is { } wrongHost)
        {
            names = acceptsCommonName && HostNames.CommonNameFor(leaf, host) is { } commonName
                ? [.. names, commonName]
                : throw new RefusedCertificateException(CertificateRule.HostName, wrongHost, leaf);
        }
        if (_trusted.Contains(leaf))
            _chains.Add([leaf]);
        else if (Extend([leaf]) is { } problem)
            throw problem;
        return Choose(usage, names);
    }

    /// <summary>Finds the first chain whose usages, policies and name constraints all hold.</summary>
    /// <param name="names">All names for which the certificate under test counts.</param>
    private CertificateFields[] Choose(string usage, IReadOnlyList<AlternativeName> names)
    {
        List<CertificateFields[]> usable = _chains.FindAll(chain => Array.TrueForAll(chain, link => link.Extensions.Allows(usage)));
        if (usable.Count == 0)
        {
            throw new RefusedCertificateException(
                CertificateRule.Usage, "x509: certificate specifies an incompatible key usage",
                _chains[0].First(link => !link.Extensions.Allows(usage)));
        }
        RefusedCertificateException? first = null;
        foreach (CertificateFields[] chain in usable.Where(static chain => PolicyRules.Hold(chain)))
        {
            if (NameProblem(chain, names) is not { } problem)
                return chain;
            first ??= problem;
        }
        throw first ?? new RefusedCertificateException(
            CertificateRule.Constraint,
            string.Create(CultureInfo.InvariantCulture, $"x509: no valid chains built: {usable.Count} chains with invalid policies"),
            usable[0][0]);
    }

    private static RefusedCertificateException? NameProblem(CertificateFields[] chain, IReadOnlyList<AlternativeName> names)
    {
        for (int above = 1; above < chain.Length; above++)
        {
            for (int below = 0; below < above; below++)
            {
                if (chain[above].Extensions.NameConstraints?.Problem(below == 0 ? names : chain[below].Names.Alternative) is { } problem)
                    return new RefusedCertificateException(CertificateRule.Constraint, problem, chain[above]);
            }
        }
        return null;
    }

    /// <summary>Adds every chain that goes on from the path.</summary>
    /// <returns>Null if there is one.</returns>
    private RefusedCertificateException? Extend(CertificateFields[] path)
    {
        CertificateFields last = path[^1];
        int found = _chains.Count;
        RefusedCertificateException? problem = null;
        string hint = "";
        IEnumerable<(CertificateFields Issuer, bool IsAnchor)> candidates =
            [.. _trusted.FindIssuers(last).Select(static issuer => (issuer, true)), .. _sent.FindIssuers(last).Select(static issuer => (issuer, false))];
        foreach ((CertificateFields issuer, bool isAnchor) in candidates)
        {
            if (++_signatureChecks > MostSignatureChecks)
            {
                problem = new RefusedCertificateException(
                    CertificateRule.UnknownAuthority, "x509: signature check attempts limit reached while verifying certificate chain",
                    last);
                break;
            }
            if (IsInPath(issuer, path))
                continue;
            string? wrong = CertificateSignatures.Problem(last, issuer);
            if (wrong is null)
            {
                problem = ProblemOf(issuer, path, isAnchor);
                wrong = problem?.Message;
            }
            if (wrong is not null)
                hint = hint.Length > 0 ? hint : $" (possibly because of {GoQuote.Of(wrong)} while trying to verify candidate authority certificate {GoQuote.Of(DistinguishedNames.Describe(issuer))})";
            else if (isAnchor)
                _chains.Add([.. path, issuer]);
            else
                problem = Extend([.. path, issuer]);
        }
        return _chains.Count > found
            ? null
            : problem ?? new RefusedCertificateException(CertificateRule.UnknownAuthority, "x509: certificate signed by unknown authority" + hint, last);
    }

    private RefusedCertificateException? ProblemOf(CertificateFields issuer, CertificateFields[] path, bool isAnchor)
    {
        if (OwnProblem(issuer) is { } unfit)
            return unfit;
        if (!isAnchor && issuer.Extensions.IsAuthority != true)
            return new RefusedCertificateException(CertificateRule.Constraint, "x509: certificate is not authorized to sign other certificates", issuer);
        return issuer.Extensions.PathLength is >= 0 and var most && path.Length - 1 > most
            ? new RefusedCertificateException(CertificateRule.Constraint, "x509: too many intermediates for path length constraint", issuer)
            : null;
    }

    private RefusedCertificateException? OwnProblem(CertificateFields certificate)
    {
        const string Text = "x509: certificate has expired or is not yet valid: current time";
        if (certificate.Extensions.HasUnknownCritical)
            return new(CertificateRule.Constraint, "x509: unhandled critical extension", certificate);
        if (_now < certificate.NotBefore)
            return new(CertificateRule.NotYetValid, $"{Text} {Format(_now)} is before {Format(certificate.NotBefore)}", certificate);
        return _now > certificate.NotAfter
            ? new(CertificateRule.Expired, $"{Text} {Format(_now)} is after {Format(certificate.NotAfter)}", certificate)
            : null;
    }

    /// <summary>Authorities that sign each other would make a ring: the same name, key and alternative names count as the same authority.
    /// </summary>
    private static bool IsInPath(CertificateFields issuer, CertificateFields[] path)
    {
        ReadOnlySpan<byte> names = issuer.Extensions.AlternativeNamesDer.Span;
        foreach (CertificateFields link in path)
        {
            if (!link.Subject.Span.SequenceEqual(issuer.Subject.Span) || !link.Key.Der.Span.SequenceEqual(issuer.Key.Der.Span))
                continue;
            // Compat: Go looks no further if only one of the two has alternative names.
            if (link.Extensions.AlternativeNamesDer.IsEmpty != names.IsEmpty)
                return false;
            if (link.Extensions.AlternativeNamesDer.Span.SequenceEqual(names))
                return true;
        }
        return false;
    }

    private static string Format(DateTime time) => time.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);
}

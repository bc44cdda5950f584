using System.Globalization;
using Etcd.GoText;

namespace Etcd.Cryptography.Certificates;

/// <summary>The outcome: one of the two is null.</summary>
/// <param name="Chain">DER, from the certificate under test to the trusted one.</param>
public readonly record struct ChainVerdict(IReadOnlyList<ReadOnlyMemory<byte>>? Chain, CertificateRefusal? Refusal);

/// <summary>Decides whether a certificate is accepted, by the rules of Go's <c>crypto/x509</c> and in its words; the one place in the house
/// that does. Needs no home directory, no network and no settings of the machine.</summary>
/// <remarks>What differs from the framework's chain builder, and matters for clusters that have Go members: everything in the bundle is an
/// anchor, not only self-signed roots; each authority of the right name is tried on the signature, with or without key identifiers; SHA-1
/// signatures do not count, but an anchor's own signature is not looked at.</remarks>
public sealed class ChainVerifier
{
    public const string ServerUsage = "1.3.6.1.5.5.7.3.1";
    public const string ClientUsage = "1.3.6.1.5.5.7.3.2";

    private const string AnyUsage = "2.5.29.37.0";

    /// <summary>Go's limit, so that many certificates of one name cannot keep the verifier busy.</summary>
    private const int MostSignatureChecks = 100;

    private readonly CertificatePool _trusted;
    private readonly CertificatePool _sent;
    private readonly DateTime _now;
    private readonly List<CertificateFields[]> _chains = [];
    private int _signatureChecks;

    private ChainVerifier(CertificatePool trusted, CertificatePool sent, DateTime now) => (_trusted, _sent, _now) = (trusted, sent, now);

    /// <param name="certificate">DER.</param>
    /// <param name="sent">What the other side sent along.</param>
    /// <param name="trusted">Where a chain may end.</param>
    /// <param name="usage"><see cref="ServerUsage"/> or <see cref="ClientUsage"/>.</param>
    /// <param name="host">The host that the certificate must be good for; null or empty for any.</param>
    /// <param name="now">UTC.</param>
    public static ChainVerdict Verify(ReadOnlyMemory<byte> certificate, CertificatePool sent, CertificatePool trusted, string usage, string? host, DateTime now)
    {
        try
        {
            CertificateFields leaf = CertificateFields.Read(certificate);
            CertificateFields[] chain = new ChainVerifier(trusted, sent, now).Find(leaf, usage, host);
            return new ChainVerdict([.. chain.Select(static link => link.Der)], null);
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

    /// <summary>Go's order: the certificate itself, host, chain, usage, policies.</summary>
    private CertificateFields[] Find(CertificateFields leaf, string usage, string? host)
    {
        if (leaf.KeyProblem is { } unusable)
            throw new RefusedCertificateException(CertificateRule.Key, unusable, leaf);
        CheckItself(leaf);
        if (!string.IsNullOrEmpty(host) && HostNames.Problem(leaf, host) is { } wrongHost)
            throw new RefusedCertificateException(CertificateRule.HostName, wrongHost, leaf);
        if (_trusted.Contains(leaf))
            _chains.Add([leaf]);
        else if (Extend([leaf]) is { } problem)
            throw problem;
        List<CertificateFields[]> usable = _chains.FindAll(chain => Array.TrueForAll(chain, link => Allows(link, usage)));
        if (usable.Count == 0)
            throw new RefusedCertificateException(CertificateRule.Usage, "x509: certificate specifies an incompatible key usage", _chains[0].First(link => !Allows(link, usage)));
        return usable.Find(static chain => PolicyRules.Hold(chain)) ?? throw new RefusedCertificateException(
            CertificateRule.Constraint,
            string.Create(CultureInfo.InvariantCulture, $"x509: no valid chains built: {usable.Count} chains with invalid policies"),
            leaf);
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
        foreach ((CertificateFields issuer, bool isAnchor) in candidates.Where(candidate => !path.Any(link => IsSameAuthority(link, candidate.Issuer))))
        {
            if (++_signatureChecks > MostSignatureChecks)
                return new RefusedCertificateException(CertificateRule.UnknownAuthority, "x509: signature check attempts limit reached while verifying certificate chain", last);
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
        try
        {
            CheckItself(issuer);
            foreach (CertificateFields below in path)
                issuer.Extensions.NameConstraints?.Check(below.Extensions.AlternativeNames ?? []);
        }
        catch (RefusedCertificateException refused)
        {
            return new RefusedCertificateException(refused.Rule, refused.Message, issuer);
        }
        if (!isAnchor && issuer.Extensions.IsAuthority != true)
            return new RefusedCertificateException(CertificateRule.Constraint, "x509: certificate is not authorized to sign other certificates", issuer);
        return issuer.Extensions.PathLength is >= 0 and var most && path.Length - 1 > most
            ? new RefusedCertificateException(CertificateRule.Constraint, "x509: too many intermediates for path length constraint", issuer)
            : null;
    }

    private void CheckItself(CertificateFields certificate)
    {
        if (certificate.Extensions.HasUnknownCritical)
            throw new RefusedCertificateException(CertificateRule.Constraint, "x509: unhandled critical extension", certificate);
        const string Text = "x509: certificate has expired or is not yet valid: current time";
        if (_now < certificate.NotBefore)
            throw new RefusedCertificateException(CertificateRule.NotYetValid, $"{Text} {Format(_now)} is before {Format(certificate.NotBefore)}", certificate);
        if (_now > certificate.NotAfter)
            throw new RefusedCertificateException(CertificateRule.Expired, $"{Text} {Format(_now)} is after {Format(certificate.NotAfter)}", certificate);
    }

    private static bool Allows(CertificateFields certificate, string usage) =>
        certificate.Extensions.Usages is not { Count: > 0 } usages || usages.Contains(usage) || usages.Contains(AnyUsage);

    /// <summary>Authorities that sign each other would make a ring: the same name, key and alternative names count as the same authority.</summary>
    private static bool IsSameAuthority(CertificateFields one, CertificateFields other) =>
        one.Subject.Span.SequenceEqual(other.Subject.Span)
        && one.PublicKey.Span.SequenceEqual(other.PublicKey.Span)
        && one.Extensions.AlternativeNamesDer.Span.SequenceEqual(other.Extensions.AlternativeNamesDer.Span);

    private static string Format(DateTime time) => time.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);
}

using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Errors;
using Etcd.Certificates.Keys;
using Etcd.Certificates.Reading;
using Etcd.Certificates.Verifying;
using Etcd.Cryptography;
using Etcd.Pki.Cluster;
using Etcd.Pki.Managed;
using Etcd.Pki.Rotating;

namespace Etcd.Enrollment.Authority;

/// <summary>Asks a company's CA to sign the key of a new CA of the clients, and checks what comes back.</summary>
internal static class CompanyRequest
{
    /// <returns>A CSR in PEM for a CA that signs server certificates only.</returns>
    public static string Create(Ca ca)
    {
        using X509Certificate2 own = ca.ReadCertificate();
        using PrivateKey key = PrivateKeyReader.Read(ca.KeyPem);
        var request = new CertificateRequest(own.SubjectName, own.PublicKey, key.SignatureHash)
        {
            CertificateExtensions =
            {
                X509BasicConstraintsExtension.CreateForCertificateAuthority(pathLengthConstraint: 0),
                new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign | X509KeyUsageFlags.CrlSign, critical: true),
                new X509EnhancedKeyUsageExtension([new Oid(ChainVerifier.ServerUsage)], critical: false),
            },
        };
        return request.CreateSigningRequestPem(key.CreateSignatureGenerator()) + "\n";
    }

    /// <summary>The CA under the company's root. It must not have signed anything yet, because it gets a new certificate.</summary>
    /// <param name="pem">The signed certificate, the root and those between them, in any order.</param>
    /// <param name="hosts">The names that the members' server certificates need.</param>
    /// <param name="present">The chain of the CA that it replaces, whose root is tried too.</param>
    /// <exception cref="PkiException">A client that trusts only that root would reject the members.</exception>
    public static Ca Complete(Ca ca, string pem, IEnumerable<string> hosts, DateTimeOffset now, CompanyChain? present = null)
    {
        using X509Certificate2 own = ca.ReadCertificate();
        using PrivateKey key = PrivateKeyReader.Read(ca.KeyPem);
        X509Certificate2[] given = [.. CertificateReader.ReadAll(pem).OrderByDescending(static one => one.End())];
        X509Certificate2 signed = given.FirstOrDefault(one => key.Matches(one.PublicKey) && !CompanyChain.IsRoot(one))
            ?? throw new PkiException(
                $"no given certificate is for the key of the request \"{own.Subject}\"",
                "have the latest request signed; --ca-request FILE writes it again");
        CheckSigned(signed);
        if (!given.Any(CompanyChain.IsRoot))
            throw new PkiException("the company's root is missing", "name it too: --ca-certificate SIGNED.pem,ROOT.pem");
        X509Certificate2[] path = ChoosePath(ca, signed, [.. given, .. present?.Certificates.TakeLast(1) ?? []], now);
        var chain = new CompanyChain(string.Concat(path.Select(static link => PemItem.Write("CERTIFICATE", link.RawData))));
        if (chain.FindForbidden(ca, hosts.Distinct()) is [_, ..] forbidden)
        {
            throw new PkiException(
                $"the name constraints of the company's certificates forbid {string.Join(", ", forbidden)}",
                "have the request signed again with those names permitted, or give the members other names");
        }
        string twin = ClusterCertificates.SelfSignAs(path[0], key, own.Start(), own.End(), CaNames.KeepPlace(own, path[0]));
        return new Ca(twin, ca.KeyPem) { Company = chain };
    }

    /// <summary>Why clients reject a company's chain although they trust its root. Strict ones reject many a sound root, so they do not
    /// count.</summary>
    public static Rejection[] Judge(Ca ca, X509Certificate2[] path, DateTimeOffset now) =>
        [.. new ChainTrial(ca, path[0], path[..^1], now).Judge([path[^1]]).Where(static one => !one.IsStrict)];

    /// <summary>Names the kinds of client that <see cref="Judge"/> does not count, if they reject the chain; null if none does.</summary>
    public static string? DescribeStrictClients(Ca ca, DateTimeOffset now) =>
        ca.Company is { } company && ChainTrial.Of(ca, Bridge.None, now).Judge([company.Certificates[^1]]) is [_, ..] rejections
            ? Rejection.Describe(rejections, "only the company's root")
            : null;

    /// <summary>A company's bundle may lead to several roots, and have certificates that do not matter.</summary>
    /// <returns>The path that lasts longest, and then passes the most roots.</returns>
    private static X509Certificate2[] ChoosePath(Ca ca, X509Certificate2 signed, X509Certificate2[] given, DateTimeOffset now)
    {
        X509Certificate2[] between = [.. given.Where(static one => !CompanyChain.IsRoot(one))];
        X509Certificate2[] roots = [.. given.Where(root => CompanyChain.IsRoot(root) && between.Any(one => one.Issuer == root.Subject))];
        var trial = new ChainTrial(ca, signed, between, now);
        X509Certificate2[][] paths =
        [
            .. roots.Select(root => trial.FindPath([root])).Where(static path => path.Length > 1)
                .OrderByDescending(static path => path.Min(static link => link.End()))
                .ThenByDescending(path => path.Count(link => roots.Any(root => CaReference.IsSameCa(root, link)))),
        ];
        if (paths.FirstOrDefault(path => Judge(ca, path, now) is []) is { } sound)
            return sound;
        Rejection[] rejections = paths is [var best, ..] ? Judge(ca, best, now) : trial.Judge(roots);
        throw new PkiException(Rejection.Describe(rejections, "the company's root"), rejections[0].Fix);
    }

    private static void CheckSigned(X509Certificate2 signed)
    {
        string? problem = !CertificateUsage.IsAuthority(signed)
            || signed.Extensions.OfType<X509KeyUsageExtension>().Any(static use => !use.KeyUsages.HasFlag(X509KeyUsageFlags.KeyCertSign))
                ? "has no right to sign: it needs CA:true and the usage keyCertSign"
            : signed.Subject.Length == 0 ? "has an empty subject, which no CA may have"
            : null;
        if (problem is not null)
            throw new PkiException($"the signed certificate {problem}", ChainTrial.SignAgain);
    }
}

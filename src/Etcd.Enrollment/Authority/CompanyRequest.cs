using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Etcd.Cryptography.Certificates;
using Etcd.Pki.Cluster;
using Etcd.Pki.Errors;
using Etcd.Pki.Inspection;
using Etcd.Pki.Keys;
using Etcd.Pki.Managed;
using Etcd.Pki.Pem;

namespace Etcd.Enrollment.Authority;

/// <summary>Asks a company's CA to sign the key of a new CA of the clients, and checks what comes back.</summary>
internal static class CompanyRequest
{
    private const string SignAgain = "have the request signed again as an intermediate CA (docs/secure/company-root.md#sign-the-request)";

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
    /// <exception cref="PkiException">A client that trusts only that root would reject the members.</exception>
    public static Ca Complete(Ca ca, string pem, IEnumerable<string> hosts, DateTimeOffset now)
    {
        using X509Certificate2 own = ca.ReadCertificate();
        using PrivateKey key = PrivateKeyReader.Read(ca.KeyPem);
        IReadOnlyList<X509Certificate2> given = CertificateReader.ReadAll(pem);
        X509Certificate2 signed = given.FirstOrDefault(one => key.Matches(one.PublicKey) && !CompanyChain.IsRoot(one))
            ?? throw new PkiException(
                $"no given certificate is for the key of the request \"{own.Subject}\"",
                "have the latest request signed; --ca-request FILE writes it again");
        CheckSigned(signed, own);
        if (!given.Any(CompanyChain.IsRoot))
            throw new PkiException("the company's root is missing", "name it too: --ca-certificate SIGNED.pem,ROOT.pem");
        foreach (X509Certificate2 link in given)
            CheckForOtherClients(link);
        ChainVerdict verdict = CompanyChain.TryServer(ca, signed, given, [], now);
        if (verdict.Refusal is { } refusal)
            throw new PkiException($"a client with the company's root would reject the members: {refusal.Error}", FixFor(refusal.Rule));
        var chain = new CompanyChain(string.Concat(verdict.Chain!.Skip(1).Select(static link => PemBlock.Write("CERTIFICATE", link.Span))));
        return chain.FindForbidden(ca, hosts.Distinct()) is [_, ..] forbidden
            ? throw new PkiException(
                $"the name constraints of the company's certificates forbid {string.Join(", ", forbidden)}",
                "have the request signed again with those names permitted, or give the members other names")
            : new Ca(ClusterCertificates.SelfSignAs(signed, key, own.Start(), own.End()), ca.KeyPem) { Company = chain };
    }

    private static void CheckSigned(X509Certificate2 signed, X509Certificate2 own)
    {
        if (!CertificateUsage.IsAuthority(signed)
            || signed.Extensions.OfType<X509KeyUsageExtension>().Any(static use => !use.KeyUsages.HasFlag(X509KeyUsageFlags.KeyCertSign)))
        {
            throw new PkiException("the signed certificate has no right to sign: it needs CA:true and the usage keyCertSign", SignAgain);
        }
        if (CaNames.GenerationOf(signed) != CaNames.GenerationOf(own) || CaNames.LineageOf(signed) != CaNames.LineageOf(own))
        {
            throw new PkiException(
                $"the signed certificate has the subject \"{signed.Subject}\", and must keep OU and serialNumber of \"{own.Subject}\"",
                $"{SignAgain}; in Vault with use_csr_values=true, and in `openssl ca` with -preserveDN");
        }
    }

    /// <summary>What Go's rules accept, and OpenSSL or Java reject.</summary>
    private static void CheckForOtherClients(X509Certificate2 link)
    {
        if (NameConstraints.LimitSubjects(link))
        {
            throw new PkiException(
                $"\"{link.Subject}\" has a name constraint on subjects (dirName), which the members' certificates do not meet",
                $"{SignAgain}, with constraints on host names and addresses only");
        }
        using RSA? rsa = link.GetRSAPublicKey();
        if (rsa is { KeySize: < KeySpec.SmallestRsaBits })
            throw new PkiException($"\"{link.Subject}\" has an RSA key of only {rsa.KeySize} bits", $"{SignAgain}, by another CA");
    }

    private static string FixFor(CertificateRule rule) => rule switch
    {
        CertificateRule.UnknownAuthority => "give --ca-certificate the right root, and every certificate between it and the signed one",
        CertificateRule.Expired or CertificateRule.NotYetValid => $"check this machine's clock; if it is right, {SignAgain}",
        _ => $"{SignAgain}, for servers, by a CA whose path length allows one more",
    };
}

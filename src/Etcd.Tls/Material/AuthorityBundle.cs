using System.Security.Cryptography.X509Certificates;
using Etcd.Cryptography.Certificates;
using Etcd.Foundation.Logging;
using Etcd.Pki.Errors;
using Etcd.Pki.Inspection;

namespace Etcd.Tls.Material;

/// <summary>The certificates of a <c>--trusted-ca-file</c>. Immutable; another state of the file is another object.</summary>
internal sealed class AuthorityBundle(IReadOnlyList<X509Certificate2> certificates)
{
    private const string NoCertificate = "tls: failed to find any PEM data in certificate input";

    public IReadOnlyList<X509Certificate2> Certificates { get; } = certificates;

    /// <summary>The same, for the verifier.</summary>
    public CertificatePool Pool { get; } = new(certificates);

    /// <summary>Why the file gave no certificate; null if it gave one.</summary>
    public TlsConfigException? Failure { get; private init; }

    /// <summary>Like Go, a member starts with a file that holds no certificate, and trusts nobody until the file is filled.</summary>
    /// <param name="problem">What <see cref="Read"/> threw.</param>
    /// <exception cref="TlsConfigException">Any other problem, which stops Go's etcd too.</exception>
    public static AuthorityBundle StandIn(TlsConfigException problem, Logger log)
    {
        if (problem.Message != NoCertificate)
            throw problem;
        log.Warn("no CA is trusted until the file has a certificate", LogField.Error(problem), ("cure", problem.Cure));
        return new AuthorityBundle([]) { Failure = problem };
    }

    /// <exception cref="TlsConfigException">No certificate in it, or a broken one.</exception>
    public static AuthorityBundle Read(NamedFile file)
    {
        string text = file.ReadText();
        try
        {
            return new AuthorityBundle(CertificateReader.ReadAll(text));
        }
        catch (PkiException broken) when (broken.Code == (int)PkiErrorCategory.Certificate + PkiReason.DecodeFailed)
        {
            throw file.Refuse(
                NoCertificate,
                "does not contain a certificate, so every caller would be refused: name the PEM file of the CA that issues the certificates of the other side");
        }
        catch (PkiException)
        {
            throw file.Refuse("x509: malformed certificate", "contains a block that is not a certificate: copy the CA's certificate again");
        }
    }
}

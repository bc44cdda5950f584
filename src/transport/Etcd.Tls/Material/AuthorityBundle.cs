using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Files;
using Etcd.Certificates.Verifying;
using Etcd.Cryptography;
using Etcd.Foundation.Logging;

namespace Etcd.Tls.Material;

/// <summary>The certificates of a <c>--trusted-ca-file</c>. Immutable; another state of the file is another object.</summary>
internal sealed class AuthorityBundle(IReadOnlyList<X509Certificate2> certificates)
{
    private const string Unusable = "x509: cannot verify signature: algorithm unimplemented";

    public IReadOnlyList<X509Certificate2> Certificates { get; } = certificates;

    /// <summary>The same, for the verifier.</summary>
    public CertificatePool Pool { get; } = new(certificates);

    /// <summary>Why the file gave no certificate; null if it gave one.</summary>
    public TlsConfigException? Failure { get; private init; }

    /// <summary>Why a CA of the file is not trusted, although others are; null if all are.</summary>
    public TlsConfigException? Loss { get; private set; }

    /// <summary>Like Go, a member starts with a file that holds no certificate, and trusts nobody until the file is filled.</summary>
    /// <param name="problem">What <see cref="Read"/> threw.</param>
    /// <exception cref="TlsConfigException">Any other problem, which stops Go's etcd too.</exception>
    public static AuthorityBundle StandIn(TlsConfigException problem, Logger log)
    {
        if (problem.Message is not (CertificateFiles.NoPem or Unusable))
            throw problem;
        log.Warn("no CA is trusted until the file has a certificate", LogField.Error(problem), ("cure", problem.Fix));
        return new AuthorityBundle([]) { Failure = problem };
    }

    /// <exception cref="TlsConfigException">No certificate in it, or a broken one.</exception>
    public static AuthorityBundle Read(NamedFile file, Logger log)
    {
        try
        {
            PemFile pem = file.ReadPem();
            IReadOnlyList<X509Certificate2> cas = CertificateFiles.ReadTrusted(pem);
            if (cas.All(static ca => OpenSslAlgorithm.Find(ca.PublicKey.Oid.Value) is { IsMlDsa: true, IsSupported: false }))
                throw file.Refuse(Unusable, $"has only CAs that this machine cannot use: {MlDsa.Problem}");
            var bundle = new AuthorityBundle(cas);
            bundle.Loss = FindLoss(file, pem.Text, bundle.Pool);
            if (bundle.Loss is { } loss)
                log.Warn("a CA of the file is not trusted", LogField.Error(loss), ("cure", loss.Fix));
            return bundle;
        }
        catch (UnusableFileException unusable)
        {
            throw new TlsConfigException(unusable.Error, unusable.Cause);
        }
    }

    private static TlsConfigException? FindLoss(NamedFile file, string text, CertificatePool pool)
    {
        const string Skipped = "a PEM block is skipped";
        if (PemItem.DescribeJoined(text) is { } joined)
            return file.Refuse(Skipped, $"{joined}: {PemItem.JoinedFix}");
        if (PemItem.DescribeBroken(text) is { } broken)
            return file.Refuse(Skipped, $"{broken}: {PemItem.BrokenFix}");
        return pool.Damage is { } damage
            ? file.Refuse(damage, "has a CA that Go's etcd cannot read either: issue it again, or remove it") : null;
    }
}

using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Etcd.Certificates.Errors;
using Etcd.Certificates.Files;
using Etcd.Certificates.Keys;
using Etcd.Certificates.Reading;
using Etcd.Foundation;
using Etcd.Pki.Requests;
using Etcd.Pki.Signing;
using Etcd.Pki.Text;

namespace Etcd.Pki.Cluster;

/// <summary>Makes and reads the authority of a cluster's set-up.</summary>
internal static class Authorities
{
    /// <summary>Checked before anything is written: half a set-up is of no use.</summary>
    /// <exception cref="PkiException">The life would be over before it begins.</exception>
    public static void CheckLife(TimeSpan life, string flag)
    {
        if (life <= TimeSpan.Zero)
            throw new PkiException($"a certificate cannot live for {GoDuration.Format(life)}", $"{flag} is a length of time like 43800h");
    }

    /// <summary>A new key and certificate. The key is written first: a certificate without key would be worthless.</summary>
    public static IssuedPair Create(PairPath path, KeySpec keySpec, TimeSpan life, TimeProvider clock, PkiLog log)
    {
        using (log.ShowBusy($"generating key: {keySpec.Algorithm}-{keySpec.Bits}"))
        {
            using PrivateKey key = PrivateKey.Generate(keySpec);
            AtomicFile.WriteNew(path.Key, Encoding.ASCII.GetBytes(key.ToPem()), AtomicFile.KeyMode, isForced: false);
        }
        return CertifyKey(path, life, clock);
    }

    /// <summary>A certificate for a key that is there.</summary>
    public static IssuedPair CertifyKey(PairPath path, TimeSpan life, TimeProvider clock)
    {
        using PrivateKey key = PrivateKeyReader.Read(InputFile.ReadText(path.Key));
        DateTimeOffset now = clock.GetUtcNow();
        bool isOfPeers = Path.GetFileName(path.BasePath).Contains("peer", StringComparison.Ordinal);
        var request = new RequestSpec
        {
            CommonName = NameOf(isOfPeers ? "peer CA" : "CA", key, now),
            Names = [new RequestName { Organization = "etcd" }],
            // The CA of the clients will cross-sign its successor.
            Ca = new CaOptions(0, IsPathLengthZero: isOfPeers, GoDuration.From(life).ToString(), Backdate: ""),
        };
        IssuedPair pair = new CertificateAuthority(clock, PkiLog.Silent).CreateFrom(request, key);
        AtomicFile.Write(path.Certificate, Encoding.ASCII.GetBytes(pair.CertificatePem), AtomicFile.PublicMode);
        return pair;
    }

    /// <summary>Null if it has no certificate, or one with an unknown kind of key.</summary>
    public static KeySpec? TypeOf(PairPath path)
    {
        using X509Certificate2? certificate = File.Exists(path.Certificate) ? PairIssuer.ReadLeaf(path.Certificate) : null;
        return certificate is null ? null : KeySpec.Of(certificate.PublicKey);
    }

    /// <summary>The date tells authorities apart for people, and the key's hash those that are made within one second.</summary>
    public static string NameOf(string kind, PrivateKey key, DateTimeOffset now) =>
        $"etcd {kind} {now:yyyy-MM-dd HH:mm:ss} {Convert.ToHexStringLower(SHA256.HashData(key.ExportPublicKey()), 0, 3)}";

    /// <exception cref="PkiException">A file cannot be read, the two do not fit, or the certificate is not an authority's.</exception>
    public static (X509Certificate2 Certificate, PrivateKey Key) Read(PairPath path)
    {
        X509Certificate2 certificate = CertificateReader.ReadOne(InputFile.ReadText(path.Certificate));
        PrivateKey? key = null;
        try
        {
            key = PrivateKeyReader.Read(InputFile.ReadText(path.Key), Environment.GetEnvironmentVariable("CFSSL_CA_PK_PASSWORD"));
            if (!CertificateUsage.IsAuthority(certificate))
                throw new PkiException($"{path.Certificate} is not a CA certificate");
            return key.Matches(certificate.PublicKey)
                ? (certificate, key)
                : throw new PkiException(PkiErrorCategory.PrivateKey, PkiReason.KeyMismatch).WithFix($"{path.Key} is not the key of {path.Certificate}");
        }
        catch
        {
            certificate.Dispose();
            key?.Dispose();
            throw;
        }
    }

    public static string DescribeLife(X509Certificate2 certificate, TimeSpan renewBefore, TimeProvider clock, string directory)
    {
        DateTime end = certificate.NotAfter.ToUniversalTime();
        string text = $"good until {end:yyyy-MM-dd}";
        return end - clock.GetUtcNow().UtcDateTime < renewBefore
            ? $"{text}; replace it with: " + ShellLine.Of($"etcdctl pki rotate --out {directory}")
            : text;
    }
}

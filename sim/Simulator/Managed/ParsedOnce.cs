using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Keys;
using Etcd.Certificates.Reading;
using Etcd.Certificates.Verifying;

namespace Etcd.Simulation.Managed;

/// <summary>Remembers what the product's readers have said, in the run of this thread. Members read all their files every second, and
/// OpenSSL would take nine tenths of a run for that.</summary>
internal class ParsedOnce
{
    [ThreadStatic]
    private static Dictionary<(string, string), object>? t_known;

    public static void Forget() => t_known = null;

    public static X509Certificate2 ReadOne(string pem) => Once(nameof(ReadOne), pem, () => new Shared(CertificateReader.ReadOne(pem)));

    public static X509Certificate2 ReadDer(byte[] der) => ReadOne(PemEncoding.WriteString("CERTIFICATE", der));

    public static IReadOnlyList<X509Certificate2> ReadAll(string pem) => Once(nameof(ReadAll), pem, () => CertificateReader.ReadAll(pem));

    public static X509Certificate2[] FindAll(string pem) => pem.Length == 0 ? [] : [.. ReadAll(pem)];

    public static PrivateKey Read(string pem) => Once(nameof(Read), pem, () => new PrivateKey(new SharedKey(PrivateKeyReader.Read(pem))));

    public static bool IsSignedBy(X509Certificate2 certificate, X509Certificate2 issuer) =>
        Once(certificate.Thumbprint, issuer.Thumbprint, () => CertificateSignature.IsSignedBy(certificate, issuer));

    private static T Once<T>(string first, string second, Func<T> find)
        where T : notnull
    {
        t_known ??= [];
        return (T)(t_known.TryGetValue((first, second), out object? known) ? known : t_known[(first, second)] = find());
    }

    private sealed class Shared(X509Certificate2 certificate) : X509Certificate2(certificate)
    {
        /// <summary>What a reader's <c>using</c> calls.</summary>
        public override void Reset()
        {
        }
    }

    /// <summary>Disposing of it does nothing.</summary>
    private sealed class SharedKey(PrivateKey key) : ECDsa
    {
        private readonly ECDsa _key = (ECDsa)key.Key;
        private readonly byte[] _public = key.ExportPublicKey();

        public override int KeySize => _key.KeySize;

        public override byte[] ExportSubjectPublicKeyInfo() => _public;

        public override ECParameters ExportParameters(bool includePrivateParameters) => _key.ExportParameters(includePrivateParameters);

        public override byte[] SignHash(byte[] hash) => _key.SignHash(hash);

        public override bool VerifyHash(byte[] hash, byte[] signature) => _key.VerifyHash(hash, signature);
    }
}

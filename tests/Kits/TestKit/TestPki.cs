using System.Net;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Keys;
using Etcd.Pki.Revocation;

namespace Etcd.TestKit;

/// <summary>A CA and the files of certificates from it.</summary>
public sealed class TestPki : IDisposable
{
    public const string ServerAuth = "1.3.6.1.5.5.7.3.1", ClientAuth = "1.3.6.1.5.5.7.3.2";

    private readonly TempDirectory _folder = new();
    private readonly ECDsa _key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
    private readonly X509Certificate2 _authority;
    private int _files;

    /// <param name="parent">Makes this CA an intermediate of that one.</param>
    public TestPki(string name = "test CA", TestPki? parent = null)
    {
        var request = new CertificateRequest($"CN={name}", _key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign | X509KeyUsageFlags.CrlSign, true));
        (DateTimeOffset from, DateTimeOffset until) = (DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddYears(10));
        _authority = parent is null
            ? request.CreateSelfSigned(from, until)
            : request.Create(parent._authority.SubjectName, X509SignatureGenerator.CreateForECDsa(parent._key), from, until, [1]);
        CaFile = Write("ca.pem", CaPem);
    }

    public string CaFile { get; }

    public string CaPem => _authority.ExportCertificatePem() + "\n";

    public string Folder => _folder.Path;

    /// <summary>Issues a certificate and writes its two files.</summary>
    public TestPair Issue(
        string commonName = "server", string[]? usages = null, string[]? hosts = null, TimeSpan? starts = null, TimeSpan? ends = null, string? signer = null)
    {
        using ECDsa key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={commonName}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(false, false, 0, true));
        var oids = new OidCollection();
        foreach (string usage in usages ?? [ServerAuth, ClientAuth])
            oids.Add(new Oid(usage));
        if (oids.Count > 0)
            request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension(oids, false));
        var names = new SubjectAlternativeNameBuilder();
        foreach (string host in hosts ?? ["127.0.0.1", "localhost"])
        {
            if (IPAddress.TryParse(host, out IPAddress? address))
                names.AddIpAddress(address);
            else
                names.AddDnsName(host);
        }
        if (hosts is not { Length: 0 })
            request.CertificateExtensions.Add(names.Build());
        DateTimeOffset now = DateTimeOffset.UtcNow;
        byte[] serial = RandomNumberGenerator.GetBytes(12);
        serial[0] = 0x11;
        var generator = X509SignatureGenerator.CreateForECDsa(_key);
        using X509Certificate2 certificate = request.Create(
            _authority.SubjectName, generator, now + (starts ?? TimeSpan.FromHours(-1)), now + (ends ?? TimeSpan.FromDays(365)), serial);
        string stem = signer ?? $"pair{++_files}";
        return new TestPair(
            Write(stem + ".pem", certificate.ExportCertificatePem() + "\n"), Write(stem + "-key.pem", key.ExportECPrivateKeyPem() + "\n"), certificate.SerialNumber);
    }

    /// <summary>Writes a revocation list.</summary>
    public string Revoke(string name, params string[] serials)
    {
        using var key = new PrivateKey(ECDsa.Create(_key.ExportParameters(includePrivateParameters: true)));
        byte[] crl = CrlBuilder.Build(
            _authority, key,
            serials.Select(static serial => new RevokedCertificate(new System.Numerics.BigInteger(Convert.FromHexString(serial), isUnsigned: true, isBigEndian: true), DateTimeOffset.UtcNow)),
            DateTimeOffset.UtcNow, DateTimeOffset.UtcNow.AddDays(1));
        string path = _folder.Combine(name);
        File.WriteAllBytes(path, crl);
        return path;
    }

    /// <summary>Writes a file, so that its time differs from the one it had.</summary>
    public string Write(string name, string text)
    {
        string path = _folder.Combine(name);
        DateTime before = File.Exists(path) ? File.GetLastWriteTimeUtc(path) : default;
        File.WriteAllText(path, text);
        if (File.GetLastWriteTimeUtc(path) <= before)
            File.SetLastWriteTimeUtc(path, before.AddMilliseconds(1));
        return path;
    }

    /// <summary>Encrypts the pair's key in its file, as PKCS#8.</summary>
    public TestPair Encrypt(TestPair pair, string password, int iterations = 1000)
    {
        using var key = ECDsa.Create();
        key.ImportFromPem(File.ReadAllText(pair.Key));
        var cipher = new PbeParameters(PbeEncryptionAlgorithm.Aes256Cbc, HashAlgorithmName.SHA256, iterations);
        Write(Path.GetFileName(pair.Key), key.ExportEncryptedPkcs8PrivateKeyPem(password, cipher));
        return pair;
    }

    /// <summary>Puts another pair into the files of <paramref name="pair"/>.</summary>
    public void Replace(TestPair pair, TestPair by)
    {
        Write(Path.GetFileName(pair.Key), File.ReadAllText(by.Key));
        Write(Path.GetFileName(pair.Cert), File.ReadAllText(by.Cert));
    }

    public void Dispose()
    {
        _authority.Dispose();
        _key.Dispose();
        _folder.Dispose();
    }
}

/// <param name="Serial">Hex.</param>
public sealed record TestPair(string Cert, string Key, string Serial)
{
    public X509Certificate2 Load() => X509Certificate2.CreateFromPemFile(Cert, Key);

    public SslStreamCertificateContext LoadForTls() =>
        SslStreamCertificateContext.Create(TlsKeys.Shared.Prepare(Load()), null, offline: true);
}

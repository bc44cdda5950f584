using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Etcd.Foundation;

namespace Etcd.Encryption.Sources.Files;

/// <summary>The recovery key, or its public half. A wrapped key is a block of RSA-OAEP with SHA-256.</summary>
internal sealed class RsaKey : IFileKey
{
    private const int FewestBits = 2048;
    private const string MakePair = "make a pair with: openssl genpkey -algorithm RSA -pkeyopt rsa_keygen_bits:4096 -out new-recovery.pem"
        + " && openssl pkey -in new-recovery.pem -pubout -out new-recovery-public.pem";

    private readonly RSAParameters _parameters;

    private RsaKey(RSA rsa, bool isPrivate)
    {
        _parameters = rsa.ExportParameters(isPrivate);
        Name = "rsa:" + Convert.ToHexStringLower(SHA256.HashData(rsa.ExportSubjectPublicKeyInfo()).AsSpan(0, 8));
    }

    public string Name { get; }

    public static bool IsPem(string text) => text.Contains("-----BEGIN ", StringComparison.Ordinal);

    public static RsaKey ReadPublic(string text, SecretFile file)
    {
        if (text.Contains("PRIVATE KEY-----", StringComparison.Ordinal))
        {
            throw Invalid.Key(
                $"{file} holds a private key, which must not be on a member",
                ShellLine.Of($"give only its public half: openssl pkey -in {file.Path} -pubout -out recovery-public.pem"));
        }
        return Read(file, isPrivate: false, () => text.Contains("BEGIN CERTIFICATE-----", StringComparison.Ordinal)
            ? OfCertificate(text)
            : Import(text));
    }

    public static RsaKey ReadPrivate(string text, SecretFile file)
    {
        if (!text.Contains("PRIVATE KEY-----", StringComparison.Ordinal))
        {
            throw Invalid.Key(
                $"{file} holds a public key or a certificate, which cannot decrypt",
                "give it as --encryption-recovery-key; --encryption-key takes the private key, or 32 random bytes");
        }
        if (text.Contains("ENCRYPTED PRIVATE KEY", StringComparison.Ordinal) || text.Contains("4,ENCRYPTED", StringComparison.Ordinal))
        {
            throw Invalid.Key(
                $"{file} is protected by a passphrase",
                ShellLine.Of($"in bash, pass it through a pipe: --encryption-key file:<(openssl pkey -in {file.Path})"));
        }
        return Read(file, isPrivate: true, () => Import(text));
    }

    public byte[] Wrap(byte[] dataKey)
    {
        using var rsa = RSA.Create(_parameters);
        return rsa.Encrypt(dataKey, RSAEncryptionPadding.OaepSHA256);
    }

    public byte[]? TryUnwrap(byte[] wrapped)
    {
        using var rsa = RSA.Create(_parameters);
        try
        {
            return rsa.Decrypt(wrapped, RSAEncryptionPadding.OaepSHA256);
        }
        catch (CryptographicException)
        {
            return null;
        }
    }

    private static RsaKey Read(SecretFile file, bool isPrivate, Func<RSA> import)
    {
        try
        {
            using RSA rsa = import();
            return rsa.KeySize >= FewestBits
                ? new RsaKey(rsa, isPrivate)
                : throw Invalid.Key($"{file} holds an RSA key of {rsa.KeySize} bits, and at least {FewestBits} are needed", MakePair);
        }
        catch (Exception failure) when (failure is CryptographicException or ArgumentException)
        {
            throw Invalid.Key($"{file} does not hold exactly one intact RSA key in PEM format", MakePair, failure);
        }
    }

    private static RSA Import(string pem)
    {
        var rsa = RSA.Create();
        rsa.ImportFromPem(pem);
        return rsa;
    }

    private static RSA OfCertificate(string pem)
    {
        using var certificate = X509Certificate2.CreateFromPem(pem);
        return certificate.GetRSAPublicKey() ?? throw new CryptographicException("the certificate has another kind of key");
    }
}

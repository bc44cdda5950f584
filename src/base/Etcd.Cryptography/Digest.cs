using System.Security.Cryptography;

namespace Etcd.Cryptography;

/// <summary>SHA-1 and SHA-256 for what a member without TLS needs: ids of clusters and members, checksums of snapshots.</summary>
/// <remarks>Without OpenSSL, the framework's own hashes end the process (docs/adr/0021). Certificates and keys need OpenSSL anyway, so they use the framework's.</remarks>
public abstract class Digest
{
    /// <summary>The checksum that buckets ask for. OpenSSL is faster, but has no MD5 in FIPS mode.</summary>
    public static byte[] Md5(ReadOnlySpan<byte> data)
    {
        try
        {
            return OpenSslLibrary.IsPresent ? MD5.HashData(data) : new Md5Digest().AppendLast(data);
        }
        catch (CryptographicException)
        {
            return new Md5Digest().AppendLast(data);
        }
    }

    public static byte[] Sha1(ReadOnlySpan<byte> data) => new Sha1Digest().AppendLast(data);

    public static byte[] Sha256(ReadOnlySpan<byte> data) => new Sha256Digest().AppendLast(data);

    /// <summary>SHA-256 of data that comes in pieces: by the framework where it can, because OpenSSL is several times as fast.</summary>
    public static Digest StartSha256() => OpenSslLibrary.IsPresent ? new FrameworkDigest() : new Sha256Digest();

    /// <summary>RFC 2104 with SHA-256.</summary>
    /// <param name="key">At most 64 bytes.</param>
    public static byte[] HmacSha256(ReadOnlySpan<byte> key, ReadOnlySpan<byte> data)
    {
        Span<byte> inner = stackalloc byte[BlockDigest.BlockBytes], outer = stackalloc byte[BlockDigest.BlockBytes];
        inner.Fill(0x36);
        outer.Fill(0x5c);
        for (int i = 0; i < key.Length; i++)
        {
            inner[i] ^= key[i];
            outer[i] ^= key[i];
        }
        var hash = new Sha256Digest();
        hash.Append(inner);
        byte[] first = hash.AppendLast(data);
        hash = new Sha256Digest();
        hash.Append(outer);
        return hash.AppendLast(first);
    }

    public abstract void Append(ReadOnlySpan<byte> data);

    /// <returns>The hash. Nothing may be appended after that.</returns>
    public abstract byte[] Finish();

    private byte[] AppendLast(ReadOnlySpan<byte> data)
    {
        Append(data);
        return Finish();
    }

    private sealed class FrameworkDigest : Digest
    {
        private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);

        public override void Append(ReadOnlySpan<byte> data) => _hash.AppendData(data);

        public override byte[] Finish()
        {
            using (_hash)
                return _hash.GetHashAndReset();
        }
    }
}

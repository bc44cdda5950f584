using System.Security.Cryptography;
using Etcd.Cryptography;

namespace Etcd.Foundation.Tests.Cryptography;

public sealed class DigestTests
{
    [Fact]
    public void Hash_EveryLengthUpToThreeBlocks_AsTheFrameworks()
    {
        for (int length = 0; length <= 200; length++)
        {
            byte[] data = RandomNumberGenerator.GetBytes(length), key = RandomNumberGenerator.GetBytes(length % 65);
            var md5 = new Md5Digest();
            md5.Append(data);
            Assert.Equal(MD5.HashData(data), md5.Finish());
            Assert.Equal(SHA1.HashData(data), Digest.Sha1(data));
            Assert.Equal(SHA256.HashData(data), Digest.Sha256(data));
            byte[] hash = new byte[SHA256.HashSizeInBytes];
            ShortSha256.Hash(data, hash);
            Assert.Equal(SHA256.HashData(data), hash);
            Assert.Equal(HMACSHA256.HashData(key, data), Digest.HmacSha256(key, data));
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(63)]
    [InlineData(64)]
    [InlineData(100)]
    public void Append_InPieces_AsInOne(int pieceBytes)
    {
        byte[] data = RandomNumberGenerator.GetBytes(1000);
        foreach (Digest digest in (Digest[])[new Sha256Digest(), Digest.StartSha256()])
        {
            foreach (byte[] piece in data.Chunk(pieceBytes))
                digest.Append(piece);
            Assert.Equal(SHA256.HashData(data), digest.Finish());
        }
    }

    [Fact]
    public void GetText_ManyLetters_AllAndOnlyTheGivenOnes()
    {
        Assert.Equal("abc", string.Concat(SecureRandom.GetText("abc", 1000).Distinct().Order()));
        Assert.NotEqual(SecureRandom.GetBytes(1000), SecureRandom.GetBytes(1000));
        Assert.Contains(SecureRandom.GetBytes(1000)[900..], static value => value != 0);
    }
}

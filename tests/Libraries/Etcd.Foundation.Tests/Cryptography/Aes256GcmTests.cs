using System.Security.Cryptography;
using Etcd.Cryptography;

namespace Etcd.Foundation.Tests.Cryptography;

public sealed class Aes256GcmTests
{
    /// <summary>One object does all of them in turn, so a failure must leave nothing behind.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void AnyMessage_IsTheFrameworks_AndAnyChangeIsRejected(bool callsOpenSsl)
    {
        if (callsOpenSsl)
            OsKind.Linux.Require("OpenSSL");
        var random = new Random(1);
        byte[] key = Bytes(Aes256Gcm.KeyBytes);
        using var ours = new Aes256Gcm(key, callsOpenSsl);
        using var framework = new AesGcm(key, Aes256Gcm.TagBytes);
        for (int i = 0; i < 600; i++)
        {
            byte[] nonce = Bytes(12), plain = Bytes(i / 3), associated = Bytes(i % 3 * 17), tag = new byte[16], expectedTag = new byte[16];
            byte[] ciphertext = [.. plain], expected = new byte[plain.Length], decrypted = new byte[plain.Length];
            ours.Encrypt(nonce, ciphertext, ciphertext, tag, associated);
            framework.Encrypt(nonce, plain, expected, expectedTag, associated);
            Assert.Equal([.. expected, .. expectedTag], (byte[])[.. ciphertext, .. tag]);
            foreach (byte[] part in new[] { nonce, ciphertext, tag, associated }.Where(static part => part.Length > 0))
            {
                int at = random.Next(part.Length);
                part[at] ^= 1;
                Assert.False(ours.TryDecrypt(nonce, ciphertext, tag, decrypted, associated));
                Assert.DoesNotContain(decrypted, static each => each != 0);
                part[at] ^= 1;
            }
            Assert.True(ours.TryDecrypt(nonce, ciphertext, tag, decrypted, associated));
            Assert.Equal(plain, decrypted);
        }

        byte[] Bytes(int count)
        {
            byte[] bytes = new byte[count];
            random.NextBytes(bytes);
            return bytes;
        }
    }
}

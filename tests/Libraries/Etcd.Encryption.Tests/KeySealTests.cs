using System.Security.Cryptography;
using System.Text;
using Etcd.Cryptography.EncryptedKeys;
using Etcd.TestKit.Keys;

namespace Etcd.Encryption.Tests;

public sealed class KeySealTests
{
    private static readonly byte[] s_plain = [0, 255, 13, 10, 1];

    private readonly KeySeal _seal = NewSeal();

    public KeySealTests() => _seal.EnsureKey(CancellationToken.None);

    [Fact]
    public void Open_NeverAsksTheSource()
    {
        (byte[] content, KeySeal other) = (_seal.Seal(s_plain), NewSeal());

        Assert.Throws<CryptographicException>(() => other.Open(content, "key"));
        other.Unlock(content, "key", CancellationToken.None);

        Assert.Equal(s_plain, other.Open(content, "key"));
    }

    [Fact]
    public void Open_WithAnyByteChangedOrCutOff_Fails()
    {
        string text = Encoding.ASCII.GetString(_seal.Seal(s_plain));
        byte[] body = Convert.FromBase64String(text[PemEncoding.Find(text).Base64Data]);

        for (int at = 0; at < body.Length; at++)
        {
            foreach (byte[] damaged in (byte[][])[body[..at], [.. body[..at], (byte)~body[at], .. body[(at + 1)..]]])
            {
                byte[] content = Encoding.ASCII.GetBytes(PemEncoding.WriteString(KeyProtection.SealedLabel, damaged));
                Assert.Throws<CryptographicException>(() => _seal.Open(content, "key"));
            }
        }
    }

    [Fact]
    public void Open_AfterAnEditorOnWindows_GivesTheSameBytes()
    {
        string text = Encoding.ASCII.GetString(_seal.Seal(s_plain)).ReplaceLineEndings("\r\n");

        Assert.Equal(s_plain, _seal.Open([.. Encoding.Unicode.Preamble, .. Encoding.Unicode.GetBytes(text)], "key"));
    }

    private static KeySeal NewSeal() => new(new Keyring([new MemoryKeySource()]), isOn: true, TimeProvider.System);
}

using System.Collections.Concurrent;
using Etcd.TestKit.Keys;

namespace Etcd.Encryption.Tests;

public sealed class CipherTests
{
    private readonly DataKey _key = MemoryKeySource.NewKeyring().Current!;

    [Fact]
    public void Record_AnyBitChangedOrAnyEndCutOff_IsRejected()
    {
        Cipher cipher = _key.For("test");
        byte[] record = cipher.BeginBatch().Encrypt("value"u8, "place"u8);
        Assert.Equal("value"u8, cipher.TryDecrypt(record, "place"u8)!);
        for (int bit = 0; bit < 8 * record.Length; bit++)
        {
            byte[] changed = [.. record];
            changed[bit / 8] ^= (byte)(1 << (bit % 8));
            Assert.Null(cipher.TryDecrypt(changed, "place"u8));
            Assert.Null(cipher.TryDecrypt(record.AsSpan(0, bit / 8), "place"u8));
        }
    }

    [Fact]
    public void Record_OtherContextPurposeOrKey_IsRejected()
    {
        byte[] record = _key.For("test").BeginBatch().Encrypt("value"u8, "place"u8);
        Assert.Null(_key.For("test").TryDecrypt(record, "other"u8));
        Assert.Null(_key.For("other").TryDecrypt(record, "place"u8));
        Assert.Null(MemoryKeySource.NewKeyring().Current!.For("test").TryDecrypt(record, "place"u8));
    }

    /// <summary>Two keys opened from one envelope are a data directory and its copy.</summary>
    [Fact]
    public void Nonces_ManyThreadsAndACopiedDirectory_NeverRepeat()
    {
        Cipher[] ciphers = [_key.For("test"), new Keyring([new MemoryKeySource()]).Open(_key.Header.Span, "copy").For("test")];
        ConcurrentDictionary<string, bool> nonces = [];
        Parallel.For(0, 200, i =>
        {
            Cipher.Batch batch = ciphers[i % 2].BeginBatch();
            for (int j = 0; j < 100; j++)
            {
                byte[] record = batch.Encrypt([(byte)i, (byte)j], context: []);
                Assert.True(nonces.TryAdd(Convert.ToHexString(record, 4, 12), true));
                Assert.Equal([(byte)i, (byte)j], ciphers[1 - (i % 2)].TryDecrypt(record, context: [])!);
            }
        });
    }

    [Theory]
    [InlineData(0, 10)]
    [InlineData(4096, 50)]
    public void Subkey_UsedUp_IsReplacedWithinABatch(int plainBytes, int subkeys)
    {
        Cipher cipher = _key.For("test");
        cipher.MostUses = 10;
        Cipher.Batch batch = cipher.BeginBatch();
        byte[][] records = [.. Enumerable.Range(0, 100).Select(_ => batch.Encrypt(new byte[plainBytes], context: []))];
        Assert.Equal(subkeys, records.Select(static record => Convert.ToHexString(record, 0, 4)).Distinct().Count());
        Assert.All(records, record => Assert.NotNull(cipher.TryDecrypt(record, context: [])));
    }
}

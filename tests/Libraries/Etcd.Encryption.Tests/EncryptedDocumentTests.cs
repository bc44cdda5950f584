using Etcd.Foundation;
using Etcd.TestKit.Keys;

namespace Etcd.Encryption.Tests;

public sealed class EncryptedDocumentTests
{
    private const int Chunk = 64 << 10, Record = Chunk + Cipher.OverheadBytes;

    private readonly DataKey _key = MemoryKeySource.NewKeyring().Current!;

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(Chunk - 1)]
    [InlineData(Chunk)]
    [InlineData(Chunk + 1)]
    [InlineData(3 * Chunk)]
    public void AnyLength_InOddPieces_ComesBack(int length)
    {
        byte[] plain = new byte[length];
        new Random(length).NextBytes(plain);
        byte[] document = Encrypt(plain);
        Assert.Equal(EncryptedDocument.LengthOf(_key, length), document.Length);
        Assert.Equal(_key.Header.ToArray(), EncryptedDocument.HeaderIn(document));
        Assert.Equal(plain, Decrypt(document, [1]));
    }

    [Fact]
    public void Chunks_SwappedSplicedCutOffOrInAnotherContext_AreDamage()
    {
        byte[] document = Encrypt(new byte[3 * Chunk]), twin = Encrypt(new byte[3 * Chunk]), shorter = Encrypt(new byte[2 * Chunk]);
        int first = document.Length - (3 * Record), second = first + Record, third = second + Record;
        byte[][] forged =
        [
            [.. document[..second], .. document[third..], .. document[second..third]],
            [.. document[..third], .. twin[third..]],
            [.. shorter[..first], .. document[first..third]],
            document[..third],
            document[..10],
        ];
        Assert.All(forged, each => Assert.Throws<CorruptException>(() => Decrypt(each, [1])));
        Assert.Throws<CorruptException>(() => Decrypt(document, [2]));
    }

    private byte[] Encrypt(byte[] plain) =>
    [
        .. EncryptedDocument.Encrypt(_key, [1], plain.Length, plain.Chunk(50_001).Select(static piece => (ReadOnlyMemory<byte>)piece))
            .SelectMany(static piece => piece.ToArray()),
    ];

    private byte[] Decrypt(byte[] bytes, byte[] context)
    {
        var document = EncryptedDocument.Parse(bytes, "file");
        byte[] plain = new byte[document.PlainBytes];
        document.Decrypt(_key, context, plain);
        return plain;
    }
}

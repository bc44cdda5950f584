using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using Etcd.Cryptography;

namespace Etcd.Encryption;

/// <summary>AES-256-GCM for the records of one purpose (docs/formats/encryption.md#records). Thread-safe.</summary>
/// <remarks><code>
/// 00 | salt (3) | nonce (12) | ciphertext | tag (16)
/// </code>
/// No protobuf or JSON begins with a zero, so a program that expects plain text fails at the first byte. ADR 0047 has the argument about
/// nonces.</remarks>
public sealed class Cipher
{
    public const int OverheadBytes = HeadBytes + TagBytes;

    /// <summary>Before the ciphertext. Plain text that lies at this offset of its record is encrypted in place.</summary>
    public const int HeadBytes = SaltBytes + NonceBytes;

    private const int SaltBytes = 4, NonceBytes = Aes256Gcm.NonceBytes, TagBytes = Aes256Gcm.TagBytes;

    /// <summary>One is added by each start. A file with more of them is only slower to read.</summary>
    private const int MostCachedSubkeys = 1024;

    private readonly byte[] _secret;
    private readonly Func<int, byte[]> _random;
    private readonly ConcurrentDictionary<uint, Subkey> _subkeys = new();
    private Subkey? _writing, _lastRead;

    internal Cipher(byte[] secret, Func<int, byte[]> random) => (_secret, _random) = (secret, random);

    /// <summary>Of one subkey. Each record counts as one, and one more for each KiB.</summary>
    internal long MostUses { get; set; } = 1 << 26;

    /// <summary>Costs a system call, so take one for many records.</summary>
    public Batch BeginBatch() => new(this, BinaryPrimitives.ReadUInt128BigEndian([0, 0, 0, 0, .. _random(NonceBytes)]));

    /// <param name="plain">Shorter than the record by <see cref="OverheadBytes"/>.</param>
    /// <returns>False if the record was altered, or belongs to another key or context.</returns>
    public bool TryDecrypt(ReadOnlySpan<byte> record, ReadOnlySpan<byte> context, Span<byte> plain)
    {
        if (record.Length != plain.Length + OverheadBytes || record[0] != 0)
            return false;
        uint salt = BinaryPrimitives.ReadUInt32BigEndian(record);
        Subkey subkey = _lastRead is { } last && last.Salt == salt ? last : _lastRead = SubkeyOf(salt);
        return subkey.Aes.TryDecrypt(record[SaltBytes..HeadBytes], record[HeadBytes..^TagBytes], record[^TagBytes..], plain, context);
    }

    /// <returns>Null if the record was altered, or belongs to another key or context.</returns>
    public byte[]? TryDecrypt(ReadOnlySpan<byte> record, ReadOnlySpan<byte> context)
    {
        byte[] plain = GC.AllocateUninitializedArray<byte>(Math.Max(record.Length - OverheadBytes, 0));
        return TryDecrypt(record, context, plain) ? plain : null;
    }

    private Subkey SubkeyOf(uint salt)
    {
        if (_subkeys.TryGetValue(salt, out Subkey? known))
            return known;
        if (_subkeys.Count >= MostCachedSubkeys)
            _subkeys.Clear();
        byte[] info = new byte[SaltBytes];
        BinaryPrimitives.WriteUInt32BigEndian(info, salt);
        return _subkeys.GetOrAdd(salt, new Subkey(salt, HKDF.Expand(HashAlgorithmName.SHA256, _secret, DataKey.Bytes, info)));
    }

    private Subkey SubkeyToWrite(int plainBytes)
    {
        Subkey? subkey = _writing;
        while (subkey is null || subkey.CountUses(1 + (plainBytes >> 10)) > MostUses)
            _writing = subkey = SubkeyOf(BinaryPrimitives.ReadUInt32BigEndian([0, .. _random(SaltBytes - 1)]));
        return subkey;
    }

    /// <summary>Encrypts records with consecutive nonces that begin at a random one. One thread at a time.</summary>
    public sealed class Batch
    {
        private readonly Cipher _cipher;
        private UInt128 _nextNonce;

        internal Batch(Cipher cipher, UInt128 firstNonce) => (_cipher, _nextNonce) = (cipher, firstNonce);

        /// <param name="context">Not stored. The record can be decrypted only with the same.</param>
        /// <param name="record">Longer than the plain text by <see cref="OverheadBytes"/>.</param>
        public void Encrypt(ReadOnlySpan<byte> plain, ReadOnlySpan<byte> context, Span<byte> record)
        {
            Subkey subkey = _cipher.SubkeyToWrite(plain.Length);
            BinaryPrimitives.WriteUInt128BigEndian(record, _nextNonce++);
            BinaryPrimitives.WriteUInt32BigEndian(record, subkey.Salt);
            subkey.Aes.Encrypt(record[SaltBytes..HeadBytes], plain, record[HeadBytes..^TagBytes], record[^TagBytes..], context);
        }

        public byte[] Encrypt(ReadOnlySpan<byte> plain, ReadOnlySpan<byte> context)
        {
            byte[] record = GC.AllocateUninitializedArray<byte>(plain.Length + OverheadBytes);
            Encrypt(plain, context, record);
            return record;
        }
    }

    /// <summary>An <see cref="Aes256Gcm"/> is costly to make and must not be shared by threads, so each thread has its own.</summary>
    [SuppressMessage("Design", "CA1001", Justification = "Nobody knows when its last reader has finished, so finalizers free it.")]
    private sealed class Subkey(uint salt, byte[] secret)
    {
        private readonly ThreadLocal<Aes256Gcm> _aes = new(() => new Aes256Gcm(secret));
        private long _uses;

        public uint Salt => salt;

        public Aes256Gcm Aes => _aes.Value!;

        public long CountUses(long more) => Interlocked.Add(ref _uses, more);
    }
}

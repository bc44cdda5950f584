using System.Buffers.Binary;
using Etcd.Bolt;
using Etcd.Encryption;
using Etcd.Foundation;
using Etcd.Foundation.FailPoints;

namespace Etcd.Store.Backend;

/// <summary>How one database file stores its records: plain, as Go's etcd does, or all encrypted with one data key
/// (docs/formats/encryption.md#the-database). Every read of the pages passes here. Thread-safe.</summary>
public sealed class DatabaseFormat
{
    /// <summary>A response takes such a record piece by piece, and would decrypt it for each.</summary>
    private static int LargeRecordBytes => Limit.Of(128 << 10, least: 128);

    private const int LargeRecordSlots = 16;

    private readonly string _path;
    private readonly Cipher? _records;
    private readonly LargeRecord?[] _large = new LargeRecord?[LargeRecordSlots];

    internal DatabaseFormat(DataKey? key, string path) => (Key, _path, _records) = (key, path, CipherOf(key, Bucket.Key));

    /// <summary>Null if the file is plain.</summary>
    public DataKey? Key { get; }

    /// <summary>Null unless the file has records that must not be served.</summary>
    internal Quarantine? Quarantine { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>Every record that has been in <see cref="Quarantine"/> since the file was opened. Readers check this list, because they may
    /// hold pages from before the compaction that removed such a record, and its damage matches the checksums.</summary>
    internal Quarantine? EverQuarantined { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>Told of a record that cannot be decrypted.</summary>
    internal Action<CorruptException>? Altered { get; set; }

    /// <param name="path">For messages.</param>
    /// <exception cref="KeyException">The file is encrypted, and the keys do not open it.</exception>
    /// <exception cref="CorruptException">Its envelope is damaged.</exception>
    public static DatabaseFormat Read(BoltReadTransaction transaction, Keyring keys, string path) =>
        new(ReadHeader(transaction) is { } header ? keys.Open(header, path) : null, path);

    /// <returns>What <see cref="Keyring.Open"/> takes; null if the file is plain.</returns>
    public static byte[]? ReadHeader(BoltReadTransaction transaction) =>
        transaction.TryGetBucket(BucketNames.Of(Bucket.Meta), out BoltBucket meta)
        && meta.TryGet(BucketNames.Encryption, out ReadOnlySpan<byte> header) ? header.ToArray() : null;

    /// <summary>Whether a small bucket is encrypted, its keys included. The others hold nothing that a client has written.</summary>
    internal static bool HidesNames(Bucket bucket) => bucket is Bucket.AuthUsers or Bucket.AuthRoles;

    internal static Cipher? CipherOf(DataKey? key, Bucket bucket) => key?.For(bucket switch
    {
        Bucket.Key => "database key",
        Bucket.AuthUsers => "database authUsers",
        Bucket.AuthRoles => "database authRoles",
        _ => throw new ArgumentOutOfRangeException(nameof(bucket)),
    });

    /// <summary>The length that a record has when it is read.</summary>
    internal int RecordBytes(int storedBytes) => _records is null ? storedBytes : Math.Max(storedBytes - Cipher.OverheadBytes, 0);

    /// <summary>A record of bucket <c>key</c>. The empty one that a restore adds is never encrypted.</summary>
    /// <exception cref="CorruptException">It was altered.</exception>
    internal ReadOnlySpan<byte> ReadRecord(scoped ReadOnlySpan<byte> key, ReadOnlySpan<byte> stored)
    {
        byte[]? buffer = null;
        return ReadRecord(key, stored, ref buffer);
    }

    /// <summary>For many records in a row: the result is valid until the buffer is used again.</summary>
    /// <param name="buffer">Null at first.</param>
    /// <param name="room">Where the caller would copy the record. It is decrypted to there if it fits.</param>
    /// <exception cref="CorruptException">It was altered.</exception>
    internal ReadOnlySpan<byte> ReadRecord(
        scoped ReadOnlySpan<byte> key, ReadOnlySpan<byte> stored, scoped ref byte[]? buffer, Span<byte> room = default) =>
        _records is null || stored.IsEmpty ? stored
        : stored.Length < LargeRecordBytes ? Decrypt(key, stored, ref buffer, room)
        : DecryptLarge(key, stored);

    /// <summary>A value of a small bucket; null if there is none.</summary>
    internal byte[]? Get(BoltBucket stored, Bucket bucket, ReadOnlySpan<byte> name)
    {
        if (Key is null || !HidesNames(bucket))
            return stored.TryGet(name, out ReadOnlySpan<byte> value) ? value.ToArray() : null;
        byte[] key = Key.HashName(name);
        return stored.TryGet(key, out ReadOnlySpan<byte> record) ? DecryptPair(bucket, key, record).Value : null;
    }

    /// <summary>The pairs of a small bucket in byte-wise order of their keys.</summary>
    internal List<(byte[] Name, byte[] Value)> List(BoltBucket stored, Bucket bucket)
    {
        List<(byte[] Name, byte[] Value)> pairs = [];
        bool isEncrypted = Key is not null && HidesNames(bucket);
        BoltCursor cursor = stored.Cursor();
        for (bool found = cursor.First(); found; found = cursor.Next())
            pairs.Add(isEncrypted ? DecryptPair(bucket, cursor.Key, cursor.Value) : (cursor.Key.ToArray(), cursor.Value.ToArray()));
        if (isEncrypted)
            pairs.Sort(static (x, y) => x.Name.AsSpan().SequenceCompareTo(y.Name));
        return pairs;
    }

    private Span<byte> Decrypt(scoped ReadOnlySpan<byte> key, scoped ReadOnlySpan<byte> stored, scoped ref byte[]? buffer, Span<byte> room)
    {
        int bytes = RecordBytes(stored.Length);
        if (room.IsEmpty || room.Length < bytes)
            room = buffer = buffer?.Length >= bytes ? buffer : GC.AllocateUninitializedArray<byte>(bytes);
        Span<byte> plain = room[..bytes];
        return _records!.TryDecrypt(stored, key, plain) ? plain : throw Damaged($"revision {RevisionKey.Parse(key, out _).Main}");
    }

    private byte[] DecryptLarge(ReadOnlySpan<byte> key, ReadOnlySpan<byte> stored)
    {
        Revision revision = RevisionKey.Parse(key, out _);
        ref LargeRecord? slot = ref _large[(revision.Main + revision.Sub) & (LargeRecordSlots - 1)];
        if (slot is { } known && known.Revision == revision && known.Plain.TryGetTarget(out byte[]? plain))
            return plain;
        byte[]? fresh = null;
        Decrypt(key, stored, ref fresh, room: default);
        slot = new LargeRecord(revision, new WeakReference<byte[]>(fresh!));
        return fresh!;
    }

    private (byte[] Name, byte[] Value) DecryptPair(Bucket bucket, ReadOnlySpan<byte> key, ReadOnlySpan<byte> stored)
    {
        byte[] plain = CipherOf(Key, bucket)!.TryDecrypt(stored, key) ?? throw Damaged("a user or role");
        int nameEnd = sizeof(int) + BinaryPrimitives.ReadInt32LittleEndian(plain);
        return (plain[sizeof(int)..nameEnd], plain[nameEnd..]);
    }

    private CorruptException Damaged(string what)
    {
        var damage = new CorruptException(_path, -1, $"the encrypted record of {what} was altered; the key is right");
        Altered?.Invoke(damage);
        return damage;
    }

    /// <param name="Plain">Weak, so that it takes no memory that anything else needs.</param>
    private sealed record LargeRecord(Revision Revision, WeakReference<byte[]> Plain);
}

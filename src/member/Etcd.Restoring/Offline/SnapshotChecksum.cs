using Etcd.Cryptography;

namespace Etcd.Restoring.Offline;

/// <summary>Checks a snapshot that is read in pieces: a database, then the SHA-256 of it.</summary>
/// <remarks>A database has whole pages, so 32 bytes more than a multiple of 512 mean that there is a checksum. The hash is
/// the slowest step of a save or a restore, so another thread computes it while the caller reads and writes.</remarks>
public sealed class SnapshotChecksum
{
    private const int ChecksumBytes = 32, SectorBytes = 512, BlockBytes = 1 << 20;

    private readonly Digest _hash = Digest.StartSha256();
    // One block is filled while the other is hashed. A full block has whole sectors, and so no part of the checksum.
    private byte[] _filling = GC.AllocateUninitializedArray<byte>(BlockBytes), _full = GC.AllocateUninitializedArray<byte>(BlockBytes);
    private Task _hashing = Task.CompletedTask;

    /// <summary>Bytes so far.</summary>
    public long Length { get; private set; }

    public bool IsPresent => Length % SectorBytes == ChecksumBytes;

    /// <summary>Length without the checksum.</summary>
    public long DatabaseBytes => IsPresent ? Length - ChecksumBytes : Length;

    /// <summary>The SHA-256 of the database, after <see cref="FindMismatch"/>.</summary>
    public byte[] Computed { get; private set; } = [];

    private int FilledBytes => (int)(Length % BlockBytes);

    public void Append(ReadOnlySpan<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            int count = Math.Min(bytes.Length, BlockBytes - FilledBytes);
            bytes[..count].CopyTo(_filling.AsSpan(FilledBytes));
            bytes = bytes[count..];
            Length += count;
            if (FilledBytes == 0)
                HashFullBlock();
        }
    }

    /// <summary>Called after the last piece.</summary>
    /// <returns>Null if the checksum is right, or there is none; otherwise etcd's text.</returns>
    public string? FindMismatch()
    {
        int whole = FilledBytes / SectorBytes * SectorBytes;
        byte[] stored = _filling[whole..(whole + ChecksumBytes)];
        if (Computed.Length == 0)
        {
            _hashing.GetAwaiter().GetResult();
            _hash.Append(_filling.AsSpan(0, whole));
            Computed = _hash.Finish();
        }
        return !IsPresent || stored.AsSpan().SequenceEqual(Computed) ? null : $"expected sha256 {Print(stored)}, got {Print(Computed)}";
    }

    private void HashFullBlock()
    {
        (Task earlier, byte[] block) = (_hashing, _filling);
        _hashing = earlier.ContinueWith(_ => _hash.Append(block), TaskScheduler.Default);
        earlier.GetAwaiter().GetResult();
        (_filling, _full) = (_full, block);
    }

    // As Go prints a list of bytes.
    private static string Print(byte[] bytes) => $"[{string.Join(' ', bytes)}]";
}

using Etcd.Cryptography;

namespace Etcd.Restoring.Offline;

/// <summary>Checks a snapshot that is read in pieces: a database, then the SHA-256 of it.</summary>
/// <remarks>A database has whole pages, so 32 bytes more than a multiple of 512 mean that there is a checksum.</remarks>
public sealed class SnapshotChecksum
{
    private const int ChecksumBytes = 32, SectorBytes = 512;

    private readonly Digest _hash = Digest.StartSha256();
    // What follows the last whole sector; it is hashed when the sector is whole.
    private readonly byte[] _rest = new byte[SectorBytes];

    /// <summary>Bytes so far.</summary>
    public long Length { get; private set; }

    public bool IsPresent => RestBytes == ChecksumBytes;

    /// <summary>Length without the checksum.</summary>
    public long DatabaseBytes => IsPresent ? Length - ChecksumBytes : Length;

    /// <summary>The SHA-256 of the database, after <see cref="FindMismatch"/>.</summary>
    public byte[] Computed { get; private set; } = [];

    private int RestBytes => (int)(Length % SectorBytes);

    public void Append(ReadOnlySpan<byte> bytes)
    {
        int rest = RestBytes, whole = (int)((rest + (long)bytes.Length) / SectorBytes * SectorBytes) - rest;
        Length += bytes.Length;
        if (whole > 0)
        {
            _hash.Append(_rest.AsSpan(0, rest));
            _hash.Append(bytes[..whole]);
            bytes = bytes[whole..];
            rest = 0;
        }
        bytes.CopyTo(_rest.AsSpan(rest));
    }

    /// <summary>Called after the last piece.</summary>
    /// <returns>Null if the checksum is right, or there is none; otherwise etcd's text.</returns>
    public string? FindMismatch()
    {
        byte[] stored = _rest[..ChecksumBytes];
        if (Computed.Length == 0)
            Computed = _hash.Finish();
        return !IsPresent || stored.AsSpan().SequenceEqual(Computed) ? null : $"expected sha256 {Print(stored)}, got {Print(Computed)}";
    }

    // As Go prints a list of bytes.
    private static string Print(byte[] bytes) => $"[{string.Join(' ', bytes)}]";
}

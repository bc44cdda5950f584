using System.Security.Cryptography;

namespace Etcd.Tls.Verification;

/// <summary>Remembers which certificates have been verified, so that a client that connects again costs a look-up.</summary>
/// <remarks>Thread-safe. Holds at most <see cref="Capacity"/> entries; when full it begins anew, which costs one verification per
/// certificate.</remarks>
internal sealed class VerifiedCertificates
{
    private const int Capacity = 4096;

    private readonly Lock _lock = new();
    private readonly Dictionary<UInt128, VerifiedCertificate> _entries = [];

    public IReadOnlyList<VerifiedCertificate> All
    {
        get
        {
            lock (_lock)
                return [.. _entries.Values];
        }
    }

    /// <summary>How a leaf was last verified. The caller decides whether that still counts.</summary>
    public VerifiedCertificate? Find(ReadOnlySpan<byte> der)
    {
        UInt128 key = KeyOf(der);
        lock (_lock)
            return _entries.GetValueOrDefault(key) is { } entry && entry.Leaf.Der.Span.SequenceEqual(der) ? entry : null;
    }

    public void Add(VerifiedCertificate verified)
    {
        UInt128 key = KeyOf(verified.Leaf.Der.Span);
        lock (_lock)
        {
            if (_entries.Count >= Capacity)
                _entries.Clear();
            _entries[key] = verified;
        }
    }

    private static UInt128 KeyOf(ReadOnlySpan<byte> der)
    {
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(der, hash);
        return System.Buffers.Binary.BinaryPrimitives.ReadUInt128BigEndian(hash);
    }
}

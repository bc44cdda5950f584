using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Etcd.Tls.Material;

namespace Etcd.Tls.Verification;

/// <summary>Remembers which certificates have been verified, so that a client that connects again costs a look-up.</summary>
/// <remarks>Thread-safe. Holds at most <see cref="Capacity"/> entries; when full it begins anew, which costs one verification per
/// certificate. An entry counts only for the bundle of CAs that it was verified against.</remarks>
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

    /// <param name="der">The leaf.</param>
    /// <param name="authorities">Who is trusted now.</param>
    /// <param name="now">UTC.</param>
    public VerifiedCertificate? Find(ReadOnlySpan<byte> der, AuthorityBundle? authorities, DateTime now)
    {
        UInt128 key = KeyOf(der);
        lock (_lock)
        {
            return _entries.TryGetValue(key, out VerifiedCertificate? entry)
                && ReferenceEquals(entry.Authorities, authorities) && now <= entry.ValidUntil && entry.Certificate.RawDataMemory.Span.SequenceEqual(der)
                ? entry
                : null;
        }
    }

    /// <summary>Finds the chain with which a leaf was last verified, whatever the bundle and the time; empty if there is none.</summary>
    public IReadOnlyList<X509Certificate2> FindLastChain(ReadOnlySpan<byte> der)
    {
        UInt128 key = KeyOf(der);
        lock (_lock)
            return _entries.GetValueOrDefault(key)?.Chain ?? [];
    }

    public void Add(VerifiedCertificate verified)
    {
        UInt128 key = KeyOf(verified.Certificate.RawDataMemory.Span);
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

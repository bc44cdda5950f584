using Etcd.Bolt;

namespace Etcd.Store.Backend;

/// <summary>A record that is verified as its parts are taken. A slow client gets a megabyte in a thousand parts, and verifying all of it
/// for each would take the member's cores.</summary>
/// <param name="unverifiedIn">Null if the bytes are in memory, or are verified already.</param>
internal readonly ref struct RecordInParts(ReadOnlySpan<byte> bytes, BoltReadTransaction? unverifiedIn)
{
    private readonly ReadOnlySpan<byte> _bytes = bytes;

    public int Length => _bytes.Length;

    public static implicit operator RecordInParts(ReadOnlySpan<byte> verified) => new(verified, unverifiedIn: null);

    /// <exception cref="Foundation.CorruptException">These bytes are damaged.</exception>
    public ReadOnlySpan<byte> Slice(int start, int length)
    {
        ReadOnlySpan<byte> part = _bytes.Slice(start, length);
        unverifiedIn?.Verify(part);
        return part;
    }
}

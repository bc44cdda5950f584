using System.Net;
using System.Numerics;

namespace Etcd.Certificates.Verifying;

/// <summary>A name constraint on addresses.</summary>
/// <param name="bytes">An address and a mask, of 4 or 16 bytes each.</param>
internal sealed class NetworkConstraint(byte[] bytes)
{
    /// <summary>It is all of IPv6, or has bits outside its mask.</summary>
    public bool IsIrregular => (Size == 16 && !Mask.ContainsAnyExcept((byte)0))
        || Enumerable.Range(0, Size).Any(at => (bytes[at] & ~bytes[Size + at]) != 0);

    private int Size => bytes.Length / 2;

    private ReadOnlySpan<byte> Address => bytes.AsSpan(0, Size);

    private ReadOnlySpan<byte> Mask => bytes.AsSpan(Size);

    private ReadOnlySpan<byte> Bytes => bytes;

    /// <returns>Null if Go does not read it.</returns>
    public static NetworkConstraint? Read(ReadOnlySpan<byte> value) =>
        value.Length is 8 or 32 && IsPrefixMask(value[(value.Length / 2)..]) ? new NetworkConstraint(value.ToArray()) : null;

    /// <summary>Whether an address is permitted.</summary>
    /// <remarks>Compat: Go sorts the networks, drops those inside their predecessor, and asks only the last one that does not begin after
    /// the address. With bits outside a mask, or with mapped addresses, that rejects some addresses that another network has.</remarks>
    public static bool IsPermitted(ReadOnlySpan<byte> address, IEnumerable<NetworkConstraint> sorted)
    {
        NetworkConstraint? nearest = null;
        foreach (NetworkConstraint network in sorted)
        {
            if (network.Size != address.Length || nearest?.Contains(network) == true)
                continue;
            if (nearest is not null && (network.Address.SequenceCompareTo(address) > 0 || nearest.Address.SequenceEqual(address)))
                break;
            nearest = network;
        }
        return nearest?.Contains(address) == true;
    }

    public static int Compare(NetworkConstraint one, NetworkConstraint other) => one.Bytes.SequenceCompareTo(other.Bytes);

    /// <summary>An address that is mapped to IPv6 counts as IPv4 wherever it is used, so it is also excluded as that.</summary>
    public bool Excludes(ReadOnlySpan<byte> address) => Contains(address) || (IsMapped(address) && Contains(address[12..]));

    public override string ToString() => $"{new IPAddress(Address)}/{bytes.Skip(Size).Sum(static part => BitOperations.PopCount(part))}";

    private static bool IsMapped(ReadOnlySpan<byte> address) => address is [0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xFF, 0xFF, _, _, _, _];

    private static bool IsPrefixMask(ReadOnlySpan<byte> mask) => mask.TrimStart(byte.MaxValue).TrimEnd(byte.MinValue) switch
    {
        [] => true,
        [var last] => int.IsPow2(256 - last),
        _ => false,
    };

    private bool Contains(NetworkConstraint other)
    {
        Span<byte> last = stackalloc byte[other.Size];
        for (int at = 0; at < last.Length; at++)
            last[at] = (byte)(other.Address[at] | ~other.Mask[at]);
        return Contains(other.Address) && Contains(last);
    }

    /// <summary>A mapped address is only in a network of mapped addresses, and not in <c>::/0</c>.</summary>
    private bool Contains(ReadOnlySpan<byte> address)
    {
        if (address.Length != Size || IsMapped(address) != IsMapped(Address))
            return false;
        for (int at = 0; at < Size; at++)
        {
            if (((address[at] ^ Address[at]) & Mask[at]) != 0)
                return false;
        }
        return true;
    }
}

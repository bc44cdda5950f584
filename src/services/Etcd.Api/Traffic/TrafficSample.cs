using System.Text;
using Etcd.Audit.Records;
using Etcd.Protocol;
using Etcd.Protocol.Traffic;

namespace Etcd.Api.Traffic;

/// <summary>The calls of one member during one request for them. Thread-safe.</summary>
internal sealed class TrafficSample(int prefixDepth, bool byBytes)
{
    private const int MostPrefixesPerCall = 16;

    private readonly Lock _lock = new();
    private readonly HeavyHitters _users = new(byBytes), _addresses = new(byBytes), _prefixes = new(byBytes);
    private Tally _total;

    /// <param name="address">With its port.</param>
    /// <param name="items">A call counts once for each different prefix among their keys.</param>
    public void Add(string? user, string? address, SubjectItems items, in Tally call)
    {
        Span<char> name = stackalloc char[HeavyHitters.LongestName];
        Span<int> counted = stackalloc int[MostPrefixesPerCall];
        int prefixes = 0;
        lock (_lock)
        {
            _total = _total.Plus(call);
            _users.Add(user, call);
            _addresses.Add(address.AsSpan(0, Math.Max(0, address?.LastIndexOf(':') ?? 0)), call);
            foreach (SubjectItem item in items)
            {
                if (item.Use is KeyUse.None or KeyUse.Permission or KeyUse.Deleted or KeyUse.DeletedBetween || item.IsSkipped)
                    continue;
                // Latin-1 gives each byte a character of its own.
                ReadOnlySpan<char> prefix = name[..Encoding.Latin1.GetChars(PrefixOf(item.Key, prefixDepth), name)];
                int hash = string.GetHashCode(prefix, StringComparison.Ordinal);
                if (prefixes == MostPrefixesPerCall || counted[..prefixes].Contains(hash))
                    continue;
                counted[prefixes++] = hash;
                _prefixes.Add(prefix, call);
            }
        }
    }

    public TopResponse Rank()
    {
        lock (_lock)
        {
            return new TopResponse
            {
                Total = _total.ToUsage(),
                Users = _users.Rank(Encoding.UTF8),
                Addresses = _addresses.Rank(Encoding.UTF8),
                Prefixes = _prefixes.Rank(Encoding.Latin1),
            };
        }
    }

    /// <summary>Up to the slash after so many parts. A key that ends there counts for its parent, or flat keys would each get a row.
    /// A shorter key counts for itself.</summary>
    internal static ReadOnlySpan<byte> PrefixOf(ReadOnlySpan<byte> key, int depth)
    {
        key = key[..Math.Min(key.Length, HeavyHitters.LongestName)];
        return KeyPrefix.LengthOf(key, depth) is > 0 and var length ? key[..length]
            : KeyPrefix.LengthOf(key, depth - 1) is > 0 and var parent ? key[..parent]
            : key;
    }
}

using Etcd.Store.Auth;
using Etcd.Store.Mvcc;

namespace Etcd.Store.Sharing;

/// <summary>Which keys count for which user: a key belongs to the narrowest range around it that some user may write. Users with the role
/// root have no ranges. Immutable.</summary>
internal sealed class Territories
{
    private readonly Dictionary<string, List<Territory>> _ofUser = new(StringComparer.Ordinal);

    public Territories(AuthView view)
    {
        View = view;
        List<(byte[] Key, byte[] RangeEnd, string User)> ranges = [];
        foreach (string user in view.Users.Keys.Where(user => !view.HasRole(user, AuthView.Root)))
        {
            var identity = new Identity(user, view.Revision);
            ranges.AddRange(view.RangesOf(identity, write: true).Within([0], [0]).Select(range => (range.Key, range.RangeEnd, user)));
        }
        // A range comes before those inside it.
        ranges.Sort(static (left, right) =>
            left.Key.AsSpan().SequenceCompareTo(right.Key) is var order and not 0 ? order : CompareEnds(right.RangeEnd, left.RangeEnd));
        Stack<Territory> around = new();
        foreach ((byte[] key, byte[] rangeEnd, string user) in ranges)
        {
            if (!_ofUser.TryGetValue(user, out List<Territory>? own))
                _ofUser[user] = own = [];
            own.Add(Place(around, key, rangeEnd));
        }
    }

    public AuthView View { get; }

    public IEnumerable<string> Writers => _ofUser.Keys;

    public IReadOnlyList<Territory> Of(string user) => _ofUser.TryGetValue(user, out List<Territory>? own) ? own : [];

    /// <summary>Whether the user may write the key, and it belongs to a narrower range of another user.</summary>
    public bool IsGuestAt(string user, byte[] key) => Of(user).Any(own => own.Inner.Any(inner => inner.Contains(key)));

    private static Territory Place(Stack<Territory> around, byte[] key, byte[] rangeEnd)
    {
        var added = new Territory(key, rangeEnd);
        while (around.TryPeek(out Territory? outer))
        {
            bool overlaps = outer.Contains(key);
            outer.HasOtherWriters |= overlaps;
            added.HasOtherWriters |= overlaps;
            int order = CompareEnds(rangeEnd, outer.RangeEnd);
            if (order == 0 && outer.Key.AsSpan().SequenceEqual(key))
                return outer;
            if (overlaps && order <= 0)
            {
                outer.Inner.Add(added);
                break;
            }
            around.Pop();
        }
        around.Push(added);
        return added;
    }

    private static int CompareEnds(byte[] left, byte[] right) => left is [0] || right is [0]
        ? (left is [0]).CompareTo(right is [0])
        : left.AsSpan().SequenceCompareTo(right);
}

/// <summary>A range that one or more users may write.</summary>
/// <param name="rangeEnd">As in a request; not empty.</param>
internal sealed class Territory(byte[] key, byte[] rangeEnd)
{
    public byte[] Key => key;

    public byte[] RangeEnd => rangeEnd;

    /// <summary>Several users may write some of its keys.</summary>
    public bool HasOtherWriters { get; set; }

    /// <summary>The territories directly inside it.</summary>
    public List<Territory> Inner { get; } = [];

    public bool Contains(ReadOnlySpan<byte> other) => new KeyRange(key, rangeEnd).Contains(other);

    public KeySizes WholeSizeIn(MvccStore store) => store.SizeOf(key, rangeEnd);

    /// <summary>What its keys take, without those of the territories inside it.</summary>
    public KeySizes SizeIn(MvccStore store)
    {
        (KeySizes rest, byte[] counted) = (WholeSizeIn(store), key);
        // They are in order, and one may begin before the last has ended.
        foreach (Territory inner in Inner)
        {
            rest -= store.SizeOf(inner.Contains(counted) ? counted : inner.Key, inner.RangeEnd);
            counted = inner.RangeEnd;
        }
        return rest;
    }
}

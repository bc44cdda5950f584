using System.Text;
using Etcd.Protocol.Wire;
using Etcd.Store.Mvcc;

namespace Etcd.Api.Admission;

/// <summary>A <see cref="RateLimit"/> in use: which requests it applies to, and what their callers have left.</summary>
internal sealed class LimitRule
{
    private readonly Dictionary<string, Allowance> _allowances = new(StringComparer.Ordinal);
    private readonly byte[] _first;
    // As a request's range_end.
    private readonly byte[] _end;

    public LimitRule(RateLimit limit)
    {
        Limit = limit;
        _first = Encoding.UTF8.GetBytes(limit.Prefix);
        _end = _first is [.. var start, var last] ? [.. start, (byte)(last + 1)] : [0]; // UTF-8 has no byte 0xff.
    }

    public RateLimit Limit { get; }

    /// <returns>How many keys with the prefix the request reads or changes at most; null if the limit does not apply to it.</returns>
    public long? KeysOf(string user, RequestOpKind kind, ReadOnlySpan<byte> request, ReadOnlyKv store)
    {
        if (Limit.User is not (null or RateLimit.EachUser) && Limit.User != user)
            return null;
        var keys = new KeysWithPrefix(this, store);
        RequestRanges.Walk(kind, request, ref keys);
        return keys.Count ?? (_first.Length == 0 ? 0 : null);
    }

    /// <summary>Not thread-safe.</summary>
    public Allowance AllowanceOf(string user)
    {
        string owner = Limit.User is null ? "" : user;
        return _allowances.TryGetValue(owner, out Allowance? known) ? known : _allowances[owner] = new Allowance(Limit);
    }

    private static bool IsBefore(ReadOnlySpan<byte> key, ReadOnlySpan<byte> rangeEnd) => rangeEnd is [0] || key.SequenceCompareTo(rangeEnd) < 0;

    private struct KeysWithPrefix(LimitRule rule, ReadOnlyKv store) : IRangeVisitor
    {
        public long? Count { get; private set; }

        public void Visit(in NamedRange range)
        {
            if (range.RangeEnd.IsEmpty)
            {
                if (range.Key.StartsWith(rule._first))
                    Count = (Count ?? 0) + Math.Min(1, range.MaxKeys);
                return;
            }
            ReadOnlySpan<byte> first = range.Key.SequenceCompareTo(rule._first) > 0 ? range.Key : rule._first;
            ReadOnlySpan<byte> end = range.RangeEnd is not [0] && IsBefore(range.RangeEnd, rule._end) ? range.RangeEnd : rule._end;
            if (IsBefore(first, end))
                Count = (Count ?? 0) + Math.Min(store.CountKeys(first, end), range.MaxKeys);
        }
    }
}

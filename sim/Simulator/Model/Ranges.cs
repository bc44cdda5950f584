using Etcd.Protocol.Kv;
using Etcd.Protocol.Rpc;
using Google.Protobuf;
using static Etcd.Protocol.Rpc.Compare.Types;
using static Etcd.Protocol.Rpc.RangeRequest.Types;

namespace Etcd.Simulation.Model;

/// <summary>The model's reads, on keys that are in order.</summary>
internal static class Ranges
{
    public static Range Find(KeyValue[] keys, ByteString key, ByteString end)
    {
        int first = CountBefore(keys, key);
        return end.Span switch
        {
            [] => first..(first < keys.Length && keys[first].Key == key ? first + 1 : first),
            [0] => first..,
            _ => first..Math.Max(first, CountBefore(keys, end)),
        };
    }

    public static RangeResponse Read(KeyValue[] keys, RangeRequest request)
    {
        KeyValue[] found = keys[Find(keys, request.Key, request.RangeEnd)];
        var response = new RangeResponse { Count = found.Length };
        if (request.CountOnly)
            return response;
        bool hasFilter = (request.MinModRevision | request.MaxModRevision | request.MinCreateRevision | request.MaxCreateRevision) != 0;
        if (request is { SortOrder: SortOrder.None, Limit: > 0 } && !hasFilter)
            found = [.. found.Take((int)request.Limit + 1)];
        int sign = request.SortOrder == SortOrder.Descend ? -1 : 1;
        IEnumerable<KeyValue> sorted = found
            .Where(pair => IsWithin(pair.ModRevision, request.MinModRevision, request.MaxModRevision))
            .Where(pair => IsWithin(pair.CreateRevision, request.MinCreateRevision, request.MaxCreateRevision))
            .Order(Comparer<KeyValue>.Create((one, other) => sign * Order(one, other, request.SortTarget)));
        foreach (KeyValue pair in sorted)
        {
            response.More = request.Limit > 0 && response.Kvs.Count == request.Limit;
            if (response.More)
                break;
            response.Kvs.Add(request.KeysOnly ? new KeyValue(pair) { Value = ByteString.Empty } : pair);
        }
        return response;
    }

    public static bool Holds(KeyValue[] keys, Compare compare) => keys[Find(keys, compare.Key, compare.RangeEnd)] is [_, ..] found
        ? found.All(pair => Holds(pair, compare))
        : compare.Target != CompareTarget.Value && Holds(new KeyValue(), compare);

    private static bool Holds(KeyValue pair, Compare compare)
    {
        int order = compare.Target switch
        {
            CompareTarget.Version => pair.Version.CompareTo(compare.Version),
            CompareTarget.Create => pair.CreateRevision.CompareTo(compare.CreateRevision),
            CompareTarget.Mod => pair.ModRevision.CompareTo(compare.ModRevision),
            CompareTarget.Lease => pair.Lease.CompareTo(compare.Lease),
            _ => pair.Value.Span.SequenceCompareTo(compare.Value.Span),
        };
        return compare.Result switch
        {
            CompareResult.Equal => order == 0,
            CompareResult.Greater => order > 0,
            CompareResult.Less => order < 0,
            _ => order != 0,
        };
    }

    private static int Order(KeyValue one, KeyValue other, SortTarget target) => target switch
    {
        SortTarget.Version => one.Version.CompareTo(other.Version),
        SortTarget.Create => one.CreateRevision.CompareTo(other.CreateRevision),
        SortTarget.Mod => one.ModRevision.CompareTo(other.ModRevision),
        SortTarget.Value => one.Value.Span.SequenceCompareTo(other.Value.Span),
        _ => one.Key.Span.SequenceCompareTo(other.Key.Span),
    };

    private static bool IsWithin(long revision, long min, long max) => revision >= min && (max == 0 || revision <= max);

    private static int CountBefore(KeyValue[] keys, ByteString key) =>
        Array.FindIndex(keys, pair => pair.Key.Span.SequenceCompareTo(key.Span) >= 0) is >= 0 and var index ? index : keys.Length;
}

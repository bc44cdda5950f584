using Etcd.Api.Admission;
using Etcd.Protocol.Wire;
using Etcd.Store.Mvcc;

namespace Etcd.Api.Sharing;

/// <summary>A key that a request may put, and the size of its record.</summary>
internal readonly record struct PlannedPut(byte[] Key, long Bytes)
{
    /// <summary>The revisions, version and lease in a record, about.</summary>
    private const int RecordOverheadBytes = 24;

    /// <summary>Finds the puts of a request. A key that both branches of a transaction put is listed once, with the larger value.
    /// </summary>
    public static List<PlannedPut> AllOf(RequestOpKind kind, ReadOnlySpan<byte> request, ReadOnlyKv store)
    {
        var finder = new Finder([], store);
        RequestRanges.Walk(kind, request, ref finder);
        List<PlannedPut> puts = finder.Puts;
        if (puts.Count < 2)
            return puts;
        puts.Sort(static (left, right) =>
            left.Key.AsSpan().SequenceCompareTo(right.Key) is var order and not 0 ? order : right.Bytes.CompareTo(left.Bytes));
        return [.. puts.Where((put, at) => at == 0 || !put.Key.AsSpan().SequenceEqual(puts[at - 1].Key))];
    }

    private readonly record struct Finder(List<PlannedPut> Puts, ReadOnlyKv Store) : IRangeVisitor
    {
        public void Visit(in NamedRange range)
        {
            if (range.ValueBytes is not { } valueBytes)
                return;
            long bytes = range.KeepsValue ? Store.SizeOf(range.Key, []).LiveBytes : RecordOverheadBytes + range.Key.Length + valueBytes;
            Puts.Add(new PlannedPut(range.Key.ToArray(), bytes));
        }
    }
}

using Etcd.Protocol.Wire;
using Etcd.Store.Apply;

namespace Etcd.Api.Admission;

/// <summary>One key or range that a request names.</summary>
internal readonly ref struct NamedRange(ReadOnlySpan<byte> key, ReadOnlySpan<byte> rangeEnd)
{
    public ReadOnlySpan<byte> Key { get; } = key;

    /// <summary>As in a request: empty for one key.</summary>
    public ReadOnlySpan<byte> RangeEnd { get; } = rangeEnd;

    /// <summary>At most so many of its keys are collected, written or deleted.</summary>
    public long MaxKeys { get; init; } = long.MaxValue;

    /// <summary>Memory for each of them while the answer is made.</summary>
    public int BytesPerKey { get; init; }

    public bool IsDeleted { get; init; }

    /// <summary>The answer shows its pairs.</summary>
    public bool IsShown { get; init; }

    /// <summary>The size of the value that a put brings; null for other operations.</summary>
    public int? ValueBytes { get; init; }

    /// <summary>A put writes its present value again.</summary>
    public bool KeepsValue { get; init; }

    /// <summary>The response has its keys without their values.</summary>
    public bool IsKeysOnly { get; init; }

    /// <summary>It is read at a given revision.</summary>
    public bool IsPast { get; init; }
}

internal interface IRangeVisitor
{
    void Visit(in NamedRange range);
}

/// <summary>Finds the keys and ranges in a request that has not been checked yet; of a transaction, those of both branches.</summary>
internal static class RequestRanges
{
    // A revision and a record's place; to sort by more than the key, an element of the array that is sorted besides.
    private const int ListedBytes = 32, SortedBytes = 80;

    public static void Walk<TVisitor>(RequestOpKind kind, ReadOnlySpan<byte> request, ref TVisitor visitor)
        where TVisitor : struct, IRangeVisitor
    {
        try
        {
            Walk(kind, request, ref visitor, RequestCost.MaxTxnDepth);
        }
        catch (WireFormatException)
        {
            // The service reports what is wrong with it.
        }
    }

    private static void Walk<TVisitor>(RequestOpKind kind, ReadOnlySpan<byte> request, ref TVisitor visitor, int depthLeft)
        where TVisitor : struct, IRangeVisitor
    {
        switch (kind)
        {
            case RequestOpKind.Range:
                visitor.Visit(RangeOf(RangeRequestFields.Parse(request)));
                break;
            case RequestOpKind.Put:
                var put = PutRequestFields.Parse(request);
                visitor.Visit(new NamedRange(put.Key, [])
                {
                    ValueBytes = put.Value.Length,
                    KeepsValue = put.IgnoreValue,
                    IsShown = put.PreviousKeyValue,
                });
                break;
            case RequestOpKind.DeleteRange:
                var delete = DeleteRangeRequestFields.Parse(request);
                visitor.Visit(new NamedRange(delete.Key, delete.RangeEnd)
                {
                    BytesPerKey = delete.PreviousKeyValues ? ListedBytes : 0,
                    IsDeleted = true,
                    IsShown = delete.PreviousKeyValues,
                });
                break;
            case RequestOpKind.Txn when depthLeft > 0:
                var txn = TxnRequestFields.Parse(request);
                foreach (ReadOnlySpan<byte> element in txn.Compares)
                {
                    var compare = CompareFields.Parse(element);
                    visitor.Visit(new NamedRange(compare.Key, compare.RangeEnd) { MaxKeys = 0 });
                }
                WalkBranch(txn.Success, ref visitor, depthLeft - 1);
                WalkBranch(txn.Failure, ref visitor, depthLeft - 1);
                break;
        }
    }

    private static void WalkBranch<TVisitor>(RepeatedField operations, ref TVisitor visitor, int depthLeft)
        where TVisitor : struct, IRangeVisitor
    {
        foreach (ReadOnlySpan<byte> element in operations)
        {
            var operation = RequestOpFields.Parse(element);
            Walk(operation.Kind, operation.Request, ref visitor, depthLeft);
        }
    }

    private static NamedRange RangeOf(RangeRequestFields range) => new(range.Key, range.RangeEnd)
    {
        MaxKeys = range.CountOnly ? 0 : range.StopsAtLimit ? range.Limit : long.MaxValue,
        BytesPerKey = range.SortTarget is SortTarget.Key ? ListedBytes : SortedBytes,
        IsShown = true,
        IsKeysOnly = range.KeysOnly,
        IsPast = range.Revision > 0,
    };
}

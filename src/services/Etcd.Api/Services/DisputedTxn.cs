using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Etcd.Protocol.Rpc;
using Etcd.Protocol.Wire;
using Google.Protobuf;

namespace Etcd.Api.Services;

/// <summary>A writing transaction that a member of Go's etcd might apply differently (docs/adr/0080-one-entry-one-result.md). These are
/// rare, so they are decoded into objects.</summary>
internal sealed class DisputedTxn
{
    private readonly TxnRequest _txn;

    private DisputedTxn(TxnRequest txn) => _txn = txn;

    /// <summary>Whether a put keeps the value or the lease of a key that an earlier delete without an end has removed. Go's etcd overlooks
    /// that in its check for duplicate keys, and crashes when it applies the entry.</summary>
    public bool KeepsDeletedKey => PutsKeyFrom(_txn, static put => put.IgnoreValue || put.IgnoreLease, deletedFrom: null, out _);

    /// <summary>Whether any put follows such a delete. Go's etcd loses that key at a compaction of this very revision.</summary>
    public bool PutsDeletedKey => PutsKeyFrom(_txn, static _ => true, deletedFrom: null, out _);

    /// <param name="request">A valid TxnRequest.</param>
    /// <returns>Null if all releases agree about it.</returns>
    public static DisputedTxn? Find(ReadOnlySpan<byte> request)
    {
        if (!IsSuspect(request))
            return null;
        // The validation has limited the depth, and allows more than the parser does by default.
        using var input = CodedInputStream.CreateWithLimits(new MemoryStream(request.ToArray()), int.MaxValue, int.MaxValue);
        return new(TxnRequest.Parser.ParseFrom(input));
    }

    /// <summary>Whether a parsed range_end is in the encoding with a length of 0, which protobuf allows an encoder to write. In an entry,
    /// Go's etcd before 3.7 takes that for all keys from the first on. Encoding the request again drops the field.</summary>
    public static bool IsEmptyButPresent(ReadOnlySpan<byte> end) => end.IsEmpty && !Unsafe.IsNullRef(ref MemoryMarshal.GetReference(end));

    /// <summary>Encodes it with each reversed range ending at its own key, which is just as empty. Whether Go's etcd permits a reversed
    /// range depends on the shape of the user's tree of permissions.</summary>
    public byte[] EncodeForLog()
    {
        ReplaceReversedRanges(_txn);
        return _txn.ToByteArray();
    }

    private static bool IsSuspect(ReadOnlySpan<byte> request)
    {
        TxnRequestFields txn = TxnRequestFields.Parse(request);
        foreach (ReadOnlySpan<byte> encoded in txn.Compares)
        {
            if (CompareFields.Parse(encoded) is var compare && IsOdd(compare.Key, compare.RangeEnd))
                return true;
        }
        return IsSuspect(txn.Success) || IsSuspect(txn.Failure);
    }

    private static bool IsSuspect(RepeatedField branch)
    {
        foreach (ReadOnlySpan<byte> encoded in branch)
        {
            RequestOpFields operation = RequestOpFields.Parse(encoded);
            bool isSuspect = operation.Kind switch
            {
                RequestOpKind.Range => RangeRequestFields.Parse(operation.Request) is var range && IsOdd(range.Key, range.RangeEnd),
                RequestOpKind.DeleteRange => DeleteRangeRequestFields.Parse(operation.Request) is var delete
                    && (delete.RangeEnd is [0] || IsOdd(delete.Key, delete.RangeEnd)),
                RequestOpKind.Txn => IsSuspect(operation.Request),
                _ => false,
            };
            if (isSuspect)
                return true;
        }
        return false;
    }

    private static bool IsOdd(ReadOnlySpan<byte> key, ReadOnlySpan<byte> end) => IsReversed(key, end) || IsEmptyButPresent(end);

    private static bool IsReversed(ReadOnlySpan<byte> key, ReadOnlySpan<byte> end) =>
        end is not ([] or [0]) && end.SequenceCompareTo(key) < 0;

    private static IEnumerable<RequestOp> OperationsOf(TxnRequest txn) => txn.Success.Concat(txn.Failure);

    private static void ReplaceReversedRanges(TxnRequest txn)
    {
        static ByteString EndOf(ByteString key, ByteString end) => IsReversed(key.Span, end.Span) ? key : end;

        foreach (Compare compare in txn.Compare)
            compare.RangeEnd = EndOf(compare.Key, compare.RangeEnd);
        foreach (RequestOp operation in OperationsOf(txn))
        {
            if (operation.RequestRange is { } range)
                range.RangeEnd = EndOf(range.Key, range.RangeEnd);
            else if (operation.RequestDeleteRange is { } delete)
                delete.RangeEnd = EndOf(delete.Key, delete.RangeEnd);
            else if (operation.RequestTxn is { } nested)
                ReplaceReversedRanges(nested);
        }
    }

    /// <param name="deletedFrom">The key from which on all may be deleted before this transaction; null for none.</param>
    /// <param name="afterwards">The same after it.</param>
    private static bool PutsKeyFrom(TxnRequest txn, Func<PutRequest, bool> counts, ByteString? deletedFrom, out ByteString? afterwards)
    {
        afterwards = deletedFrom;
        foreach (IEnumerable<RequestOp> branch in (IEnumerable<RequestOp>[])[txn.Success, txn.Failure])
        {
            ByteString? from = deletedFrom;
            foreach (RequestOp operation in branch)
            {
                if (operation.RequestDeleteRange is { RangeEnd.Span: [0] } delete)
                    from = Lower(from, delete.Key);
                if (operation.RequestPut is { } put && counts(put) && Lower(from, put.Key) == from)
                    return true;
                if (operation.RequestTxn is { } nested && PutsKeyFrom(nested, counts, from, out from))
                    return true;
            }
            afterwards = Lower(afterwards, from);
        }
        return false;
    }

    private static ByteString? Lower(ByteString? left, ByteString? right) =>
        left is null || (right is not null && right.Span.SequenceCompareTo(left.Span) < 0) ? right : left;
}

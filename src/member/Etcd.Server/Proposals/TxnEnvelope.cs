using Etcd.Protocol.Requests;
using Etcd.Protocol.Rpc;
using Etcd.Protocol.Wire;
using Etcd.Server.Capabilities;

namespace Etcd.Server.Proposals;

/// <summary>Nests a transaction in another one, so that older releases of Go's etcd reject it whenever this server does, whatever has
/// overtaken it on its way into the log (docs/adr/0080-one-entry-one-result.md).</summary>
/// <remarks><code>
/// txn { success: [ the client's transaction ], failure: [ one of its writes ] }
/// </code>
/// Those releases skip the ranges at the top level of another member's transaction, but check the revisions of nested ones. They check
/// the caller and the NOSPACE alarm only at the top level, but there in both branches. Without comparisons, the failure branch never
/// runs.</remarks>
internal static class TxnEnvelope
{
    /// <param name="request">A valid TxnRequest.</param>
    public static bool IsNeeded(ReadOnlySpan<byte> request, Func<Dispute, Dissent> dissentOn)
    {
        TxnRequestFields txn = TxnRequestFields.Parse(request);
        return IsNeeded(txn.Success, dissentOn) || IsNeeded(txn.Failure, dissentOn);
    }

    /// <param name="request">A valid TxnRequest.</param>
    public static byte[] Wrap(ReadOnlySpan<byte> request)
    {
        // A put is preferred, because only a put has a cost.
        byte[] write = RequestOpFields.FindInTxn(request, RequestOpKind.Put, static _ => true) is { IsEmpty: false } put
            ? Field((int)RequestOpKind.Put, Field(PutRequest.KeyFieldNumber, PutRequestFields.Parse(put).Key))
            : RequestOpFields.FindInTxn(request, RequestOpKind.DeleteRange, static _ => true) is { IsEmpty: false } delete
                ? Field((int)RequestOpKind.DeleteRange, delete)
                : [];
        byte[] success = Field(TxnRequest.SuccessFieldNumber, Field((int)RequestOpKind.Txn, request));
        return write.Length == 0 ? success : [.. success, .. Field(TxnRequest.FailureFieldNumber, write)];
    }

    /// <summary>Every release that overlooks rights in a nested transaction also overlooks its cost.</summary>
    private static bool IsNeeded(RepeatedField branch, Func<Dispute, Dissent> dissentOn)
    {
        foreach (ReadOnlySpan<byte> encoded in branch)
        {
            RequestOpFields operation = RequestOpFields.Parse(encoded);
            Dispute? dispute = operation.Kind switch
            {
                RequestOpKind.Txn => Dispute.NestedCost,
                RequestOpKind.Range when RangeRequestFields.Parse(operation.Request).Revision != 0 => Dispute.FailedRead,
                _ => null,
            };
            if (dispute is not null && dissentOn(dispute) != Dissent.None)
                return true;
        }
        return false;
    }

    private static byte[] Field(int number, ReadOnlySpan<byte> value)
    {
        byte[] field = new byte[WireWriter.BytesFieldSize(number, value.Length)];
        new WireWriter(field).WriteField(number, value);
        return field;
    }
}

using Etcd.Protocol.Errors;
using Etcd.Protocol.Wire;
using Etcd.Store.Auth;
using Etcd.Store.Lease;

namespace Etcd.Store.Apply;

/// <summary>Which rights a key-value request needs (docs/formats/api.md#rights). Requests are encoded and well-formed.</summary>
/// <remarks>Used where requests are applied, on every member, and by a member that serves a read.</remarks>
public static class KeyPermissions
{
    public static EtcdError? CheckRange(AuthView auth, Identity identity, ReadOnlySpan<byte> request)
    {
        RangeRequestFields range = RangeRequestFields.Parse(request);
        return auth.CheckRead(identity, range.Key, range.RangeEnd);
    }

    public static EtcdError? CheckPut(AuthView auth, Identity identity, ReadOnlySpan<byte> request, ReadOnlyLeases leases)
    {
        PutRequestFields put = PutRequestFields.Parse(request);
        EtcdError? refusal = auth.CheckWrite(identity, put.Key, default);
        // Who puts a key on a lease can make others' keys vanish with it.
        if (refusal is null && put.Lease != 0)
            refusal = CheckLease(auth, identity, put.Lease, leases);
        if (refusal is null && put.PreviousKeyValue)
            refusal = auth.CheckRead(identity, put.Key, default);
        return refusal;
    }

    public static EtcdError? CheckDeleteRange(AuthView auth, Identity identity, ReadOnlySpan<byte> request)
    {
        DeleteRangeRequestFields delete = DeleteRangeRequestFields.Parse(request);
        return auth.CheckWrite(identity, delete.Key, delete.RangeEnd)
            ?? (delete.PreviousKeyValues ? auth.CheckRead(identity, delete.Key, delete.RangeEnd) : null);
    }

    /// <summary>Both branches are checked, whichever will be taken.</summary>
    /// <exception cref="WireFormatException">Nested deeper than <see cref="RequestCost.MaxTxnDepth"/>.</exception>
    public static EtcdError? CheckTxn(AuthView auth, Identity identity, ReadOnlySpan<byte> request, ReadOnlyLeases leases) =>
        CheckTxn(auth, identity, request, leases, RequestCost.MaxTxnDepth);

    /// <summary>Checks the caller's right to all keys of a lease. An unknown lease needs none.</summary>
    /// <param name="write">True to renew or revoke the lease, or to put a key on it; false to list it.</param>
    public static EtcdError? CheckLease(AuthView auth, Identity identity, long leaseId, ReadOnlyLeases leases, bool write = true) =>
        auth.CheckAdmin(identity) is not null && leases.FirstKeyOutside(leaseId, auth.RangesOf(identity, write)) is { } key
            ? auth.Check(identity, key, default, write)
            : null;

    private static EtcdError? CheckTxn(AuthView auth, Identity identity, ReadOnlySpan<byte> request, ReadOnlyLeases leases, int depthLeft)
    {
        RequestCost.CheckDepth(depthLeft);
        TxnRequestFields txn = TxnRequestFields.Parse(request);
        foreach (ReadOnlySpan<byte> element in txn.Compares)
        {
            CompareFields compare = CompareFields.Parse(element);
            if (auth.CheckRead(identity, compare.Key, compare.RangeEnd) is { } refusal)
                return refusal;
        }
        return CheckBranch(auth, identity, txn.Success, leases, depthLeft) ?? CheckBranch(auth, identity, txn.Failure, leases, depthLeft);
    }

    private static EtcdError? CheckBranch(AuthView auth, Identity identity, RepeatedField operations, ReadOnlyLeases leases, int depthLeft)
    {
        foreach (ReadOnlySpan<byte> operation in operations)
        {
            RequestOpFields op = RequestOpFields.Parse(operation);
            EtcdError? refusal = op.Kind switch
            {
                RequestOpKind.Range => CheckRange(auth, identity, op.Request),
                // Compat: versions before 3.4.44, 3.5.30 and 3.6.11 overlook prev_kv and the lease of a put in a transaction
                // (CVE-2026-44283), and those before 3.4.42, 3.5.28 and 3.6.9 nested transactions (CVE-2026-33343).
                RequestOpKind.Put => CheckPut(auth, identity, op.Request, leases),
                RequestOpKind.DeleteRange => CheckDeleteRange(auth, identity, op.Request),
                RequestOpKind.Txn => CheckTxn(auth, identity, op.Request, leases, depthLeft - 1),
                _ => null,
            };
            if (refusal is not null)
                return refusal;
        }
        return null;
    }
}

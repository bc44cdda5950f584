using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Store.Auth;
using Etcd.Store.Lease;
using Etcd.Store.Mvcc;
using Etcd.Store.V2;

namespace Etcd.Server;

/// <summary>Whether the member has memory for more data (docs/limits.md#memory). Thread-safe.</summary>
internal sealed class DataMemory
{
    /// <summary>Such writes are how large values leave the history of the v2 store, so that history must not keep them out.</summary>
    private const int SmallV2WriteBytes = 8 << 10;

    private readonly MvccStore _kv;
    private readonly Lessor _leases;
    private readonly AuthStore _auth;
    private readonly V2Store _v2;
    private readonly MemberOptions _options;

    public DataMemory(MvccStore kv, Lessor leases, AuthStore auth, V2Store v2, MemberOptions options)
    {
        (_kv, _leases, _auth, _v2, _options) = (kv, leases, auth, v2, options);
        options.DataClaim?.Count = () => Bytes;
    }

    public bool IsFull => Bytes > _options.MaxDataBytes || _options.DataClaim is { IsExhausted: true };

    // Without the history of the v2 store, which grows by deleting.
    private long Bytes => _kv.IndexBytes + _leases.Bytes + _auth.Bytes + _v2.TreeBytes;

    /// <returns>Null if there is room for it.</returns>
    public EtcdError? RefusalOf(Request v2Request)
    {
        if (v2Request.Method is not ("PUT" or "POST"))
            return null;
        long added = v2Request.Refresh ? V2Sizes.OfRefresh(v2Request.Path, _v2.ValueOf(v2Request.Path)) : V2Sizes.OfWrite(v2Request.Path, v2Request.Val);
        if (added > SmallV2WriteBytes)
            added += _v2.HistoryBytes;
        else if (v2Request.Refresh)
            return null; // Locks and leaders stay, also on a full member.
        if (_v2.TreeBytes + added > V2Sizes.MaxBytes)
            return EtcdError.V2StoreFull;
        return IsFull || Bytes + added > _options.MaxDataBytes ? EtcdError.V2MemoryFull : null;
    }
}

using System.Runtime.CompilerServices;
using Etcd.Api.Pipeline;
using Etcd.Api.Services;
using Etcd.Grpc.Server;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Wire;
using Etcd.Store.Apply;

namespace Etcd.Api.Sharing;

/// <summary>Decides whether there is room for a request that adds keys or a lease: in the caller's share, in the quotas of its prefixes,
/// and in the member. A rejection by the first two raises no alarm, so they come first.</summary>
internal sealed class WriteGate(UserShares shares, PrefixQuotas quotas, SpaceGuard space, Callers callers)
{
    /// <param name="kind">Null for a lease.</param>
    /// <param name="costBytes">From <see cref="RequestCost"/>; 0 for a request that always may.</param>
    /// <param name="claims">For <see cref="ProposeAsync"/>.</param>
    public EtcdError? Check(Call call, RequestOpKind? kind, ReadOnlySpan<byte> request, long costBytes, out List<Claim>? claims)
    {
        (claims, Claim? ofUser) = (null, null);
        if (costBytes == 0)
            return null;
        EtcdError? rejection = (kind is { } writes ? quotas.Check(writes, request, ref claims) : null)
            ?? (call.Caller is { } caller && space.HasRoom ? shares.Check(caller.Name, kind, request, costBytes, out ofUser) : null);
        if (ofUser is { } claim)
            (claims ??= []).Add(claim);
        return rejection ?? space.Check(costBytes);
    }

    /// <summary>Proposes an admitted request. Its claims count until it has ended.</summary>
    public ValueTask<ApplyResult> ProposeAsync(ServerCall call, RequestKind kind, ReadOnlyMemory<byte> request, List<Claim>? claims) =>
        claims is null ? callers.ProposeAsync(call, kind, request) : ProposeCountedAsync(call, kind, request, claims);

    public ValueTask<ApplyResult> GrantAsync(ServerCall call, Protocol.Rpc.LeaseGrantRequest request, List<Claim>? claims) =>
        ProposeAsync(call, RequestKind.LeaseGrant, UnknownFields.EncodeKnown(request), claims);

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<ApplyResult> ProposeCountedAsync(ServerCall call, RequestKind kind, ReadOnlyMemory<byte> request, List<Claim> claims)
    {
        claims.ForEach(static claim => claim.Counter.Add(claim.Bytes, claim.Keys));
        try
        {
            return await callers.ProposeAsync(call, kind, request);
        }
        finally
        {
            claims.ForEach(static claim => claim.Counter.Add(-claim.Bytes, -claim.Keys));
        }
    }
}

using System.Numerics;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;

namespace Etcd.Client;

/// <summary>One put with a lease of its own.</summary>
/// <remarks>The client chooses the lease's id: 31 random bits, then 32 bits of a checksum of those and the key. So it can revoke a lease
/// whose grant got no response, and the next put of the key can tell this lease from one that a session or another program owns.</remarks>
internal sealed class ExpiringPut(KvClient kv, LeaseClient leases, PutRequest put, long ttlSeconds)
{
    // How long the caller waits for a cleanup. The rest happens in the background.
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(1);

    public async Task<PutResponse> RunAsync(CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        put.Lease = LeaseId(Random.Shared.Next(1, int.MaxValue));
        bool isGranted = false;
        PutResponse response;
        try
        {
            await GrantAsync(cancellationToken).ConfigureAwait(false);
            isGranted = true;
            response = await PutAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (Exception problem) when (problem is EtcdClientException or OperationCanceledException)
        {
            bool isRejected = problem is EtcdClientException { MayHaveBeenCarriedOut: false };
            await CleanUpAsync(isGranted && !isRejected ? RevokeUnlessWrittenAsync : limit => leases.RevokeAsync(put.Lease, limit))
                .ConfigureAwait(false);
            throw;
        }
        if (response.PrevKv is { Lease: > 0 and long former } && former != put.Lease && former == LeaseId((int)(former >> 32)))
            await CleanUpAsync(limit => RevokeIfEmptyAsync(former, limit)).ConfigureAwait(false);
        response.PrevKv = null;
        return response;
    }

    private static async Task CleanUpAsync(Func<CancellationToken, Task> cleanup) =>
        await LeaseCleanup.RunAsync(cleanup).WaitAsync(s_patience).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private long LeaseId(int random)
    {
        uint checksum = BitOperations.Crc32C(uint.MaxValue, (uint)random);
        foreach (byte each in put.Key.Span)
            checksum = BitOperations.Crc32C(checksum, each);
        return ((long)random << 32) | checksum;
    }

    private async Task GrantAsync(CancellationToken cancellationToken)
    {
        try
        {
            await leases.GrantAsync(ttlSeconds, put.Lease, cancellationToken).ConfigureAwait(false);
        }
        catch (EtcdClientException problem) when (problem.Is(EtcdError.LeaseExists))
        {
            // An earlier attempt has been carried out.
        }
    }

    private async Task<PutResponse> PutAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await kv.PutAsync(new PutRequest(put) { PrevKv = true }, cancellationToken).ConfigureAwait(false);
        }
        catch (EtcdClientException problem) when (problem.Is(EtcdError.PermissionDenied))
        {
            // The previous value needs the permission to read, which a plain put does not.
            return await kv.PutAsync(put, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>After a put with an unknown outcome. If it has replaced the old value, a revocation would leave neither value.</summary>
    private async Task RevokeUnlessWrittenAsync(CancellationToken cancellationToken)
    {
        // A read would overtake a put that is in the log and not yet committed. A grant goes through the log after it.
        await GrantAsync(cancellationToken).ConfigureAwait(false);
        Compare isWritten = Condition.Lease(put.Key, Compare.Types.CompareResult.Equal, put.Lease);
        // Without a read, a member that lags would compare with its own state.
        RequestOp read = Operation.Range(new RangeRequest { Key = put.Key, CountOnly = true });
        if (!(await kv.Txn().If(isWritten).Then(read).CommitAsync(cancellationToken).ConfigureAwait(false)).Succeeded)
            await leases.RevokeAsync(put.Lease, cancellationToken).ConfigureAwait(false);
    }

    // A program may have read the lease from the key and attached keys to it, this one too.
    private async Task RevokeIfEmptyAsync(long lease, CancellationToken cancellationToken)
    {
        if (!await leases.HasKeysAsync(lease, cancellationToken).ConfigureAwait(false))
            await leases.RevokeAsync(lease, cancellationToken).ConfigureAwait(false);
    }
}

using Etcd.Protocol.Rpc;

namespace Etcd.Client;

/// <summary>Software transactional memory: reads and writes that take effect together, or are repeated.</summary>
public static class Stm
{
    /// <summary>Runs <paramref name="apply"/> until no key that it read (and, with some isolation levels, wrote) was changed by others in the
    /// meantime. Then its writes are committed.</summary>
    /// <param name="apply">May run several times, on the caller's synchronization context; must have no effect outside the
    /// transaction.</param>
    public static async Task<TxnResponse> RunAsync(
        EtcdClient client, StmIsolation isolation, Func<StmTransaction, CancellationToken, Task> apply, CancellationToken cancellationToken = default)
    {
        // A failed commit returns the current values of all keys that were read. The next run uses them.
        Dictionary<string, RangeResponse> prefetched = [];
        while (true)
        {
            var transaction = new StmTransaction(client, isolation, prefetched);
            await apply(transaction, cancellationToken).ConfigureAwait(continueOnCapturedContext: true);
            TxnResponse response = await transaction.CommitAsync(cancellationToken).ConfigureAwait(continueOnCapturedContext: true);
            if (response.Succeeded)
                return response;
            prefetched = transaction.Prefetched(response);
        }
    }
}

/// <summary>What other writers may change between a transaction's reads and its commit.</summary>
public enum StmIsolation
{
    /// <summary>All reads are from one revision, and neither read nor written keys have changed since.</summary>
    SerializableSnapshot,

    /// <summary>All reads are from one revision, and read keys have not changed since.</summary>
    Serializable,

    /// <summary>Read keys have not changed since each was read.</summary>
    RepeatableReads,

    /// <summary>Reads see committed values; nothing is checked.</summary>
    ReadCommitted,
}

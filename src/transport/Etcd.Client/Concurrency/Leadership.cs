using Etcd.Protocol.Kv;

namespace Etcd.Client;

/// <summary>Runs work while this process is the leader. A leadership is a lock whose key has a value.</summary>
internal static class Leadership
{
    public static async Task RunAsync(
        EtcdClient client, string name, Func<IEtcdOwnership, CancellationToken, Task> work, LeaderOptions options,
        CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(work);
        var queue = new LockQueue(client, name, options);
        while (true)
        {
            // The lease stays alive until the work has ended, so that the next leader does not overlap with a slow shutdown.
            HeldLock held = await queue.AcquireAsync(cancellationToken).ConfigureAwait(continueOnCapturedContext: true);
            await using var releasing = held.ConfigureAwait(continueOnCapturedContext: true);
            using var leading = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, held.Lost);
            try
            {
                leading.Token.ThrowIfCancellationRequested();
                await work(held, leading.Token).ConfigureAwait(continueOnCapturedContext: true);
                if (!held.Lost.IsCancellationRequested)
                    return;
            }
            catch (Exception problem)
                when (held.Lost.IsCancellationRequested && problem is OperationCanceledException or EtcdClientException)
            {
                // The loss has ended the work.
            }
        }
    }

    public static async Task<string?> FindAsync(EtcdClient client, string name, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(name);
        KeyRange all = KeyRange.Prefix(name + "/");
        IEnumerable<KeyValue> candidates =
            LockQueue.Contenders(await client.Kv.RangeAsync(all, cancellationToken).ConfigureAwait(false), all);
        return candidates.MinBy(static pair => pair.CreateRevision)?.ValueAsString();
    }
}

using Etcd.Protocol.Errors;
using Etcd.Server.Applying;
using Etcd.Server.Storage;

namespace Etcd.Server.Reads;

/// <summary>A read barrier that also waits for this member's log. A member may serve ahead of its disk, so a linearizable read does not
/// show that it could be part of a quorum. Thread-safe.</summary>
internal sealed class SavedBarrier(
    Func<CancellationToken, ValueTask> readBarrier, AppliedPosition applied, LogInbox log, TimeSpan timeout, TimeProvider clock)
{
    /// <summary>Returns when all that was committed before the call is applied and saved here.</summary>
    /// <exception cref="EtcdException">There is no quorum, or the disk has not responded in time.</exception>
    public async ValueTask WaitAsync(CancellationToken cancellationToken)
    {
        long began = clock.GetTimestamp();
        await readBarrier(cancellationToken);
        if (!await log.WaitUntilSavedAsync(applied.Index, timeout - clock.GetElapsedTime(began), clock, cancellationToken))
            throw new EtcdException(EtcdError.Timeout);
    }
}

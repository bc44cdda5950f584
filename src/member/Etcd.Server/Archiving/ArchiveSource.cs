using Etcd.Archive.Format;
using Etcd.Protocol.Errors;
using Etcd.Server.Applying;
using Etcd.Server.Loop;
using Etcd.Server.Snapshots;
using Etcd.Store;

namespace Etcd.Server.Archiving;

/// <summary>What the archive takes from its member: the state between two entries, and whether it is current. Thread-safe.</summary>
internal sealed class ArchiveSource(
    ulong memberId, ulong clusterId, StoreRooms rooms, ApplyInbox apply, AppliedPosition applied, RaftView view,
    DataMemory memory, Func<CancellationToken, ValueTask> readBarrier, TimeProvider clock)
{
    /// <summary>A mark is late by this much while the cluster has lost its quorum and does not know yet.</summary>
    private static readonly TimeSpan s_confirmationLimit = TimeSpan.FromMilliseconds(500);

    public ulong MemberId => memberId;

    public ulong ClusterId => clusterId;

    public StoreRooms Rooms => rooms;

    public long StateBytes => memory.Bytes;

    public ulong AppliedIndex => applied.Index;

    /// <returns>True if everything that was committed before the call is applied here.</returns>
    public async Task<bool> ConfirmAsync(CancellationToken cancellationToken)
    {
        if (view.LeaderId == 0)
            return false;
        using var deadline = new CancellationTokenSource(s_confirmationLimit, clock);
        try
        {
            await readBarrier(deadline.Token);
            return true;
        }
        catch (Exception unconfirmed) when (unconfirmed is EtcdException or OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            return false;
        }
    }

    /// <summary>Runs <paramref name="capture"/> on the apply thread, with a mark of that moment.</summary>
    /// <returns>Null while the member replays entries that its database has already: index and revision do not belong together.</returns>
    public Task<T?> CaptureAsync<T>(Func<Mark, T> capture, CancellationToken cancellationToken)
        where T : class
    {
        return BetweenEntries.CaptureAsync(apply, CaptureIfSettled, TaskCreationOptions.None, cancellationToken);

        T? CaptureIfSettled()
        {
            DateTimeOffset now = clock.GetUtcNow();
            return AppliedState.IsSettled(rooms, applied) ? capture(new Mark(applied.Index, rooms.Mvcc.AppliedRevision, now, now)) : null;
        }
    }
}

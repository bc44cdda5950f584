using Etcd.Foundation.Logging;
using Etcd.Server.Applying;
using Etcd.Server.Peers;
using Etcd.Server.Snapshots;
using Etcd.Store;

namespace Etcd.Server.Repairing;

/// <summary>Gives this member's state to another one whose database is damaged, one at a time. Thread-safe.</summary>
internal sealed class RepairSource(
    StoreRooms rooms, ApplyInbox apply, AppliedPosition applied, Connections connections, DamageWatch damage,
    Func<CancellationToken, ValueTask> readBarrier, TimeProvider clock, Logger log)
{
    private int _isSending;

    /// <inheritdoc cref="IPeerAnswers.ConditionAsync"/>
    public async ValueTask<DatabaseCondition> ConditionAsync(CancellationToken cancellationToken)
    {
        await readBarrier(cancellationToken);
        return damage.IsDamaged ? DatabaseCondition.Damaged
            : Volatile.Read(ref _isSending) == 1 ? DatabaseCondition.Sending
            : DatabaseCondition.Sound;
    }

    /// <inheritdoc cref="IPeerAnswers.SendDatabaseAsync"/>
    public async Task SendAsync(ulong memberId, Stream target, CancellationToken cancellationToken)
    {
        // A member asks before it starts raft. So while all members run, nobody gets the database by naming one of them.
        if (rooms.Cluster.Current.Find(memberId) is null || connections.IsConnected(memberId, TimeSpan.Zero))
            throw new PeerCallException($"{memberId:x} is not a member that has stopped");
        if (Interlocked.Exchange(ref _isSending, 1) == 1)
            throw new PeerCallException("another member is being repaired");
        try
        {
            await readBarrier(cancellationToken); // The state then has all that the other member has ever applied.
            using AppliedState state = await CaptureAsync(cancellationToken);
            log.Warn(
                "sending the database to a member that repairs its own", LogField.Hex("remote-peer-id", memberId),
                ("snapshot-index", state.Metadata.Index), ("bytes", state.Database.Length));
            await WriteAsync(state, target, cancellationToken);
        }
        finally
        {
            Volatile.Write(ref _isSending, 0);
        }
    }

    private async Task WriteAsync(AppliedState state, Stream target, CancellationToken cancellationToken)
    {
        using var transfer = new DatabaseTransfer(target, clock, cancellationToken);
        await transfer.WriteHeadAsync(new TransferHead(state.Metadata, state.Revision, state.Document.Length, state.Database.Length));
        foreach (ReadOnlyMemory<byte> piece in state.Document.Pieces())
            await transfer.WriteAsync(piece);
        byte[] chunk = new byte[DatabaseTransfer.ChunkBytes];
        for (int read; (read = state.Database.Read(chunk)) > 0;)
            await transfer.WriteAsync(chunk.AsMemory(0, read));
        await transfer.WriteEndAsync();
    }

    private async Task<AppliedState> CaptureAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await BetweenEntries.CaptureAsync(apply, Capture, TaskCreationOptions.RunContinuationsAsynchronously, cancellationToken);
        }
        catch (IOException failure)
        {
            throw new PeerCallException(failure.Message, failure);
        }
    }

    private AppliedState Capture() => !damage.IsDamaged && AppliedState.IsSettled(rooms, applied)
        ? AppliedState.Capture(rooms, applied)
        : throw new IOException("this member has no database to give");
}

using Etcd.Foundation;
using Etcd.Foundation.Logging;
using Etcd.Protocol.Raft;
using Etcd.Server.Applying;
using Etcd.Server.Capabilities;
using Etcd.Server.Feed;
using Etcd.Server.Loop;
using Etcd.Server.Peers;
using Etcd.Store;
using Etcd.Store.Backend;

namespace Etcd.Server.Snapshots;

/// <summary>Sends a snapshot when raft asks for one: takes the state as it is applied now, and hands it to the network
/// (docs/formats/peer.md#snapshot-transfer).</summary>
/// <remarks>The index that raft asked for only says that one is needed. Between entries the database, the members and the v2
/// store agree, so the snapshot is taken on the apply thread; it is sent by the network, from a view of the database that
/// later writes do not touch.</remarks>
internal sealed class SnapshotSender(
    StoreRooms rooms, IPeerNetwork network, ApplyInbox apply, AppliedPosition applied, AppliedFeed feed, LoopInbox raft,
    ClusterCapabilities capabilities, TimeProvider clock, Logger log)
{
    /// <summary>How long the entries that follow a snapshot are kept after its arrival, because its receiver needs them next.</summary>
    private static readonly TimeSpan s_holdAfterArrival = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan s_warningInterval = TimeSpan.FromMinutes(1);

    private const int CopyBytes = 128 * 1024;

    // The receiver of a snapshot goes on with the entries that follow it. Raft reads them for it, so these subscriptions only keep them.
    private readonly List<(ulong MemberId, FeedSubscription Entries)> _transfers = [];
    private readonly Lock _lock = new();
    private long? _warnedAt;

    /// <summary>Lets the apply loop take the snapshot when it is between two entries. Any thread.</summary>
    /// <param name="wanted">Raft's Snap message.</param>
    public void Send(Message wanted)
    {
        // From raft's index, not that of the state that is sent: raft probes there first, and sends another snapshot if that entry is gone.
        FeedSubscription entries = feed.Subscribe(wanted.Snapshot!.Metadata.Index + 1);
        lock (_lock)
            _transfers.Add((wanted.To, entries));
        apply.Commands.Add(() =>
        {
            if (!TrySend(wanted))
                Ended(wanted.To, succeeded: false);
        });
    }

    /// <summary>A snapshot arrived, or did not. Once for each <see cref="Send"/>.</summary>
    public void Ended(ulong memberId, bool succeeded)
    {
        FeedSubscription entries;
        lock (_lock)
        {
            int oldest = _transfers.FindIndex(transfer => transfer.MemberId == memberId);
            Invariant.Holds(oldest >= 0, $"a snapshot to {memberId:x} ended that never began");
            entries = _transfers[oldest].Entries;
            _transfers.RemoveAt(oldest);
        }
        if (succeeded)
            ReleaseLater(entries);
        else
            entries.Dispose();
        raft.Tell(new LoopEvent.SnapshotSent(memberId, succeeded));
    }

    private void ReleaseLater(FeedSubscription entries)
    {
        ITimer? release = null;
        release = clock.CreateTimer(
            _ =>
            {
                entries.Dispose();
                release?.Dispose();
            },
            null, s_holdAfterArrival, Timeout.InfiniteTimeSpan);
    }

    private bool TrySend(Message wanted)
    {
        if (!AppliedState.IsSettled(rooms, applied))
            return false;
        if (rooms.Backend.Key is not null && !CanDecrypt(wanted.To))
            return false;
        AppliedState state;
        try
        {
            state = AppliedState.Capture(rooms, applied);
        }
        catch (IOException exception)
        {
            log.Warn("cannot take a snapshot for another member", LogField.Hex("to", wanted.To), LogField.Error(exception));
            return false;
        }
        Message message = wanted with { Snapshot = new Snapshot(state.Metadata, Data: default) };
        log.Info(
            "sending database snapshot", ("snapshot-index", state.Metadata.Index), LogField.Hex("remote-peer-id", wanted.To),
            ("bytes", state.Database.Length));
        network.SendSnapshot(new OutgoingSnapshot(
            message, state.Document, state.Database.Length, (target, token) => CopyAsync(state.Database, target, token), state.Dispose));
        return true;
    }

    // Go's etcd would put the file in the place of its database, and then exit at every start.
    private bool CanDecrypt(ulong memberId)
    {
        bool? supports = capabilities.Supports(memberId, Feature.Encryption);
        if (supports == false && (_warnedAt is not { } last || clock.GetElapsedTime(last) >= s_warningInterval))
        {
            _warnedAt = clock.GetTimestamp();
            log.Error(
                "a member needs a snapshot, and its program cannot read an encrypted one", LogField.Hex("remote-peer-id", memberId),
                ("fix", "run this program on that member, with --encryption-key"));
        }
        return supports == true;
    }

    private static async Task CopyAsync(BackendSnapshot database, Stream target, CancellationToken cancellationToken)
    {
        byte[] chunk = new byte[CopyBytes];
        int read;
        while ((read = database.Read(chunk)) > 0)
            await target.WriteAsync(chunk.AsMemory(0, read), cancellationToken);
    }
}

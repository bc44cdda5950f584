using Etcd.Foundation;
using Etcd.Foundation.FailPoints;
using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Protocol.Raft;
using Etcd.Store;
using Etcd.Store.Apply;
using Etcd.Wal.Snapshots;

namespace Etcd.Server.Snapshots;

/// <summary>Replaces this member's state with a received snapshot.</summary>
/// <remarks>The order is fixed (docs/formats/disk.md#order-of-durable-writes). The database file arrives before raft learns of the
/// snapshot. <see cref="Storage.LogWriter"/> then makes the .snap file, its log record and the hard state durable. Only then does this
/// class rename the file to the database's name. After a crash in between, the next boot finds the record and the file, and finishes the
/// job.</remarks>
internal sealed class SnapshotInstaller(
    IFileSystem files, StoreRooms rooms, StateMachine machine, SnapshotDirectory directory, SnapshotReceiver receiver, WorkMeter meter,
    TimeProvider clock, Logger log)
{
    /// <exception cref="CorruptException">The received database or document cannot be read.</exception>
    public void Install(Snapshot snapshot) => meter.Measure(MemberWork.SnapshotInstallation, () => Replace(snapshot));

    private void Replace(Snapshot snapshot)
    {
        SnapshotMetadata metadata = snapshot.Metadata;
        long started = clock.GetTimestamp();
        log.Info("applying snapshot", ("incoming-leader-snapshot-index", metadata.Index), ("incoming-leader-snapshot-term", metadata.Term));
        string received = directory.DatabasePath(metadata.Index);
        Invariant.Holds(files.FileExists(received), $"the database of snapshot {metadata.Index} is missing: {received}");
        FailPoint.Reach("applyBeforeOpenSnapshot");
        rooms.Mvcc.Reload(() =>
        {
            rooms.Backend.ReplaceDatabase(received, receiver.TakeKnownPages(metadata.Index));
            FailPoint.Reach("applyAfterOpenSnapshot");
            rooms.Leases.Reload();
            rooms.Auth.Reload(); // Before the keys: watchers must be checked against the rights that came with them.
        });
        rooms.Alarms.Reload();
        rooms.LoadSnapshot(metadata.Index, snapshot.Data);
        machine.DatabaseReplaced();
        log.Info(
            "applied snapshot",
            ("incoming-leader-snapshot-index", metadata.Index),
            ("incoming-leader-snapshot-term", metadata.Term),
            ("current-revision", rooms.Mvcc.CurrentRevision),
            ("took", clock.GetElapsedTime(started)));
    }
}

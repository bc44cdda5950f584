using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Threading;
using Etcd.Protocol.Raft;
using Etcd.Raft;
using Etcd.Server.Loop;
using Etcd.Server.Storage;
using Etcd.Store;
using Etcd.Store.V2;
using Etcd.Wal;
using Etcd.Wal.Snapshots;

namespace Etcd.Server.Snapshots;

/// <summary>Takes a snapshot every so many applied entries, so that a restart replays little and old log files can go.</summary>
/// <remarks>Order (docs/formats/disk.md#order-of-durable-writes): database commit, .snap file and its sync, WAL record and its sync, then
/// locks and memory are released. The state is captured on the apply thread, the file is written in the background; one at a
/// time.</remarks>
internal sealed class SnapshotKeeper(
    StoreRooms rooms, MemoryStorage storage, SnapshotDirectory directory, LogInbox logWriter, LoopInbox raft, LogLimits limits,
    MemberOptions options, MemberEnd end, Logger log)
{
    // The entries read at the start were appended at once. A snapshot before their end would count their bytes and not free them.
    private readonly ulong _replayEnd = storage.LastIndex;
    private readonly List<Func<ulong, bool>> _delays = [];
    private ulong _lastIndex;
    private long _lastBytes;
    private bool _dueAtOnce, _isRequested;
    private IBackgroundJob? _writing;
    private (SnapshotMetadata Position, V2Capture Document)? _captured;

    /// <summary>A snapshot of all applied entries is about to be written, so the next start will not read them. Apply thread.</summary>
    public event Action? Captured;

    /// <summary>The snapshot that the member started from. Before the first <see cref="Consider"/>.</summary>
    public void StartAt(ulong index) => (_lastIndex, _captured) = (index, null);

    /// <summary>A start reads only the entries after the last snapshot. Whoever needs earlier ones then has it written later.</summary>
    /// <param name="mustWait">Asked with the snapshot's index after each batch. A forced snapshot does not wait.</param>
    public void DelayWhile(Func<ulong, bool> mustWait) => _delays.Add(mustWait);

    /// <summary>The next <see cref="Consider"/> takes one whatever was applied since the last.</summary>
    public void Force() => _dueAtOnce = true;

    /// <summary>Makes one due, unless one is under way. It waits for <see cref="DelayWhile"/> like any other.</summary>
    public void Request() => _isRequested |= _captured is null && _writing is not { IsFinished: false };

    /// <summary>Apply thread, between batches: takes a snapshot if one is due.</summary>
    public void Consider(ulong appliedIndex, ulong appliedTerm)
    {
        bool isForced = _dueAtOnce;
        if (_captured is null || isForced)
            CaptureIfDue(appliedIndex, appliedTerm);
        if (_captured is not { } captured || (!isForced && MustWait(captured.Position.Index)))
            return;
        _captured = null;
        StartWriting(captured.Position, captured.Document);
    }

    /// <summary>Waits for a snapshot that is being written.</summary>
    public void Finish() => _writing?.Finish();

    private bool MustWait(ulong index) => _delays.Exists(mustWait => mustWait(index));

    private void CaptureIfDue(ulong appliedIndex, ulong appliedTerm)
    {
        // While entries that the database has are replayed, the membership may be ahead of them, and a snapshot would mix two states.
        if (appliedIndex < rooms.Backend.ConsistentIndex)
            return;
        bool isLogLarge = appliedIndex >= _replayEnd && storage.AppendedBytes - _lastBytes > limits.SnapshotBytes;
        bool isDue = _dueAtOnce || _isRequested || appliedIndex - _lastIndex > options.SnapshotCount || isLogLarge;
        if (_writing is { IsFinished: false } || appliedIndex <= _lastIndex || !isDue)
            return;
        _dueAtOnce = _isRequested = false;
        log.Info("triggering snapshot", ("local-member-applied-index", appliedIndex), ("local-member-snapshot-index", _lastIndex), ("local-member-snapshot-count", options.SnapshotCount));
        _lastIndex = appliedIndex;
        if (appliedIndex >= _replayEnd)
            _lastBytes = storage.AppendedBytes;
        _captured = (new SnapshotMetadata(rooms.Cluster.Current.ConfState, appliedIndex, appliedTerm), rooms.V2.Capture());
        Captured?.Invoke();
    }

    // A method of its own, so that only snapshots pay for the closure.
    private void StartWriting(SnapshotMetadata position, V2Capture document) =>
        _writing = options.Executor.Start(() => Write(position, document));

    private void Write(SnapshotMetadata position, V2Capture document)
    {
        try
        {
            if (!rooms.Backend.CommitNow())
            {
                log.Warn("skipped a snapshot: the disk has no room for the database commit");
                return;
            }
            directory.Save(position, document.Length, document.Pieces());
            logWriter.Snapshots.Add(new SnapshotRecord(
                new WalSnapshot(position.Index, position.Term, position.ConfState),
                () =>
                {
                    raft.Tell(new LoopEvent.SnapshotSaved(position));
                    directory.ReleaseDatabases(position.Index);
                    log.Info("saved snapshot", ("snapshot-index", position.Index));
                }));
        }
        catch (IOException full) when (DiskErrors.IsNoSpace(full))
        {
            log.Warn("skipped a snapshot: the disk has no room for its file", LogField.Error(full));
        }
        catch (IOException exception)
        {
            end.Fail(exception);
        }
    }
}

using Etcd.Foundation;
using Etcd.Foundation.FailPoints;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Threading;
using Etcd.Protocol.Raft;
using Etcd.Server.Loop;
using Etcd.Server.Workers;
using Etcd.Wal;
using Etcd.Wal.Snapshots;

namespace Etcd.Server.Storage;

/// <summary>The loop that owns the write-ahead log. It saves everything that was queued during the last sync with one write and one
/// fdatasync, then notifies raft of each saved message.</summary>
/// <remarks>A database commit may do this work itself, under the same lock: see <see cref="SaveUpTo"/>.</remarks>
/// <param name="log">The log on disk.</param>
/// <param name="directory">Where received snapshots are kept.</param>
/// <param name="inbox">The queues of messages and snapshot records to write.</param>
/// <param name="raft">The raft loop's inbox, which is notified when an append is durable.</param>
/// <param name="stalls">Watches how long a step takes.</param>
/// <param name="failed">Stops the member if a write fails in <see cref="SaveUpTo"/>, outside the writer's own loop.</param>
/// <param name="lines">The logger for debug lines.</param>
internal sealed class LogWriter(
    WriteAheadLog log, SnapshotDirectory directory, LogInbox inbox, LoopInbox raft, StallWatch stalls, Action<Exception> failed,
    Logger lines)
{
    /// <summary>The payload size above which a batch is written out. A larger batch would only take more memory.</summary>
    private static long MaxBatchBytes => Limit.Of(4 << 20, least: 64);

    private readonly Lock _writing = new();
    private readonly List<Entry> _entries = [];
    private long _entryBytes;
    private ulong _snapshotIndex;
    private HardState _promised;

    // True while appends have been taken from the inbox but not saved. It stays set after a failure, so later writes fail too.
    private bool _hasUnsaved;

    /// <summary>Writes the queued appends and snapshot records to the log, and makes them durable.</summary>
    public void Step()
    {
        using ThreadRules.Scope role = ThreadRules.Enter(ThreadRole.Log);
        using Lock.Scope writing = _writing.EnterScope();
        stalls.LogBegins();
        bool isSyncWanted = inbox.TakeSyncRequest();
        SaveWaiting();
        if (isSyncWanted && log.HasPendingRecords)
        {
            using (Carrier.Suspend())
                log.Sync();
        }
        foreach (SnapshotRecord record in inbox.Snapshots.TakeAll())
        {
            // Snapshot records must ascend. If a received snapshot has overtaken a local one, recording the local one would make a restart
            // read into the gap that the received snapshot left in the log.
            if (record.Position.Index <= _snapshotIndex)
                continue;
            using (Carrier.Suspend()) // Raft need not wait for this sync.
                SaveRecord(record.Position);
            log.ReleaseLockTo(record.Position.Index);
            FailPoint.Reach("raftAfterWALRelease");
            record.Saved();
        }
        stalls.LogEnds();
    }

    /// <summary>Blocks until the applied entry is on disk, so that the database is never ahead of the log. Any thread that may block can
    /// call it.</summary>
    /// <remarks>Raft hands an entry to this writer before the state machine gets it, so saving the queued appends is enough.</remarks>
    /// <exception cref="IOException">The log has failed, and the member stops.</exception>
    public void SaveUpTo(ulong appliedIndex)
    {
        bool isSaved = appliedIndex <= inbox.SavedCommitIndex;
        Planted.Bug("DatabaseAheadOfLog", ref isSaved, wrong: true);
        Planted.Bug("DatabaseTrustsIndexOfLog", ref isSaved, appliedIndex <= log.LastIndex);
        if (isSaved)
            return;
        try
        {
            using ThreadRules.Scope role = ThreadRules.Enter(ThreadRole.Log);
            using Lock.Scope writing = _writing.EnterScope();
            stalls.LogBegins();
            using (Carrier.Suspend())
                SaveWaiting();
            stalls.LogEnds();
        }
        catch (Exception failure)
        {
            failed(failure);
            throw new IOException($"the database cannot commit, because the write-ahead log has failed: {failure.Message}", failure);
        }
    }

    private void SaveWaiting()
    {
        if (_hasUnsaved)
            throw new IOException("an earlier write to the write-ahead log has failed");
        _hasUnsaved = true;
        List<Message> appends = inbox.Appends.TakeAll(); // Appends are taken first: no commit is queued while an append is pending.
        SaveAppends(inbox.Commits.TakeAll(), appends);
        _hasUnsaved = false;
    }

    private void SaveAppends(List<Message> commits, List<Message> appends)
    {
        if (commits.Count == 0 && appends.Count == 0)
            return;
        _entries.Clear();
        HardState state = default;
        foreach (Message commit in commits)
        {
            Check(commit);
            state = new HardState(commit.Term, commit.Vote, commit.Commit);
        }
        ulong received = 0;
        foreach (Message append in appends)
        {
            Check(append);
            if (append.Snapshot is { IsEmpty: false } snapshot)
            {
                SaveBatch(ref state);
                SaveReceived(snapshot, new HardState(append.Term, append.Vote, snapshot.Metadata.Index));
                received = snapshot.Metadata.Index;
            }
            // Entries that replace earlier ones begin a batch of their own.
            if (append.Entries.Count > 0 && _entries.Count > 0 && append.Entries[0].Index != _entries[^1].Index + 1)
                SaveBatch(ref state);
            for (int i = 0; i < append.Entries.Count; i++)
            {
                _entries.Add(append.Entries[i]);
                _entryBytes += append.Entries[i].Data.Length;
                if (_entryBytes > MaxBatchBytes)
                    SaveBatch(ref state);
            }
            if (append.Term != 0 || append.Vote != 0 || append.Commit != 0)
                state = new HardState(append.Term, append.Vote, append.Commit);
            Planted.Bug("VoteNotDurable", ref state, state with { Vote = 0 });
        }
        FailPoint.Reach("raftBeforeSave");
        SaveBatch(ref state);
        FailPoint.Reach("raftAfterSave");
        if (received > 0)
        {
            // A snapshot record is valid only once the commit index covers it, and a commit index alone is not synced. Sync it now, because
            // the database is replaced next.
            log.Sync();
            log.ReleaseLockTo(received);
            FailPoint.Reach("raftAfterWALRelease");
        }
        else if (appends.Exists(static append => ReferenceEquals(append, LogInbox.SyncMarker)))
        {
            log.Sync();
        }
        foreach (Message append in appends)
            raft.Tell(new LoopEvent.Appended(append));
    }

    /// <summary>Checks, before it is written, that an append does not undo an earlier term, vote or commit.</summary>
    private void Check(Message append)
    {
        IReadOnlyList<Entry> entries = append.Entries;
        if (entries.Count > 0)
        {
            ulong first = entries[0].Index, last = entries[^1].Index;
            Invariant.Holds(first > _promised.Commit, $"entry {first} would replace one that is committed: {_promised}");
            Invariant.Holds(last - first == (ulong)entries.Count - 1, $"{entries.Count} entries are not those from {first} to {last}");
        }
        var state = new HardState(append.Term, append.Vote, append.Commit);
        if (state.IsEmpty)
            return;
        bool keepsVote = state.Term > _promised.Term || _promised.Vote == 0 || state.Vote == _promised.Vote;
        Invariant.Holds(state.Term >= _promised.Term && state.Commit >= _promised.Commit && keepsVote, $"{state} contradicts {_promised}");
        _promised = state;
    }

    private void SaveBatch(ref HardState state)
    {
        log.Save(state, System.Runtime.InteropServices.CollectionsMarshal.AsSpan(_entries));
        if (lines.IsEnabled(LogLevel.Debug))
            WriteSaved(state);
        _entries.Clear();
        _entryBytes = 0;
        state = default;
    }

    private void WriteSaved(in HardState state) => lines.Debug(
        "saved to the write-ahead log",
        ("entries", _entries.Count), ("first-index", _entries.Count > 0 ? _entries[0].Index : 0), ("last-index", _entries.Count > 0 ? _entries[^1].Index : 0), ("term", state.Term), LogField.Hex("vote", state.Vote), ("commit", state.Commit));

    /// <summary>Saves a snapshot from the leader: first its file, then its log record, then the hard state that commits it.</summary>
    /// <remarks>The hard state must precede the next entries. If a power cut kept the entries without it, the log would have a
    /// gap.</remarks>
    private void SaveReceived(Snapshot snapshot, HardState committing)
    {
        FailPoint.Reach("raftBeforeSaveSnap");
        directory.Save(snapshot);
        SnapshotMetadata position = snapshot.Metadata;
        SaveRecord(new WalSnapshot(position.Index, position.Term, position.ConfState));
        FailPoint.Reach("raftAfterSaveSnap");
        log.Save(committing, []);
    }

    private void SaveRecord(in WalSnapshot position)
    {
        FailPoint.Reach("raftBeforeWALSaveSnaphot");
        log.SaveSnapshot(position);
        if (lines.IsEnabled(LogLevel.Debug))
            lines.Debug("recorded a snapshot in the write-ahead log", ("index", position.Index), ("term", position.Term));
        _snapshotIndex = position.Index;
    }
}

/// <summary>A snapshot that waits to be recorded in the write-ahead log.</summary>
/// <param name="Position">The content of the record.</param>
/// <param name="Saved">Called on the log's thread once the record is durable.</param>
internal sealed record SnapshotRecord(WalSnapshot Position, Action Saved);

using Etcd.Audit.Format;

namespace Etcd.Audit.Writing;

/// <summary>Takes events from the queue and writes them as lines of the chain, with its checkpoints. Owned by one thread.</summary>
/// <remarks>A page is written as a whole or not at all. After a failure the chain is set back and the page stays, so a full disk loses
/// nothing until the queue is full too.</remarks>
/// <param name="first">The line that starts this run.</param>
internal sealed class ChainWriter(
    EventQueue queue, LineWriter lines, ILogTarget target, CheckpointSaver saver, Checkpoint first, TimeProvider clock)
{
    /// <summary>A checkpoint follows after so many bytes at the latest.</summary>
    public const long CheckpointBytes = 4 << 20;

    private static readonly TimeSpan s_busyInterval = TimeSpan.FromSeconds(10), s_idleInterval = TimeSpan.FromMinutes(1);

    private Checkpoint? _opening = first;
    private volatile EventBatch? _batch;
    private Loss _loss;
    private ChainPosition _synced = lines.Position;
    private long _savedAt = clock.GetTimestamp(), _savedSequence, _unsignedBytes, _writtenLines;
    private bool _fileHasSyncedLines = first.IsAppended;
    private volatile AuditLine? _saved;

    /// <inheritdoc cref="AuditedMember.ListMembers"/>
    public Func<IReadOnlyList<ulong>> ListMembers { get; init; } = static () => [];

    /// <summary>The last checkpoint that is on the disk. Any thread.</summary>
    public AuditLine? Saved => _saved;

    /// <summary>Why the last checkpoint is not in the data directory; null if it is. Any thread.</summary>
    public string? SaveProblem => saver.Problem;

    /// <summary>Any thread.</summary>
    public long WrittenLines => Volatile.Read(ref _writtenLines);

    /// <summary>Writes what waits, and what is due.</summary>
    /// <exception cref="IOException">The next step tries again.</exception>
    public void Step(bool endsWithCheckpoint) => Guard(() =>
    {
        if (_batch is not null)
            WriteBatch();
        _batch = queue.Take();
        _loss += _batch.Loss;
        WriteBatch();
        if (endsWithCheckpoint
            || clock.GetElapsedTime(_savedAt) >= (lines.Position.Sequence > _savedSequence ? s_busyInterval : s_idleInterval))
            Save(Sign(new Checkpoint(Checkpoint.Periodic)));
    });

    /// <summary>After the last step.</summary>
    /// <param name="isComplete">False if the next run has to look for missing lines, as after a crash.</param>
    public void Finish(bool isComplete)
    {
        Guard(() => Save(Sign(new Checkpoint(isComplete ? Checkpoint.Stop : Checkpoint.Periodic) { IsStopping = !isComplete })));
        saver.Flush();
    }

    /// <summary>Any thread.</summary>
    public void FailWaiting()
    {
        _batch?.Synced?.TrySetResult(false);
        queue.FailWaiting();
    }

    private void Guard(Action write)
    {
        try
        {
            write();
        }
        catch (SyncFailedException)
        {
            queue.Lose(new Loss(0, lines.Position.Sequence - _synced.Sequence));
            lines.Position = _synced;
            _opening = (_opening ?? new Checkpoint(Checkpoint.Open)) with { IsTorn = true };
            throw;
        }
    }

    private void WriteBatch()
    {
        EventBatch batch = _batch!;
        Open();
        // Each is synced before it is forgotten: a failed sync must not take the record of a loss with it.
        if (_loss != default)
            Sign(new Checkpoint(Checkpoint.Lost) { Loss = _loss });
        _loss = default;
        for (; batch.Gaps.TryPeek(out Gap? gap); batch.Gaps.Dequeue())
            Sign(new Checkpoint(Checkpoint.Gap) { Skipped = gap });
        while (batch.Pages.TryPeek(out EventPage? page))
        {
            Append(page, static (page, lines) => page.WriteTo(lines));
            queue.Return(batch.Pages.Dequeue());
            if (target.IsFull)
                Rotate();
            else if (_unsignedBytes >= CheckpointBytes)
                Sign(new Checkpoint(Checkpoint.Periodic));
        }
        lines.Position = lines.Position with { Index = batch.Index };
        if (batch.Synced is not null)
            Sync();
        batch.Synced?.TrySetResult(true);
        _batch = null;
    }

    private void Open()
    {
        if (target.Reopen())
        {
            // Without a failed sync before it, this is another file.
            _fileHasSyncedLines &= _opening is not null && target.IsTorn;
            _opening = (_opening ?? new Checkpoint(Checkpoint.Open)) with
            {
                IsTorn = target.IsTorn || _opening?.IsTorn == true,
                IsAppended = _fileHasSyncedLines && target is FileTarget,
            };
        }
        if (_opening is null)
            return;
        byte[] line = Sign(_opening);
        _opening = null;
        Save(line);
    }

    private void Rotate()
    {
        Save(Sign(new Checkpoint(Checkpoint.Periodic)));
        target.Rotate();
        Open();
    }

    /// <summary>Writes a checkpoint and syncs the log.</summary>
    private byte[] Sign(Checkpoint checkpoint)
    {
        Append(checkpoint with { Members = ListMembers() });
        byte[] line = lines.Written.TrimStart((byte)'\n').ToArray();
        Sync();
        _unsignedBytes = 0;
        return line;
    }

    private void Save(byte[] checkpoint)
    {
        (_saved, _savedAt, _savedSequence) = (AuditLine.Parse(checkpoint.AsSpan(..^1)), clock.GetTimestamp(), lines.Position.Sequence);
        saver.Save(checkpoint);
        // The next start finds later checkpoints in a log file, but it cannot read standard output back.
        if (target is not FileTarget)
            saver.Flush();
    }

    private void Sync()
    {
        target.Sync();
        (_synced, _fileHasSyncedLines) = (lines.Position, true);
    }

    private void Append(Checkpoint checkpoint) =>
        Append((checkpoint, Time: clock.GetUtcNow()), static (line, lines) => lines.Write(line.checkpoint, line.Time));

    private void Append<T>(T content, Action<T, LineWriter> format)
    {
        ChainPosition before = lines.Position;
        lines.Clear();
        format(content, lines);
        ChainPosition after = lines.Position;
        lines.Position = before;
        target.Write(lines.Written);
        lines.Position = after;
        _unsignedBytes += lines.Written.Length;
        Volatile.Write(ref _writtenLines, _writtenLines + after.Sequence - before.Sequence);
    }
}

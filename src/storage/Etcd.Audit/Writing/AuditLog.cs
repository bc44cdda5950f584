using Etcd.Audit.Format;
using Etcd.Audit.Policies;
using Etcd.Audit.Records;
using Etcd.Cryptography;
using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Platform;
using Etcd.Foundation.Threading;

namespace Etcd.Audit.Writing;

/// <summary>A member's audit log: a queue that never waits, and the thread that writes it (docs/adr/0049-audit-lines-come-from-the-log.md).
/// Thread-safe.</summary>
public sealed class AuditLog : IDisposable
{
    private const int MostSubjectBytes = 4 << 20, PagesPerWake = 8, RecentLossTicks = 3600;

    /// <summary>Events gather for so long: waking a thread for each would cost more than its line.</summary>
    private static readonly TimeSpan s_batchTime = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan s_tick = TimeSpan.FromSeconds(1), s_patience = TimeSpan.FromSeconds(5);

    private readonly AuditOptions _options;
    private readonly EventQueue _queue;
    private readonly ChainWriter _writer;
    private readonly FileTarget? _file;
    private readonly IDisposable[] _owned;
    private readonly IExecutor _executor;
    private readonly IOwnerLoop _thread;
    private readonly ITimer _batchTimer, _tickTimer;
    private readonly Logger _log;
    private readonly RejectionBudget _rejections = new();
    private readonly TaskCompletionSource _finished = new();
    private volatile string? _problem;
    private volatile bool _isStopping, _isComplete;
    private long _steps, _progressAtTick, _stuckTicks, _reportedLoss, _ticks, _lossAtTick;
    private long _oldLoss, _ticksWithoutLoss;
    private int _owedCheckpoints;
    private volatile bool _isWriting;

    private AuditLog(
        AuditOptions options, AuditedMember member, SigningKey key, StateDirectory state, ILogTarget target, ChainStart start,
        IExecutor executor, TimeProvider clock, Logger log)
    {
        (_options, _executor, _log, _file) = (options, executor, log, target as FileTarget);
        (StartIndex, FollowsCrash) = (start.Lines.Position.Index, start.First.IsUnclean);
        (PublicKey, StateFolder) = (key.PublicKey, member.StateDirectory);
        MaxSubjectBytes = (int)Math.Clamp(member.QueueBytes / 16, EventPage.UsualSubjectBytes / 2, MostSubjectBytes);
        _queue = new EventQueue(member.QueueBytes, StartIndex);
        if (member.IsRestored)
            _queue.Skip(new Gap(GapCause.Restore));
        _writer = new ChainWriter(_queue, start.Lines, target, new CheckpointSaver(state, executor, log), start.First, clock)
        {
            ListMembers = member.ListMembers,
        };
        _owned = [target, key];
        _thread = executor.NewLoop("etcd-audit", Fail);
        _batchTimer = clock.CreateTimer(_ => _thread.Wake(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _tickTimer = clock.CreateAlignedTimer(_ => Tick(), null, s_tick);
        _thread.Start(Step);
    }

    /// <summary>A checkpoint of <see cref="RequestCheckpoint"/> is on the disk. The log's thread.</summary>
    public event Action? CheckpointWritten;

    public AuditMode Mode => _options.Mode;

    /// <summary>Of the key that signs its checkpoints, in hex.</summary>
    public string PublicKey { get; }

    /// <summary>Where the last checkpoint is kept.</summary>
    public string StateFolder { get; }

    public AuditPolicy Policy => _options.Policy;

    /// <summary>Earlier runs have recorded the raft entries up to this one.</summary>
    public ulong StartIndex { get; }

    /// <summary>The last run may have acknowledged later entries without recording them.</summary>
    public bool FollowsCrash { get; }

    /// <summary>For the <see cref="Subject"/> of one event.</summary>
    public int MaxSubjectBytes { get; }

    /// <summary>Memory of the queue.</summary>
    public long Bytes => _queue.Bytes;

    /// <summary>The newest that is on the disk; null before the first.</summary>
    public AuditLine? LastCheckpoint => _writer.Saved;

    /// <summary>One was requested and can be expected soon: false while the log cannot be written.</summary>
    public bool OwesCheckpoint => Volatile.Read(ref _owedCheckpoints) > 0 && _problem is null;

    public AuditStatus Status => new(
        _options.Path, AuditOptions.ModeNames[(int)Mode], Policy != AuditPolicy.Default,
        _options.MaxBytes, _options.MaxBackups, _options.MaxAgeDays)
    {
        WrittenLines = _writer.WrittenLines,
        LostLines = _queue.LostLines,
        Problem = _problem,
        HasLostRecently = _queue.LostLines > Volatile.Read(ref _oldLoss),
        RotationProblem = _file?.RotationProblem,
        RightsProblem = _file?.RightsProblem,
        CheckpointProblem = _writer.SaveProblem,
    };

    public static string SigningKeyPath(AuditOptions options, string stateDirectory) =>
        StateDirectory.KeyPath(stateDirectory, options.SigningKeyFile);

    /// <summary>Finds what would keep <see cref="Open"/> from succeeding, and changes nothing.</summary>
    /// <exception cref="AuditException">The signing key, the last checkpoint or the log's folder cannot be used.</exception>
    public static void CheckFiles(IFileSystem files, AuditOptions options, string stateDirectory)
    {
        RequireSignatures();
        var state = new StateDirectory(files, stateDirectory);
        if (options.SigningKeyFile.Length > 0 || state.HasKey)
            state.OpenKey(options.SigningKeyFile, options.KeyProtection).Dispose();
        state.ReadCheckpoint();
        string? folder = options.Path == AuditOptions.StandardOutput ? null : Path.GetDirectoryName(Path.GetFullPath(options.Path));
        if (folder is not null && files.FindAccessProblem(options.Path) is { } denied)
            throw new AuditException($"cannot open the audit log: {denied.Reason}", "let the server's user read and write it");
        for (; folder is not null && !files.DirectoryExists(folder); folder = Path.GetDirectoryName(folder))
        {
            if (files.FileExists(folder))
                throw new AuditException($"{folder} is not a folder", "make it one, or correct --audit-log-path");
        }
        if (folder is not null && !files.FileExists(options.Path) && files.FindAccessProblem(folder) is { } closed)
            throw new AuditException($"cannot create the audit log: {closed.Reason}", "give it a folder that the server's user owns");
    }

    /// <exception cref="AuditException">The file or the signing key cannot be used.</exception>
    public static AuditLog Open(
        IFileSystem files, AuditOptions options, AuditedMember member, IExecutor executor, TimeProvider clock, Logger log)
    {
        RequireSignatures();
        var state = new StateDirectory(files, member.StateDirectory);
        FileTarget? file = options.Path == AuditOptions.StandardOutput ? null : new FileTarget(files, options, clock, log);
        SigningKey? key = null;
        try
        {
            key = Explain(() => state.OpenKey(options.SigningKeyFile, options.KeyProtection),
                "read or make the audit signing key", "let this user read and write it");
            string folder = Path.GetDirectoryName(Path.GetFullPath(options.Path))!;
            string fix = $"give each member a regular file of its own (or - for standard output), and let this user write to {folder}";
            Explain(() => file?.Reopen(), $"open the audit log {options.Path}", fix);
            ChainStart start = Explain(
                () => ChainStart.Find(member, key, state, file?.File, clock),
                $"continue the audit log {options.Path}",
                $"{fix} and {member.StateDirectory}");
            file?.RemoveOld();
            ILogTarget target = file ?? (ILogTarget)new OutputTarget(StandardStream.OpenOutput());
            return new AuditLog(options, member, key, state, target, start, executor, clock, log);
        }
        catch
        {
            file?.Dispose();
            key?.Dispose();
            throw;
        }
    }

    /// <summary>Queues an event, if the policy wants it.</summary>
    public void Add(ref AuditEvent happened, Subject subject)
    {
        if (!Policy.Records(happened.Verb, happened.Requester.User, happened.IsRejected, subject))
            return;
        // A raft entry always gets its line, and the peer port has a limit of its own.
        bool isLimited = happened is { IsRejected: true, Index: 0, Requester.Via: not "peer" };
        if (!isLimited || _rejections.TrySpend(happened, subject.Encoded.Length))
            Enqueue(ref happened, subject);
    }

    /// <summary>As <see cref="Add"/>, and waits until it is on the disk. All that wait meanwhile share one sync.</summary>
    /// <returns>False if it is not, at once or within a few seconds.</returns>
    public Task<bool> AddDurablyAsync(ref AuditEvent happened, Subject subject)
    {
        // Which keys a lease has is not known before it is revoked.
        if (!(happened.Verb == Verbs.LeaseRevoke
            ? Policy.MayRecord(happened.Verb, happened.Requester.User, happened.IsRejected)
            : Policy.Records(happened.Verb, happened.Requester.User, happened.IsRejected, subject)))
            return Task.FromResult(true);
        if (_problem is not null || _isStopping || !Enqueue(ref happened, subject))
            return Task.FromResult(false);
        Task<bool> synced = _queue.WhenSynced();
        Wake();
        return synced;
    }

    /// <summary>All events of the raft entries up to this one have been added.</summary>
    public void Advance(ulong index) => _queue.Advance(index);

    /// <summary>Saves at once how far the entries are recorded. After a crash, later ones that raft's log lacks count as lost.</summary>
    public void RequestCheckpoint()
    {
        Interlocked.Increment(ref _owedCheckpoints);
        Wake();
    }

    /// <summary>So many entries, which may have needed lines, can no longer be read.</summary>
    public void LoseAtMost(long lines) => _queue.Lose(new Loss(0, lines));

    /// <summary>The member's state has changed by entries that it did not apply. Call it before <see cref="Advance"/>.</summary>
    public void Skip(Gap gap)
    {
        _queue.Skip(gap);
        Wake();
    }

    /// <summary>Everything that earlier runs acknowledged has been added or counted.</summary>
    public void MarkRecovered() => _isComplete = true;

    /// <summary>Writes what waits and the last checkpoint. Gives up after a few seconds if the log is stuck.</summary>
    public void Dispose()
    {
        if (_isStopping)
            return;
        _tickTimer.Dispose();
        EnqueueCounts();
        _isStopping = true;
        _thread.Wake();
        if (_executor.HasThreads && !_finished.Task.Wait(s_patience))
        {
            _log.Error("the audit log is stuck; stopping without its last lines", ("path", _options.Path));
            return;
        }
        _thread.Stop();
        _batchTimer.Dispose();
        _writer.FailWaiting();
        foreach (IDisposable owned in _owned)
            owned.Dispose();
    }

    private static T Explain<T>(Func<T> run, string what, string fix)
    {
        try
        {
            return run();
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException or NotSupportedException)
        {
            throw new AuditException(
                $"cannot {what}: {problem.Message.TrimEnd('.')}", DiskErrors.IsOfDevice(problem) ? DiskErrors.FixFor("it") : fix, problem);
        }
    }

    private static void RequireSignatures()
    {
        if (Ed25519Key.IsSupported)
            return;
        throw new AuditException(
            $"the audit log cannot sign its checkpoints: {Ed25519Key.Unsupported}",
            !OpenSslLibrary.IsPresent ? OpenSslLibrary.Fix
                : $"{SystemCryptography.Current.Ed25519Fix}, or run without the audit log: set ETCD_AUDIT_LOG_PATH=\"\", "
                    + "or in a config file audit-log-path: ''");
    }

    private bool Enqueue(ref AuditEvent happened, Subject subject)
    {
        (happened.Omitted, happened.Deleted) = (subject.Omitted, subject.Deleted);
        bool isAdded = _queue.TryAdd(happened, subject.Encoded, out int pages);
        if (pages == 1 && !_isStopping)
            _batchTimer.Change(s_batchTime, Timeout.InfiniteTimeSpan);
        else if (pages == PagesPerWake)
            Wake();
        return isAdded;
    }

    private void EnqueueCounts()
    {
        foreach ((AuditEvent counted, Subject subject) in _rejections.TakeCounts())
        {
            AuditEvent happened = counted;
            Enqueue(ref happened, subject);
        }
    }

    private void Wake()
    {
        // After a failure only the tick tries again.
        if (_problem is null)
            _thread.Wake();
    }

    private void Step()
    {
        if (_finished.Task.IsCompleted)
            return;
        bool isLast = _isStopping;
        _isWriting = true;
        try
        {
            int owed = Volatile.Read(ref _owedCheckpoints);
            _writer.Step(endsWithCheckpoint: owed > 0);
            if (owed > 0)
            {
                Interlocked.Add(ref _owedCheckpoints, -owed);
                CheckpointWritten?.Invoke();
            }
            if (isLast)
                _writer.Finish(_isComplete || !FollowsCrash);
            if (_problem is not null)
                _log.Info("the audit log is written again", ("path", _options.Path));
            _problem = null;
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            Report(problem.Message);
        }
        _isWriting = false;
        Interlocked.Increment(ref _steps);
        if (isLast)
            _finished.TrySetResult();
    }

    /// <summary>On a timer's thread, because the writer's may be stuck.</summary>
    private void Tick()
    {
        long progress = Interlocked.Read(ref _steps) + _writer.WrittenLines;
        (_stuckTicks, _progressAtTick) = (_isWriting && progress == _progressAtTick ? _stuckTicks + 1 : 0, progress);
        if (_stuckTicks * s_tick >= s_patience)
            Report($"a write has not returned for {s_patience.TotalSeconds} seconds");
        (_ticksWithoutLoss, _lossAtTick) = (_queue.LostLines == _lossAtTick ? _ticksWithoutLoss + 1 : 0, _queue.LostLines);
        if (_ticksWithoutLoss == RecentLossTicks)
            Volatile.Write(ref _oldLoss, _lossAtTick);
        _rejections.Refill();
        if (_ticks % 60 == 0)
            EnqueueCounts();
        // Once a minute at most, or a flood of requests would become a flood of warnings.
        if (_ticks++ % 60 == 0 && _queue.LostLines is var lost && lost > _reportedLoss)
        {
            _log.Warn("audit lines were lost; the log has their count", ("lines", lost - _reportedLoss), ("path", _options.Path));
            _reportedLoss = lost;
        }
        _thread.Wake();
    }

    private void Fail(Exception failure)
    {
        Report(failure.ToString());
        _finished.TrySetResult();
    }

    private void Report(string problem)
    {
        if (Interlocked.Exchange(ref _problem, problem) is null)
        {
            string effect = Mode == AuditMode.BlockingStrict
                ? "requests that need a line are rejected"
                : "lines are lost when its queue is full";
            _log.Error($"cannot write the audit log; {effect}", ("path", _options.Path), ("error", problem));
        }
        _writer.FailWaiting();
    }
}

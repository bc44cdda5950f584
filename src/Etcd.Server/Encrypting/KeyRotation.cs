using Etcd.Encryption;
using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Threading;
using Etcd.Protocol.Errors;
using Etcd.Store.Backend;
using Etcd.Wal;

namespace Etcd.Server.Encrypting;

/// <summary>Keeps one rule: every file of the member has its current data key (ADR 0047). That switches encryption on, rotates a key, and
/// takes over a database from the leader. A loop of its own, which may wait for Vault.</summary>
/// <remarks>The database is copied with the new key. The log and the .snap files are not: a snapshot makes the old ones needless.</remarks>
internal sealed class KeyRotation : IDisposable
{
    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);

    /// <summary>Between two checks that the member could start again, and between two attempts after a failure.</summary>
    private static readonly TimeSpan s_checkInterval = TimeSpan.FromSeconds(30);

    private readonly Keyring _keys;
    private readonly WriteAheadLog _wal;
    private readonly BatchingBackend _backend;
    private readonly OutdatedFiles _files;
    private readonly DatabaseRewrite _database;
    private readonly FreshSnapshot _snapshot;
    private readonly IOwnerLoop _loop;
    private readonly bool _hasThreads;
    private readonly TimeProvider _clock;
    private readonly Logger _log;
    private readonly CancellationToken _stopping;
    private readonly BatchQueue<TaskCompletionSource<EncryptionStatus>> _requests;
    private volatile EncryptionStatus _status;

    // Of the loop alone.
    private List<OutdatedFile> _outdated;
    private EncryptionProblem? _keyProblem, _rewriteProblem;
    private long _checkedAt, _lookedAt, _changedAt;

    public KeyRotation(
        WriteAheadLog wal, BatchingBackend backend, DatabaseRewrite database, FreshSnapshot snapshot, IFileSystem files,
        MemberOptions options, MemberEnd end, TimeProvider clock, Logger log, CancellationToken stopping)
    {
        (_keys, _wal, _backend, _database, _snapshot) = (options.Keys, wal, backend, database, snapshot);
        (_hasThreads, _clock, _log, _stopping) = (options.Executor.HasThreads, clock, log, stopping);
        _files = new OutdatedFiles(files, options, backend);
        _loop = options.Executor.NewLoop("etcd-encryption", end.Fail);
        _requests = new(_loop.Wake);
        _checkedAt = _lookedAt = _changedAt = clock.GetTimestamp();
        // Until the loop has looked.
        _outdated = [new OutdatedFile(options.LogDirectory, FileKind.Segment, IsPlain: true)];
        _status = Describe();
    }

    /// <summary>Any thread. It knows nothing of the archive.</summary>
    public EncryptionStatus Status
    {
        get
        {
            // A database from the leader counts from the moment at which it is installed.
            EncryptionStatus status = _status;
            DataKey? key = _backend.Key;
            string[] database = status.IsDone && key?.Id != status.Key.Id ? [_database.Path] : [];
            return database is [] ? status : key is null ? status with { PlainFiles = database } : status with { OldKeyFiles = database };
        }
    }

    public void Start()
    {
        _log.Info("encrypting the member's files", ("key", _keys.Location!), ("data-key", _status.Key.Id));
        _loop.Start(Step);
        _loop.Wake();
    }

    /// <summary>Called every <see cref="Interval"/>.</summary>
    public void Look()
    {
        // What waits for the operator or for a quorum may wait for days.
        TimeSpan pause = Status.IsDone ? s_checkInterval : _clock.GetElapsedTime(Volatile.Read(ref _changedAt)) / 10;
        if (_clock.GetElapsedTime(Volatile.Read(ref _lookedAt)) >= (pause < s_checkInterval ? pause : s_checkInterval))
            _loop.Wake();
    }

    /// <inheritdoc cref="IMember.RotateEncryptionKeyAsync"/>
    public async Task<EncryptionStatus> RotateAsync(CancellationToken cancellationToken)
    {
        var done = new TaskCompletionSource<EncryptionStatus>(
            _hasThreads ? TaskCreationOptions.RunContinuationsAsynchronously : TaskCreationOptions.None);
        _requests.Add(done);
        using CancellationTokenRegistration stop = _stopping.Register(() => done.TrySetException(new EtcdException(EtcdError.Stopped)));
        return await done.Task.WaitAsync(cancellationToken);
    }

    public void Dispose() => _loop.Dispose();

    private void Step()
    {
        try
        {
            _stopping.ThrowIfCancellationRequested();
            foreach (TaskCompletionSource<EncryptionStatus> request in _requests.TakeAll().ToArray())
                Rotate(request);
            if (_clock.GetElapsedTime(_checkedAt) >= s_checkInterval)
                Check();
            Rewrite();
        }
        catch (OperationCanceledException) when (_stopping.IsCancellationRequested)
        {
            // The next start goes on.
        }
    }

    // The new segment is the moment at which a rotation counts: a start takes its key.
    private void Rotate(TaskCompletionSource<EncryptionStatus> request)
    {
        try
        {
            DataKey key = _keys.Create(_clock.GetUtcNow(), _stopping);
            _wal.ChangeKey(key);
            _keys.Use(key);
            _log.Info("rotating the data key", ("data-key", key.Id), ("former-data-key", _status.Key.Id));
            _keyProblem = null;
            _snapshot.Reset();
            _database.Reset();
            Rewrite();
            request.TrySetResult(_status);
        }
        catch (Exception failure) when (failure is KeyException or UnauthorizedAccessException or IOException and not WalFailedException)
        {
            request.TrySetException(failure);
        }
    }

    private void Check()
    {
        EncryptionProblem? problem = null;
        try
        {
            _keys.Check(_keys.Current!, "this member's data", _stopping);
            if (_backend.Key is { } former && former != _keys.Current)
                _keys.Check(former, _database.Path, _stopping);
            if (!_keys.IsUpToDate(_keys.Current!))
                problem = new("the operator's key has changed, and the data still needs the former one", "run `etcdctl encryption rotate`");
        }
        catch (KeyException failure)
        {
            problem = new($"this member serves, and could not start again: {failure.Message}", failure.Fix);
        }
        Report(_keyProblem, problem);
        _keyProblem = problem;
        _checkedAt = _clock.GetTimestamp();
        _database.Reset();
    }

    private void Rewrite()
    {
        DataKey key = _keys.Current!;
        (bool wasDone, List<OutdatedFile> before) = (_status.IsDone, _outdated);
        try
        {
            _outdated = _files.Find(key);
            if (_outdated.Exists(static file => file.Kind is not (FileKind.Database or FileKind.BeforeRestore))
                && _snapshot.Advance(_stopping) is { } startIndex)
            {
                _files.Delete(_outdated, startIndex);
                _outdated = _files.Find(key);
            }
            _rewriteProblem = _outdated is [{ Kind: FileKind.Database }, ..] ? _database.Advance() : BeforeRestoreProblem();
        }
        catch (FileNotFoundException gone)
        {
            // The purge was faster. Nothing is known to be done until the next look.
            _outdated = [.. _outdated.DefaultIfEmpty(new(gone.FileName ?? _database.Path, FileKind.Expendable, IsPlain: false))];
        }
        catch (Exception failure) when (failure is UnauthorizedAccessException or IOException and not WalFailedException)
        {
            _rewriteProblem = new($"cannot replace an old file: {failure.Message}", "check the data directory's disk and permissions");
        }
        if (_keyProblem is null)
            Report(_status.Problem, _rewriteProblem);
        _status = Describe();
        Volatile.Write(ref _lookedAt, _clock.GetTimestamp());
        if (!_outdated.SequenceEqual(before))
            Volatile.Write(ref _changedAt, _lookedAt);
        if (_status.IsDone && !wasDone)
            _log.Info("every file has the current data key", ("data-key", key.Id));
    }

    private EncryptionProblem? BeforeRestoreProblem() => _outdated is [{ Kind: FileKind.BeforeRestore, Path: var path }, ..]
        ? new($"{path} was kept by a restore or a repair, and may hold plain data", $"when you no longer need it: rm -r {path}")
        : null;

    private void Report(EncryptionProblem? before, EncryptionProblem? problem)
    {
        if (problem is not null && problem != before)
            _log.Warn(problem.Message, ("fix", problem.Fix));
    }

    private EncryptionStatus Describe() => new(
        _keys.Current!.Envelope, _keys.Location!,
        [.. _outdated.Where(static file => file.IsPlain).Select(static file => file.Path)],
        [.. _outdated.Where(static file => !file.IsPlain).Select(static file => file.Path)],
        ArchiveHasPlainData: false, _keyProblem ?? _rewriteProblem);
}

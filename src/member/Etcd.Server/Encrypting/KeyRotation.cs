using Etcd.Encryption;
using Etcd.Foundation.Files;
using Etcd.Foundation.Health;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Threading;
using Etcd.Protocol.Errors;
using Etcd.Server.Snapshots;
using Etcd.Store.Backend;
using Etcd.Wal;

namespace Etcd.Server.Encrypting;

/// <summary>Keeps one rule: every file of the member has its current data key (ADR 0047). That switches encryption on, rotates a key, and
/// takes over a database from the leader. A loop of its own, which may wait for Vault.</summary>
/// <remarks>It decides when <see cref="KeyCheck"/> and <see cref="FileRewrite"/> run, and publishes what they find.</remarks>
internal sealed class KeyRotation : IDisposable
{
    /// <summary>Between two checks that the member could start again, and between two attempts after a failure.</summary>
    private static readonly TimeSpan s_checkInterval = TimeSpan.FromSeconds(30);

    private readonly Keyring _keys;
    private readonly WriteAheadLog _wal;
    private readonly BatchingBackend _backend;
    private readonly string _databasePath;
    private readonly KeyCheck _check;
    private readonly FileRewrite _files;
    private readonly IOwnerLoop _loop;
    private readonly bool _hasThreads;
    private readonly TimeProvider _clock;
    private readonly Logger _log;
    private readonly CancellationToken _stopping;
    private readonly BatchQueue<TaskCompletionSource<EncryptionStatus>> _requests;
    private volatile EncryptionStatus _status;
    private volatile EncryptionProblem? _keyProblem;
    private TaskCompletionSource? _wantedCheck;

    // Only the loop writes these.
    private long _checkedAt, _retriedAt, _lookedAt, _changedAt;

    public KeyRotation(
        WriteAheadLog wal, BatchingBackend backend, DatabaseRewrite database, FreshSnapshot snapshot, PeerKeys peers, IFileSystem files,
        MemberOptions options, MemberEnd end, TimeProvider clock, Logger log, CancellationToken stopping)
    {
        (_keys, _wal, _backend, _databasePath) = (options.Keys, wal, backend, options.DatabasePath);
        (_hasThreads, _clock, _log, _stopping) = (options.Executor.HasThreads, clock, log, stopping);
        _check = new KeyCheck(options, backend, peers);
        _files = new FileRewrite(new OutdatedFiles(files, options, backend), database, snapshot, options);
        _loop = options.Executor.NewLoop("etcd-encryption", end.Fail);
        _requests = new(_loop.Wake);
        _checkedAt = _retriedAt = _lookedAt = _changedAt = clock.GetTimestamp();
        _status = Describe();
    }

    /// <summary>Any thread. It knows nothing of the archive.</summary>
    public EncryptionStatus Status
    {
        get
        {
            // A new key, or a database from the leader, counts at once, also if no step has listed the files since.
            EncryptionStatus status = _status;
            DataKey? key = _backend.Key;
            string[] database = status.IsDone && key?.Id != status.Key.Id ? [_databasePath] : [];
            return database is [] ? status : key is null ? status with { PlainFiles = database } : status with { OldKeyFiles = database };
        }
    }

    /// <summary>Of the last check of the operator's key. Any thread.</summary>
    public EncryptionProblem? KeyProblem => _keyProblem;

    /// <inheritdoc cref="KeyCheck.Unusable"/>
    public IReadOnlyList<UnusableSource> UnusableSources => _check.Unusable;

    /// <summary>The key's source, or the disk, has kept the loop from checking the key. Any thread.</summary>
    public bool IsCheckOverdue => _clock.GetElapsedTime(Volatile.Read(ref _checkedAt)) > 3 * s_checkInterval;

    /// <inheritdoc cref="FileRewrite.Problem"/>
    public EncryptionProblem? RewriteProblem => _files.Problem;

    /// <summary>The <see cref="KeyProblem"/>, unless a rewrite that is going well will end it.</summary>
    private EncryptionProblem? LastingKeyProblem => _keyProblem is { EndsWithRewrite: true } && !_files.HasFailed ? null : _keyProblem;

    /// <summary>As <see cref="CheckKeyAsync"/>, unless the key was checked a moment ago.</summary>
    public Task RefreshKeyAsync() =>
        _clock.GetElapsedTime(Volatile.Read(ref _checkedAt)) < HealthChecks.RefreshPause ? Task.CompletedTask : CheckKeyAsync();

    /// <summary>Whether the operator's key would open the files at a start, by a fresh check. Any thread.</summary>
    public async Task<bool> CouldStartAsync()
    {
        await RefreshKeyAsync();
        return KeyProblem is not { PreventsStart: true };
    }

    /// <summary>Checks the operator's key without waiting for the interval. Any thread.</summary>
    /// <exception cref="OperationCanceledException">The member stops, and the loop checks nothing any more.</exception>
    public Task CheckKeyAsync()
    {
        var mine = new TaskCompletionSource(_hasThreads ? TaskCreationOptions.RunContinuationsAsynchronously : TaskCreationOptions.None);
        TaskCompletionSource check = Interlocked.CompareExchange(ref _wantedCheck, mine, null) ?? mine;
        _loop.Wake();
        return check.Task.WaitAsync(_stopping);
    }

    public void Start()
    {
        _log.Info("encrypting the member's files", ("key-source", _keys.Location!), ("data-key", _status.Key.Id));
        _loop.Start(Step);
        if (_keys.HasSeveralSources)
            _ = CheckKeyAsync(); // The start has not needed all of them.
        _loop.Wake();
    }

    /// <summary>Wakes the loop if a step is due. Called at least ten times a second; never blocks.</summary>
    public void Look()
    {
        // What waits for the operator or for a quorum may wait for days.
        TimeSpan pause = Status.IsDone ? s_checkInterval : _clock.GetElapsedTime(Volatile.Read(ref _changedAt)) / 10;
        if (_clock.GetElapsedTime(Volatile.Read(ref _lookedAt)) >= pause
            || _clock.GetElapsedTime(Volatile.Read(ref _checkedAt)) >= s_checkInterval)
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
            if (_clock.GetElapsedTime(_checkedAt) >= s_checkInterval || Volatile.Read(ref _wantedCheck) is not null)
                Check();
            if (_clock.GetElapsedTime(_retriedAt) >= s_checkInterval)
            {
                _retriedAt = _clock.GetTimestamp();
                _files.Retry();
            }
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
            _files.BeginAgain();
            Rewrite();
            request.TrySetResult(Status);
        }
        catch (Exception failure) when (failure is KeyException or UnauthorizedAccessException or IOException and not WalFailedException)
        {
            request.TrySetException(failure);
        }
    }

    private void Check()
    {
        EncryptionProblem? problem = _check.FindProblem(_stopping);
        Report(_keyProblem, problem);
        _keyProblem = problem;
        Volatile.Write(ref _checkedAt, _clock.GetTimestamp());
        _status = Describe();
        Interlocked.Exchange(ref _wantedCheck, null)?.SetResult();
    }

    private void Rewrite()
    {
        DataKey key = _keys.Current!;
        (bool wasDone, List<OutdatedFile> before) = (_status.IsDone, _files.Outdated);
        _files.Advance(key, _stopping);
        if (_keyProblem is { EndsWithRewrite: true } && _backend.Key == key)
            _keyProblem = null;
        if (LastingKeyProblem is null)
            Report(_status.Problem, _files.Problem);
        _status = Describe();
        Volatile.Write(ref _lookedAt, _clock.GetTimestamp());
        if (!_files.Outdated.SequenceEqual(before))
            Volatile.Write(ref _changedAt, _lookedAt);
        if (_status.IsDone && !wasDone)
            _log.Info("every file has the current data key", ("data-key", key.Id));
    }

    private void Report(EncryptionProblem? before, EncryptionProblem? problem)
    {
        if (problem is not null && problem != before)
            _log.Warn(problem.Message, ("fix", problem.Fix));
    }

    private EncryptionStatus Describe() => new(
        _keys.Current!.Envelope, _keys.Location!,
        [.. _files.Outdated.Where(static file => file.IsPlain).Select(static file => file.Path)],
        [.. _files.Outdated.Where(static file => !file.IsPlain).Select(static file => file.Path)],
        ArchiveHasPlainData: false, LastingKeyProblem ?? _files.Problem);
}

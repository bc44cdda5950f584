using System.Globalization;
using Etcd.Foundation.Files;
using Etcd.Foundation.Remedies;
using Etcd.Store.AtRest;
using Etcd.Wal;

namespace Etcd.Restoring.Offline.Restore;

/// <summary>Replaces a stopped member's data with a draft, and deletes nothing of it (docs/formats/disk.md#restoring-in-place).</summary>
/// <remarks><code>
/// 1  build DATA/member.restoring, with its log          3  WAL/*.wal → WAL/before-restore-TIME/
/// 2  DATA/member → DATA/member.before-restore-TIME      4  DATA/member.restoring → DATA/member
///                                                       5  DATA/member/wal → WAL
/// </code>
/// Every rename stays inside DATA or WAL, because both may be mount points. After a crash at any step, a repeat finishes the job.</remarks>
public sealed class MemberReplacement : IDisposable
{
    private const string AsidePrefix = MemberLayout.LogBeforeRestorePrefix;
    private const string MemberAsidePrefix = MemberLayout.MemberBeforeRestorePrefix;
    private const string LockName = "lock";

    private readonly IFileSystem _files;
    private readonly string _dataDirectory, _walDirectory;
    private readonly MemberFolders _old;
    private readonly DraftFolder _draft;
    private readonly IFile? _draftLock;
    private string? _interruptedStamp;
    private IFile? _databaseLock;
    private bool _isDraftDisposable;

    /// <param name="walDirectory">Empty if the log is in the data directory.</param>
    /// <exception cref="OfflineException">The member runs, or another restore does.</exception>
    public MemberReplacement(IFileSystem files, string dataDirectory, string walDirectory)
    {
        _files = files;
        _dataDirectory = Path.TrimEndingDirectorySeparator(Path.GetFullPath(dataDirectory));
        _walDirectory = walDirectory.Length == 0 ? "" : Path.TrimEndingDirectorySeparator(Path.GetFullPath(walDirectory));
        _old = MemberFolders.Of(_dataDirectory, _walDirectory);
        CheckPlaces();
        _interruptedStamp = FindInterruptedStamp(files, _dataDirectory);
        OldRevision = OldDatabase.ReadRevision(files, _old.Database);
        _draft = new DraftFolder(files, _dataDirectory);
        try
        {
            _draftLock = files.OpenFile(Path.Combine(_draft.Member, LockName), FileOpenMode.OpenOrCreate);
            if (!_draftLock.TryLock(FileLockKind.FlockExclusive))
                throw new OfflineException($"another restore into {_dataDirectory} is running", "wait for it, or stop it");
            _isDraftDisposable = true;
            LockOldMember();
            EmptyDraft();
            files.CreateDirectory(Draft.Snap);
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    /// <summary>The folder that becomes <c>member</c>.</summary>
    public string DraftMember => _draft.Member;

    public MemberFolders Draft => _draft.Folders;

    /// <summary>Of the data that is there; null if there is none, or it is unreadable.</summary>
    public long? OldRevision { get; }

    /// <summary>The old <c>member</c> folder under its present name; null if there is none.</summary>
    public string? OldMember => _files.DirectoryExists(Member) ? Member
        : _interruptedStamp is null ? null
        : Path.Combine(_dataDirectory, MemberAsidePrefix + _interruptedStamp);

    private string Member => Path.Combine(_dataDirectory, MemberLayout.Member);

    /// <summary>Whether a replacement has moved the old data aside, and has not put the new data in its place.</summary>
    public static bool IsInterrupted(IFileSystem files, string dataDirectory) => FindInterruptedStamp(files, dataDirectory) is not null;

    /// <summary>Undoes steps 3 and 2 if a replacement was interrupted. After a crash, repeat it.</summary>
    public static void UndoInterruption(IFileSystem files, string dataDirectory, string walDirectory)
    {
        if (!IsInterrupted(files, dataDirectory))
            return;
        using var replacement = new MemberReplacement(files, dataDirectory, walDirectory);
        replacement.PutOldDataBack();
    }

    private void PutOldDataBack()
    {
        if (_interruptedStamp is null)
            return;
        string walAside = Path.Combine(_old.Wal, AsidePrefix + _interruptedStamp);
        if (_files.DirectoryExists(walAside))
        {
            foreach (string name in _files.List(walAside))
                _files.Rename(Path.Combine(walAside, name), Path.Combine(_old.Wal, name));
            _files.SyncDirectory(_old.Wal);
            _files.SyncDirectory(walAside);
            _files.DeleteDirectory(walAside);
        }
        _files.Rename(OldMember!, Member);
        _files.SyncDirectory(_dataDirectory);
        _interruptedStamp = null;
    }

    /// <summary>Steps 2 to 5; durable when this returns.</summary>
    /// <param name="own">Called for each file and folder that was made.</param>
    /// <returns>Where the old data is.</returns>
    /// <exception cref="OfflineException">The member has been started meanwhile, or the disk refuses in the middle.</exception>
    public IReadOnlyList<string> Complete(DateTimeOffset now, Action<string> own)
    {
        LockOldMember();
        foreach (string path in _draft.Made.Concat(Below(_draft.Member)).Append(_draft.Member))
            own(path);
        _files.SyncDirectory(_dataDirectory);
        string stamp = _interruptedStamp ?? NewStamp(now);
        string memberAside = Path.Combine(_dataDirectory, MemberAsidePrefix + stamp);
        string walAside = Path.Combine(_old.Wal, AsidePrefix + stamp);
        CloseBeforeMove(_databaseLock);
        if (_files.DirectoryExists(Member))
            _files.Rename(Member, memberAside);
        // From here on the draft tells a server that this directory is not a new member's.
        _isDraftDisposable = false;
        _draft.Keep();
        try
        {
            _files.SyncDirectory(_dataDirectory);
            MoveOldLog(walAside, own);
            CloseBeforeMove(_draftLock);
            _files.DeleteFile(Path.Combine(_draft.Member, LockName));
            _draft.Complete();
            MoveNewLog(own);
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            throw new OfflineException(
                $"the restore into {_dataDirectory} is incomplete: {problem.Message}",
                $"do not start the member; fix the cause and run this command again. The old data is kept as {AsidePrefix}{stamp}",
                problem);
        }
        return [.. new[] { memberAside, walAside }.Where(_files.DirectoryExists)];
    }

    public void Dispose()
    {
        try
        {
            if (_isDraftDisposable && _interruptedStamp is not null)
            {
                EmptyDraft();
            }
            else if (_isDraftDisposable)
            {
                CloseBeforeMove(_draftLock);
                _files.DeleteDirectory(_draft.Member);
                _draft.Dispose();
            }
        }
        finally
        {
            _draftLock?.Dispose();
            _databaseLock?.Dispose();
        }
    }

    private static string? FindInterruptedStamp(IFileSystem files, string dataDirectory) =>
        files.DirectoryExists(Path.Combine(dataDirectory, MemberLayout.Member))
        || !files.DirectoryExists(Path.Combine(dataDirectory, MemberLayout.RestoreDraft))
            ? null
            : files.List(dataDirectory)
                .LastOrDefault(static name => name.StartsWith(MemberAsidePrefix, StringComparison.Ordinal))?[MemberAsidePrefix.Length..];

    private void CheckPlaces()
    {
        foreach (string folder in new[] { _dataDirectory, Member, _old.Wal })
        {
            if (_files.FileExists(folder))
                throw new OfflineException($"{folder} is a file, not a directory", "move it away, or correct the member's settings");
            if (_files.FindAccessProblem(folder) is { } problem)
            {
                throw new OfflineException(
                    $"cannot write to {folder}: {(problem.Owner.Length > 0 ? $"it belongs to user {problem.Owner}" : problem.Reason)}",
                    problem.Owner.Length > 0 ? $"run this as {problem.Owner}, or as root" : "mount it for writing");
            }
        }
    }

    /// <summary>The lock stays, so that the member cannot start on data that is about to be moved.</summary>
    private void LockOldMember()
    {
        if (_databaseLock is null && _files.FileExists(_old.Database))
        {
            _databaseLock = _files.OpenFile(_old.Database, FileOpenMode.Read);
            if (!_databaseLock.TryLock(FileLockKind.FlockExclusive))
                throw Running(_old.Database);
        }
        if (OldLogFiles().LastOrDefault(static name => name.EndsWith(".wal", StringComparison.Ordinal)) is not { } last)
            return;
        using IFile segment = _files.OpenFile(Path.Combine(_old.Wal, last), FileOpenMode.ReadWrite);
        if (!segment.TryLock(FileLockKind.OpenFileDescription))
            throw Running(segment.Path);
    }

    /// <summary>Where an open file keeps its folder from moving, so does that of a process which takes the lock next.</summary>
    private void CloseBeforeMove(IFile? locked)
    {
        if (!_files.MovesDirectoriesInUse)
            locked?.Dispose();
    }

    private OfflineException Running(string path) => new(
        $"the member is running: {(_files.FindLockHolder(path) is { } id ? $"process {id}" : "another process")} has {path} open",
        $"stop all members first ({Deployment.Current.Render(MachineAction.StopAll).Text}). "
            + "To undo changes of keys without a stop, use `etcdctl archive revert`");

    /// <summary>Only these: the folder may be the data directory, or hold other things.</summary>
    private string[] OldLogFiles() => _files.DirectoryExists(_old.Wal)
        ? [.. _files.List(_old.Wal).Where(static name => MemberLayout.Find(Place.Wal, name)?.Content == Content.Log)]
        : [];

    private void EmptyDraft()
    {
        foreach (string path in _files.List(_draft.Member).Where(static name => name != LockName)
            .Select(name => Path.Combine(_draft.Member, name)))
        {
            if (_files.DirectoryExists(path))
                _files.DeleteDirectory(path);
            else
                _files.DeleteFile(path);
        }
    }

    private IEnumerable<string> Below(string folder) => _files.List(folder).Select(name => Path.Combine(folder, name))
        .SelectMany(path => _files.DirectoryExists(path) ? Below(path).Append(path) : [path]);

    private string NewStamp(DateTimeOffset now)
    {
        string stamp = now.UtcDateTime.ToString("yyyyMMdd'T'HHmmss'Z'", CultureInfo.InvariantCulture);
        bool isTaken = _files.DirectoryExists(Path.Combine(_dataDirectory, MemberAsidePrefix + stamp))
            || _files.DirectoryExists(Path.Combine(_old.Wal, AsidePrefix + stamp));
        return isTaken ? NewStamp(now.AddSeconds(1)) : stamp;
    }

    private void MoveOldLog(string aside, Action<string> own)
    {
        if (OldLogFiles() is not { Length: > 0 } names)
            return;
        _files.CreateDirectory(aside);
        own(aside);
        _files.SyncDirectory(_old.Wal);
        foreach (string name in names)
            _files.Rename(Path.Combine(_old.Wal, name), Path.Combine(aside, name));
        _files.SyncDirectory(aside);
        _files.SyncDirectory(_old.Wal);
    }

    /// <summary>This project's server would do it at its start; Go's etcd would not.</summary>
    private void MoveNewLog(Action<string> own)
    {
        string usual = MemberFolders.Of(_dataDirectory).Wal;
        if (_files.ResolvePath(usual) == _files.ResolvePath(_old.Wal))
            return;
        List<string> made = [];
        for (string folder = _old.Wal; !_files.DirectoryExists(folder); folder = Path.GetDirectoryName(folder)!)
            made.Add(folder);
        WriteAheadLog.Copy(_files, usual, _old.Wal);
        foreach (string path in made.Concat(OldLogFiles().Select(name => Path.Combine(_old.Wal, name))))
            own(path);
        WriteAheadLog.Delete(_files, usual);
    }
}

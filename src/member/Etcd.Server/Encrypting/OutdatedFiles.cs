using Etcd.Encryption;
using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Server.Repairing;
using Etcd.Store.AtRest;
using Etcd.Store.Backend;
using Etcd.Wal;
using Etcd.Wal.Snapshots;

namespace Etcd.Server.Encrypting;

internal enum FileKind
{
    Database,
    Segment,

    /// <summary>A .snap file, or the copy that a repair has kept of one or of a segment.</summary>
    Expendable,

    /// <summary>A database from the leader. It is either installed or deleted with the next snapshot.</summary>
    Received,

    /// <summary>Earlier data that a restore, a rejoin, a repair or the operator has kept. Only the operator deletes it.</summary>
    KeptForOperator,

    /// <summary>A private key that could not be sealed.</summary>
    PrivateKey,
}

/// <param name="IsPlain">It may hold readable data; otherwise it has another data key.</param>
internal sealed record OutdatedFile(string Path, FileKind Kind, bool IsPlain);

/// <summary>Finds and deletes a member's files that do not have its current data key. It goes by the files alone, so a rewrite continues
/// after any crash.</summary>
internal sealed class OutdatedFiles(IFileSystem files, MemberOptions options, BatchingBackend backend)
{
    /// <returns>The database first, and segments oldest first.</returns>
    /// <exception cref="IOException">Also if a file is deleted meanwhile.</exception>
    public List<OutdatedFile> Find(DataKey current)
    {
        List<OutdatedFile> found = [];
        if (backend.Key is var ofDatabase && ofDatabase != current)
            found.Add(new OutdatedFile(options.DatabasePath, FileKind.Database, IsPlain: ofDatabase is null));
        (Place Place, string Folder)[] folders =
        [
            (Place.Wal, options.LogDirectory), (Place.Snap, options.SnapDirectory),
            (Place.Data, options.DataDirectory), (Place.Member, options.MemberDirectory),
        ];
        IEnumerable<OutdatedFile?> others =
            from each in folders
            from path in PathsIn(each.Folder)
            select Judge(path, MemberLayout.Find(each.Place, Path.GetFileName(path)), current);
        others = others.Concat(FormerLogs().Select(JudgeKept));
        return [.. found, .. others.OfType<OutdatedFile>().Distinct().OrderBy(static file => file.Kind == FileKind.KeptForOperator)];
    }

    /// <summary>Deletes those that a start does not need. Segments that the log still holds stay.</summary>
    /// <param name="startIndex">Of the snapshot that a start would begin at. If it came from the leader, it may have a former key.</param>
    public void Delete(IEnumerable<OutdatedFile> outdated, ulong startIndex)
    {
        bool isLogInUse = false;
        foreach ((string path, FileKind kind, _) in outdated.Where(static file => file.Kind is FileKind.Segment or FileKind.Expendable))
        {
            if (SnapshotDirectory.IndexOf(path) >= startIndex)
                continue;
            using IFile? segment = kind == FileKind.Segment ? files.OpenFile(path, FileOpenMode.ReadWrite) : null;
            if (segment is not null && (isLogInUse = isLogInUse || !segment.TryLock(FileLockKind.OpenFileDescription)))
                continue;
            files.DeleteFile(path);
            // Each by itself: a power cut that brought back only an older segment would leave a gap in the log.
            files.SyncDirectory(Path.GetDirectoryName(path)!);
        }
    }

    private IEnumerable<string> PathsIn(string folder) => files.List(folder).Select(name => Path.Combine(folder, name));

    /// <returns>Null if it has no data, or has the current key, or was made since the start, which had a key.</returns>
    private OutdatedFile? Judge(string path, LayoutRow? row, DataKey current) => row switch
    {
        null or { Content: Content.None } or { DeletedBy: Deleter.Nobody or Deleter.NextStart } => null,
        { DeletedBy: Deleter.Operator } => JudgeKept(path),
        { Content: Content.Database } => new(path, FileKind.Received, IsPlain: true),
        _ when KeyIdOf(path, row.Content) is var id && id != current.Id =>
            new(path, row is { Content: Content.Log, DeletedBy: Deleter.Member } ? FileKind.Segment : FileKind.Expendable, id is null),
        _ => null,
    };

    /// <summary>The log that was copied to <c>--wal-dir</c>, and the one that a replacement has moved away from there.</summary>
    private IEnumerable<string> FormerLogs() => options.WalDirectory.Length == 0 ? [] : new[]
    {
        Path.Combine(options.MemberDirectory, MemberLayout.Wal),
        Path.TrimEndingDirectorySeparator(options.WalDirectory) + MemberLayout.ReplacedSuffix,
    }.Where(files.DirectoryExists);

    /// <summary>The operator is told to delete it, so it must not be a folder that is in use under another name.</summary>
    private OutdatedFile? JudgeKept(string path) =>
        !Contains(path, options.LogDirectory) && !Contains(path, options.SnapDirectory) && MayHoldPlainData(path)
            ? new(path, FileKind.KeptForOperator, IsPlain: true)
            : null;

    private bool Contains(string folder, string path) => (files.ResolvePath(path) + Path.DirectorySeparatorChar)
        .StartsWith(files.ResolvePath(folder) + Path.DirectorySeparatorChar, StringComparison.Ordinal);

    private bool MayHoldPlainData(string path)
    {
        try
        {
            if (path == options.DamagedDatabasePath && new DamageMarks(files, options).IsDamagedCopyEncrypted)
                return false;
            return files.DirectoryExists(path)
                ? PathsIn(path).Any(MayHoldPlainData)
                : MemberLayout.ContentOf(Path.GetFileName(path)) is not Content.None and var content && KeyIdOf(path, content) is null;
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException or BackendLockedException)
        {
            return true; // These files are the operator's, and must not stop the member or the rewrite of its own.
        }
    }

    /// <returns>Null if the file is plain or damaged.</returns>
    private string? KeyIdOf(string path, Content content)
    {
        try
        {
            byte[]? header = content switch
            {
                Content.Database => DatabasePeek.ReadKeyHeader(files, path),
                Content.Log => WalReader.ReadKeyHeader(files, path),
                Content.Snapshot => SnapshotDirectory.ReadKeyHeader(files, path),
                _ => null,
            };
            return header is null ? null : Envelope.Parse(header, path).Id;
        }
        catch (CorruptException)
        {
            return null;
        }
    }
}

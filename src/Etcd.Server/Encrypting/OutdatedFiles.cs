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

    /// <summary>A folder in which a restore has kept the member's earlier data, or left its draft, or a damaged database that
    /// a repair has kept. Only the operator deletes it.</summary>
    BeforeRestore,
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
        foreach (string path in PathsIn(options.LogDirectory))
        {
            if (path.EndsWith(".wal", StringComparison.Ordinal))
                AddUnlessCurrent(path, FileKind.Segment, WalReader.ReadKeyHeader);
            else if (path.EndsWith(".wal.broken", StringComparison.Ordinal))
                AddUnlessCurrent(path, FileKind.Expendable, WalReader.ReadKeyHeader);
        }
        foreach (string path in PathsIn(options.SnapDirectory))
        {
            if (path.EndsWith(".snap", StringComparison.Ordinal) || path.EndsWith(".snap.broken", StringComparison.Ordinal))
                AddUnlessCurrent(path, FileKind.Expendable, SnapshotDirectory.ReadKeyHeader);
            else if (path.EndsWith(".snap.db", StringComparison.Ordinal))
                found.Add(new OutdatedFile(path, FileKind.Received, IsPlain: true));
        }
        found.AddRange(PathsIn(options.DataDirectory).Concat(PathsIn(options.LogDirectory)).Distinct()
            .Where(static path => IsFromRestore(Path.GetFileName(path)))
            .Concat(PathsIn(options.MemberDirectory)
                .Where(path => path == options.DamagedDatabasePath && !new DamageMarks(files, options).IsDamagedCopyEncrypted))
            .Where(MayHoldPlainData)
            .Select(static path => new OutdatedFile(path, FileKind.BeforeRestore, IsPlain: true)));
        return found;

        void AddUnlessCurrent(string path, FileKind kind, Func<IFileSystem, string, byte[]?> readHeader)
        {
            if (KeyIdOf(path, readHeader) is var id && id != current.Id)
                found.Add(new OutdatedFile(path, kind, IsPlain: id is null));
        }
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

    private static bool IsFromRestore(string name) =>
        name.Contains(MemberFileNames.BeforeRestore, StringComparison.Ordinal) || name == MemberFileNames.RestoreDraft
        || name.Contains(MemberFileNames.LostPrefix, StringComparison.Ordinal);

    private bool MayHoldPlainData(string path)
    {
        try
        {
            return files.DirectoryExists(path) ? PathsIn(path).Any(MayHoldPlainData) : Path.GetFileName(path).Split('.') switch
            {
                [.., "db"] or ["db", "tmp", "defrag" or "proof"] => KeyIdOf(path, DatabasePeek.ReadKeyHeader) is null,
                [_, "wal", ..] => KeyIdOf(path, WalReader.ReadKeyHeader) is null,
                [_, "snap", ..] => KeyIdOf(path, SnapshotDirectory.ReadKeyHeader) is null,
                _ => false,
            };
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException or BackendLockedException)
        {
            return true; // These files are the operator's, and must not stop the member or the rewrite of its own.
        }
    }

    /// <returns>Null if the file is plain or damaged.</returns>
    private string? KeyIdOf(string path, Func<IFileSystem, string, byte[]?> readHeader)
    {
        try
        {
            return readHeader(files, path) is { } header ? Envelope.Parse(header, path).Id : null;
        }
        catch (CorruptException)
        {
            return null;
        }
    }
}

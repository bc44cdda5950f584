using System.Globalization;
using Etcd.Encryption;
using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Protocol.Raft;

namespace Etcd.Wal.Snapshots;

/// <summary>A snapshot file that could not be read.</summary>
/// <param name="Path">Where it was.</param>
/// <param name="BrokenPath">Where it is now; null if it could not be renamed.</param>
/// <param name="Error">etcd's text and what was found.</param>
public sealed record BrokenSnapshot(string Path, string? BrokenPath, string Error);

/// <summary>What <see cref="SnapshotDirectory.LoadNewest"/> found.</summary>
/// <param name="Snapshot">Null if there is none that can be read and that the log vouches for; no error at start.</param>
/// <param name="Broken">Files that were set aside on the way; etcd warns about each.</param>
/// <param name="UnexpectedFiles">Names that do not belong there (etcd: <c>found unexpected non-snap file; skipping</c>).</param>
public sealed record SnapshotLoad(Snapshot? Snapshot, IReadOnlyList<BrokenSnapshot> Broken, IReadOnlyList<string> UnexpectedFiles);

/// <summary>The files of <c>member/snap</c> other than the database itself.</summary>
/// <remarks><code>
/// %016x-%016x.snap    term, index    the state as raft's snapshot sees it
/// %016x.snap.db       index          a whole database received from the leader
/// tmp…                               one of the two while it is being written; removed at start
/// db.tmp.restored                    no member has run on this restored database; removed at start
/// db.tmp.…                           left by an interrupted defragmentation; removed at start
/// </code>
/// Thread-safe as long as one thread at a time saves.</remarks>
public sealed class SnapshotDirectory(IFileSystem files, string directory, SnapshotTimes times)
{
    /// <summary>An empty file. Every etcd, in Go too, deletes files with its prefix when it starts.</summary>
    public const string RestoredMark = DefragmentPrefix + ".restored";

    private const string SnapSuffix = ".snap", DatabaseSuffix = ".snap.db", BrokenSuffix = ".broken";
    private const string TemporaryPrefix = "tmp", DefragmentPrefix = "db.tmp", Database = "db";

    private long _temporaryNames;

    /// <summary>For tools, which do not measure.</summary>
    public SnapshotDirectory(IFileSystem files, string directory)
        : this(files, directory, SnapshotTimes.Unobserved)
    {
    }

    /// <summary>Opens encrypted files. New ones get the current key.</summary>
    public Keyring Keys { get; init; } = Keyring.None;

    /// <summary>What <see cref="Keyring.Open"/> takes for a .snap file; null if it is plain, or its start is damaged.</summary>
    public static byte[]? ReadKeyHeader(IFileSystem files, string path) => EncryptedSnapshotFile.ReadKeyHeader(files, path);

    /// <returns>The index in the name of a .snap file; null for any other file.</returns>
    public static ulong? IndexOf(string path) =>
        path.EndsWith(SnapSuffix, StringComparison.Ordinal) && Path.GetFileNameWithoutExtension(path).Split('-') is [_, var digits]
        && ulong.TryParse(digits, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ulong index) ? index : null;

    /// <summary>Removes what an interrupted download or defragmentation left.</summary>
    /// <returns>The paths removed.</returns>
    public IReadOnlyList<string> RemoveLeftovers()
    {
        List<string> removed = [];
        foreach (string name in files.List(directory))
        {
            if (!name.StartsWith(TemporaryPrefix, StringComparison.Ordinal) && !name.StartsWith(DefragmentPrefix, StringComparison.Ordinal))
                continue;
            string path = Path.Combine(directory, name);
            files.DeleteFile(path);
            if (name == RestoredMark)
                SyncDirectory(); // It must not come back once the log has grown.
            else
                removed.Add(path);
        }
        return removed;
    }

    /// <summary>Writes a snapshot file; durable when this returns. Its record in the log comes after, so that a file without a record
    /// is never chosen.</summary>
    /// <returns>The path; null for an empty snapshot, of which none is kept.</returns>
    /// <exception cref="IOException">The disk refused; no half file is left under the final name.</exception>
    public string? Save(Snapshot snapshot) => snapshot.IsEmpty ? null : Save(snapshot.Metadata, snapshot.Data.Length, [snapshot.Data]);

    /// <summary>As <see cref="Save(Snapshot)"/>, for data that is not in memory as a whole.</summary>
    /// <param name="data">Its pieces; read twice.</param>
    public string Save(SnapshotMetadata metadata, long dataBytes, IEnumerable<ReadOnlyMemory<byte>> data)
    {
        long began = times.Begin();
        IEnumerable<ReadOnlyMemory<byte>> pieces = Keys.Current is { } key
            ? EncryptedSnapshotFile.Encode(key, metadata, dataBytes, data)
            : SnapshotFileCodec.Encode(metadata, checked((int)dataBytes), data);
        times.End(SnapshotWork.Encode, began);
        string path = Path.Combine(directory, $"{metadata.Term:x16}-{metadata.Index:x16}{SnapSuffix}");
        string temporary = NextTemporaryPath();
        try
        {
            using (IFile file = files.OpenFile(temporary, FileOpenMode.Truncate, FilePermissions.Shared))
            {
                long offset = 0;
                foreach (ReadOnlyMemory<byte> piece in pieces.Where(static piece => !piece.IsEmpty))
                {
                    file.Write(offset, piece.Span);
                    offset += piece.Length;
                }
                long written = times.Begin();
                file.Sync();
                times.End(SnapshotWork.Sync, written);
            }
            files.Rename(temporary, path);
            files.SyncDirectory(directory);
            times.End(SnapshotWork.Save, began);
            return path;
        }
        catch
        {
            files.DeleteFile(temporary);
            throw;
        }
    }

    /// <summary>Reads the newest snapshot that the log vouches for. Files that cannot be read are renamed to <c>….broken</c>, and the
    /// next one is tried. With keys no file is renamed, and damage is an error unless an older file can stand in: the log of a member that
    /// has changed its key no longer reaches back to the start.</summary>
    /// <exception cref="KeyException">A file is encrypted, and the keys do not open it.</exception>
    /// <param name="valid">From <see cref="WalReader.ValidSnapshots"/>; null accepts every readable file.</param>
    /// <param name="content">Maps a large file; the data is then valid until it is disposed. Null reads into an array.</param>
    public SnapshotLoad LoadNewest(IReadOnlyList<WalSnapshot>? valid, MappedContent? content = null)
    {
        List<BrokenSnapshot> broken = [];
        List<string> unexpected = [];
        List<string> names = [];
        foreach (string name in files.List(directory))
        {
            if (name.EndsWith(SnapSuffix, StringComparison.Ordinal))
                names.Add(name);
            else if (name != Database && !name.EndsWith(DatabaseSuffix, StringComparison.Ordinal))
                unexpected.Add(name);
        }
        names.Sort(StringComparer.Ordinal);
        for (int i = names.Count - 1; i >= 0; i--)
        {
            string path = Path.Combine(directory, names[i]);
            try
            {
                Snapshot snapshot = SnapshotFileCodec.Read(path, ReadFile(path, content));
                if (valid is null || valid.Any(v => v.Index == snapshot.Metadata.Index && v.Term == snapshot.Metadata.Term))
                    return new SnapshotLoad(EncryptedSnapshotFile.Decrypt(snapshot, Keys, path, content), broken, unexpected);
            }
            catch (CorruptException e)
            {
                broken.Add(Keys.IsEmpty ? SetAside(path, e.Reason) : new BrokenSnapshot(path, null, e.Reason));
            }
        }
        if (!Keys.IsEmpty && broken is [var newest, ..])
            throw new CorruptException(newest.Path, -1, newest.Error);
        return new SnapshotLoad(null, broken, unexpected);
    }

    /// <summary>Whether the .snap file of an index exists and matches its checksum.</summary>
    /// <param name="mostBytes">A longer file is not read.</param>
    public bool IsSound(ulong index, long mostBytes)
    {
        if (files.List(directory).LastOrDefault(name => IndexOf(name) == index) is not { } found)
            return false;
        string path = Path.Combine(directory, found);
        try
        {
            using IFile file = files.OpenFile(path, FileOpenMode.Read);
            return file.Length > mostBytes || SnapshotFileCodec.Read(path, ReadFile(path, content: null)).Metadata.Index == index;
        }
        catch (Exception failure) when (failure is CorruptException or FileNotFoundException)
        {
            return false;
        }
    }

    /// <summary>Where the database that belongs to a received snapshot is.</summary>
    public string DatabasePath(ulong index) => Path.Combine(directory, $"{index:x16}{DatabaseSuffix}");

    /// <summary>Begins to receive a database from the leader.</summary>
    public IncomingDatabase ReceiveDatabase() => new(files, this, NextTemporaryPath(), times);

    /// <summary>Deletes received databases older than a snapshot: they were installed or overtaken.</summary>
    /// <returns>The paths deleted.</returns>
    public IReadOnlyList<string> ReleaseDatabases(ulong snapshotIndex)
    {
        List<string> released = [];
        foreach (string name in files.List(directory))
        {
            if (!TryParseDatabase(name, out ulong index) || index >= snapshotIndex)
                continue;
            string path = Path.Combine(directory, name);
            files.DeleteFile(path);
            released.Add(path);
        }
        return released;
    }

    private static bool TryParseDatabase(string name, out ulong index)
    {
        index = 0;
        if (!name.EndsWith(DatabaseSuffix, StringComparison.Ordinal))
            return false;
        ReadOnlySpan<char> digits = name.AsSpan(0, name.Length - DatabaseSuffix.Length);
        return ulong.TryParse(digits, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out index);
    }

    internal void SyncDirectory() => files.SyncDirectory(directory);

    private string NextTemporaryPath() => Path.Combine(directory, $"{TemporaryPrefix}{Interlocked.Increment(ref _temporaryNames)}");

    private ReadOnlyMemory<byte> ReadFile(string path, MappedContent? content)
    {
        using IFile file = files.OpenFile(path, FileOpenMode.Read);
        long length = file.Length;
        if (length > Array.MaxLength)
            throw new CorruptException(path, -1, $"snap: the file is {length} bytes long");
        if (content is not null && length >= MappedContent.WorthwhileBytes)
            return content.Map(file, (int)length);
        byte[] bytes = new byte[length];
        int read = file.Read(0, bytes);
        return read == bytes.Length ? bytes : throw new CorruptException(path, read, "snap: the file shrank while it was read");
    }

    private BrokenSnapshot SetAside(string path, string error)
    {
        string brokenPath = path + BrokenSuffix;
        try
        {
            files.Rename(path, brokenPath);
            return new BrokenSnapshot(path, brokenPath, error);
        }
        catch (IOException)
        {
            return new BrokenSnapshot(path, null, error); // Reported to the caller, which still gets the next file that can be read.
        }
    }
}

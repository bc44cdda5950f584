using Etcd.Bolt;
using Etcd.Foundation;
using Etcd.Foundation.Files;

namespace Etcd.Restoring.Offline.Restore;

/// <summary>Makes a database file of a snapshot, and rejects one that is not sound.</summary>
public static class SnapshotCopy
{
    internal static SnapshotChecksum Write(
        IFileSystem files, SnapshotFile snapshot, string path, bool skipsHashCheck, CancellationToken cancellationToken)
    {
        using IFile target = files.OpenFile(path, FileOpenMode.Truncate);
        files.RequireRoom(path, snapshot.LeastBytes);
        SnapshotChecksum checksum = snapshot.ReadInto(target, cancellationToken);
        RequireChecksum(checksum, skipsHashCheck);
        return checksum;
    }

    /// <exception cref="OfflineException">The checksum is missing or wrong.</exception>
    public static void RequireChecksum(SnapshotChecksum checksum, bool skipsHashCheck)
    {
        if (!checksum.IsPresent && !skipsHashCheck)
        {
            throw new OfflineException(
                "snapshot missing hash but --skip-hash-check=false",
                "the file does not end in a checksum. If it is the database of a member that was stopped when it was copied, add --skip-hash-check; "
                + "if it came from `etcdctl snapshot save`, it was cut off: copy it again");
        }
        if (checksum.FindMismatch() is { } mismatch && !skipsHashCheck)
            throw new OfflineException(mismatch, "the file has changed since it was saved: copy it again, or use another snapshot");
    }

    /// <summary>For a copy that no checksum vouches for.</summary>
    internal static void CheckPages(BoltDatabase database, string snapshotPath, CancellationToken cancellationToken)
    {
        if (database.Check(cancellationToken) is { Count: > 0 } faults)
        {
            throw new OfflineException(
                $"snapshot file integrity check failed. {faults.Count} errors found.\n{string.Join('\n', faults)}",
                ShellLine.Of($"the file is damaged, or was copied while etcd wrote to it: "
                + $"take a snapshot with `etcdctl snapshot save` instead. "
                + $"If there is no other, `etcdutl bbolt compact -o salvaged.db {snapshotPath:path}` copies what can be read"));
        }
    }
}

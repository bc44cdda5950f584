using Etcd.Archive.Recovery;
using Etcd.Encryption;
using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Restoring.Offline;
using Etcd.Restoring.Offline.Restore;
using Etcd.Wal;

namespace Etcd.Restoring.Job;

/// <summary>Applies the log beside a member's database to a copy of that database, which lacks the last acknowledged writes.</summary>
internal static class LogBeside
{
    /// <param name="source">The database in the member's folder.</param>
    /// <param name="own">Of the member that is restored, if its settings are known.</param>
    /// <returns>The state after the last entry, which the caller disposes of. Null if there is no log, or it ends too early.</returns>
    /// <exception cref="OfflineException">There is a log, and it cannot be applied.</exception>
    public static ReplayedState? Replay(
        IFileSystem files, string source, MemberFolders? own, string copy, Keyring keys, TimeProvider clock,
        CancellationToken cancellationToken)
    {
        try
        {
            return BareDatabase.ReadLog(files, source, own, copy, keys) is { } log
                ? new MemberReplay(files, copy, keys, clock)
                    .Run(log.Start.Index, log.Snapshot?.Data ?? default, log.Entries, cancellationToken)
                : null;
        }
        catch (Exception failure) when (failure is CorruptException or WalException or KeyException)
        {
            throw new OfflineException(
                $"the log beside {source} may have later writes, and cannot be applied: {failure.Message}",
                $"{(failure as KeyException)?.Fix ?? "use another member's files"}. "
                + "To restore the database alone, and lose those writes and the v2 keys, add --ignore-log",
                failure);
        }
    }
}

using Etcd.Bolt;
using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Store.AtRest;

namespace Etcd.Restoring.Offline;

/// <summary>Verifies a stopped member's database before a tool copies or changes it. The result has no checksums, so the damage would be
/// taken for data from then on.</summary>
public static class MemberChecksums
{
    /// <summary>Does nothing for a file that is not a member's, has no checksums, or is in use.</summary>
    /// <exception cref="OfflineException">A page does not match.</exception>
    public static void Verify(IFileSystem files, string database)
    {
        if (Path.GetFileName(database) != "db"
            || Path.GetDirectoryName(Path.GetDirectoryName(Path.GetFullPath(database))) is not { } member)
            return;
        string checksums = Path.Combine(member, MemberLayout.Checksums);
        if (FindMismatch(files, database, checksums, CancellationToken.None) is { } mismatch)
        {
            throw new OfflineException(
                mismatch.Message,
                ShellLine.Of($"start the member, which repairs itself if it can. To take the file as it is, damage included: "
                    + $"rm {checksums:path}"), mismatch);
        }
    }

    /// <returns>The first page that does not match. Null also if there are no checksums, or the database cannot be opened.</returns>
    internal static CorruptException? FindMismatch(
        IFileSystem files, string database, string checksums, CancellationToken cancellationToken)
    {
        if (!files.FileExists(checksums) || !files.FileExists(database))
            return null;
        CorruptException? first = null;
        var options = new BoltOptions
        {
            ReadOnly = true,
            InitialMapBytes = 0,
            LockTimeout = TimeSpan.Zero,
            ChecksumPath = checksums,
            Damaged = damage => first ??= damage,
        };
        try
        {
            using BoltDatabase opened = BoltDatabase.Open(files, database, options, cancellationToken);
            if (opened.Checksums!.WereFound)
                opened.Check(cancellationToken);
        }
        catch (Exception unopened) when (unopened is CorruptException or BoltException { Error: BoltError.LockTimeout })
        {
            return null; // The tool finds that, too, and has its own words for it.
        }
        return first;
    }
}

using Etcd.Bolt;
using Etcd.Foundation;
using Etcd.Foundation.Files;

namespace Etcd.Restoring.Offline;

/// <summary>Rewrites a database file without holes.</summary>
public sealed class Defragmentation(IFileSystem files, OfflineDatabase databases)
{
    // A server removes files of such names when it starts.
    private const string CopySuffix = ".tmp.defrag";

    /// <summary>The file is replaced when its copy is complete and on disk; whatever happens before leaves it as it was.</summary>
    /// <param name="path">The database.</param>
    /// <param name="begin">Told the sizes before.</param>
    /// <param name="cancellationToken">Ends the copying.</param>
    /// <exception cref="OfflineException">It is missing, in use or damaged.</exception>
    /// <exception cref="IOException">The disk refuses, for example because it has no room for a copy.</exception>
    public (BoltStatistics Before, BoltStatistics After) Run(string path, Action<BoltStatistics> begin, CancellationToken cancellationToken)
    {
        string copy = path + CopySuffix;
        using BoltDatabase database = databases.Write(path); // Its lock keeps a server out until the copy is in place.
        BoltStatistics before = database.Statistics;
        begin(before);
        try
        {
            files.DeleteFile(copy);
            CreateWithSameRights(path, copy);
            database.CompactTo(copy, cancellation: cancellationToken);
            files.Rename(copy, path);
            files.SyncDirectory(Path.GetDirectoryName(Path.GetFullPath(path))!);
        }
        catch (CorruptException damage)
        {
            throw OfflineDatabase.Damaged(damage);
        }
        finally
        {
            files.DeleteFile(copy);
        }
        using BoltDatabase compact = databases.Write(path);
        return (before, compact.Statistics);
    }

    /// <summary>A copy that belongs to root would keep the member from starting. The file is new, so that no link can make root
    /// give another one away.</summary>
    private void CreateWithSameRights(string path, string copy)
    {
        using IFile old = files.OpenFile(path, FileOpenMode.Read), fresh = files.OpenFile(copy, FileOpenMode.CreateNew);
        try
        {
            fresh.CopyRightsOf(old);
        }
        catch (Exception denied) when (denied is IOException or UnauthorizedAccessException)
        {
            // Compat: a user who may not give the file away keeps it, as with Go's tool.
        }
    }
}

using Etcd.Bolt;
using Etcd.Cli;
using Etcd.Client;
using Etcd.Encryption;
using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Protocol.Rpc;
using Etcd.Restoring.Offline;
using Etcd.Server.Boot;
using Etcd.Store.AtRest;
using Etcd.Store.Backend;
using Etcd.Store.Comparing;

namespace Etcd.App.Commands.Rehearse;

/// <summary>Writes the two databases of a rehearsal, in small steps that do not delay the member's own syncs.</summary>
internal sealed class Snapshots(MemberClient client, ProgressLine progress, CancellationToken cancellationToken)
{
    public const string OtherSnapshotFix = "give a newer snapshot of this cluster, or leave --snapshot out";

    /// <summary>A restore numbers the log anew, and may keep the ids of the cluster and its members.</summary>
    public const string RestoreHint = "a snapshot from before a restore does not fit the log: then leave --snapshot out. Otherwise ";

    private static readonly IFileSystem s_files = RealFileSystem.Instance;

    /// <summary>A copy of the member's database file would be torn, because the member writes while it is read.</summary>
    public async Task DownloadAsync(string path)
    {
        using IFile file = s_files.OpenFile(path, FileOpenMode.CreateNew);
        BulkWriter writer = WriterOf(file, "copying the member's database");
        var checksum = new SnapshotChecksum();
        try
        {
            await foreach (SnapshotResponse part in client.SnapshotAsync(cancellationToken))
            {
                writer.Append(part.Blob.Span);
                checksum.Append(part.Blob.Span);
            }
        }
        catch (EtcdClientException failure)
        {
            string fix = client.Status.IsLearner ? "a learner gives no snapshot: rehearse on a voting member"
                : failure.Fault is null && writer.Length == 0 ? MemberClient.CredentialsFix
                : "repeat the rehearsal when the member runs";
            throw new BootException($"the member gives no snapshot: {failure.Cause}", fix, cause: failure);
        }
        Finish(file, checksum, "the member's snapshot", "repeat the rehearsal");
    }

    public void Copy(string source, string path)
    {
        using var snapshot = SnapshotFile.Open(s_files, source);
        using IFile file = s_files.OpenFile(path, FileOpenMode.CreateNew);
        BulkWriter writer = WriterOf(file, "copying the snapshot");
        Finish(file, snapshot.Read((_, bytes) => writer.Append(bytes), cancellationToken), source, OtherSnapshotFix);
    }

    /// <summary>A snapshot does not name its cluster, so this goes by its index, its members and its newest record.</summary>
    public bool AreOfOneCluster(string earlierPath, string laterPath)
    {
        var opener = new OfflineDatabase(s_files, OfflineDatabase.DefaultLockTimeout, cancellationToken);
        using BoltDatabase earlierFile = opener.Read(earlierPath), laterFile = opener.Read(laterPath);
        using BoltReadTransaction earlier = earlierFile.BeginRead(), later = laterFile.BeginRead();
        return StoredPosition.Read(s_files, earlierPath).Index <= StoredPosition.Read(s_files, laterPath).Index
            && MemberIdsOf(earlier, earlierPath).Intersect(MemberIdsOf(later, laterPath)).Any()
            && new KeyComparison(earlier, later, cancellationToken).MayBeOneHistory();
    }

    private static IEnumerable<ulong> MemberIdsOf(BoltReadTransaction database, string path)
    {
        var content = StoredContent.Read(database, DatabaseFormat.Read(database, Keyring.None, path));
        return content.Members.Select(static member => member.Id).Concat(content.Removed);
    }

    private static void Finish(IFile file, SnapshotChecksum checksum, string name, string fix)
    {
        if (!checksum.IsPresent || checksum.FindMismatch() is not null)
            throw new BootException($"{name} does not end in its checksum: it is cut off, damaged, or no snapshot", fix);
        file.SetLength(checksum.DatabaseBytes);
    }

    private BulkWriter WriterOf(IFile file, string doing)
    {
        var writer = new BulkWriter(file, client.Status.DbSize);
        progress.Show(() => $"{doing}: {ByteCount.Format((ulong)writer.Length)} of {ByteCount.Format((ulong)client.Status.DbSize)}");
        return writer;
    }
}

using Etcd.Bolt;
using Etcd.Encryption;
using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Networking.Dns;
using Etcd.Protocol.Raft;
using Etcd.Store.AtRest;
using Etcd.Store.Backend;
using Etcd.Store.Membership;
using Etcd.Store.V2;
using Etcd.Wal.Snapshots;

namespace Etcd.Restoring.Offline.Restore;

/// <summary>Makes a data directory of a new cluster's member out of another cluster's snapshot
/// (docs/formats/disk.md#restoring-a-snapshot).</summary>
/// <remarks><code>
/// snapshot ── checksum ─→ member.restoring/snap/db ── members, log position of the new cluster ─┐
///                         member.restoring/snap/….snap   the members for etcd up to 3.5          ├─→ rename to member/
///                         member.restoring/wal/          one entry per member, all committed    ─┘
/// </code>
/// Each member restores the same file with its own name, and they start as one cluster. Any version of etcd from 3.4 on may.</remarks>
public sealed class SnapshotRestore(IFileSystem files, RestoreRequest request, TimeProvider clock, Logger log)
{
    // What an empty disk has in it where it is mounted.
    private const string FileSystemsOwn = "lost+found";

    /// <exception cref="OfflineException">The request contradicts itself, the target is in use, or the snapshot is not sound.</exception>
    /// <exception cref="IOException">The disk refuses.</exception>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        IReadOnlyList<StoredMember> members = await FindMembersAsync(cancellationToken);
        CheckTarget();
        log.Info("restoring snapshot", Places());
        using SnapshotFile snapshot = SnapshotFile.Open(files, request.SnapshotPath, request.StandardInput);
        MemberChecksums.Verify(files, request.SnapshotPath);
        using var draft = new DraftFolder(files, request.DataDirectory);
        V2Store v2 = Unpack(snapshot, draft.Folders.Database, cancellationToken);
        var cluster = new NewCluster(members);
        TakeOver(draft.Folders.Database, cluster, cancellationToken);
        var position = new SnapshotMetadata(cluster.ConfState, cluster.LastIndex, NewCluster.Term);
        new SnapshotDirectory(files, draft.Folders.Snap) { Keys = request.Keys }
            .Save(new Snapshot(position, cluster.MakeV2Document(v2, version: null)));
        cancellationToken.ThrowIfCancellationRequested();
        Finish(draft, members, position);
        log.Info("restored snapshot", Places());
    }

    private async Task<IReadOnlyList<StoredMember>> FindMembersAsync(CancellationToken cancellationToken)
    {
        if (!PeerUrls.TryNormalize(request.PeerUrls.ToArray(), out IReadOnlyList<string>? advertised, out string? error)
            || !InitialCluster.TryParse(request.InitialCluster, out InitialCluster? cluster, out error))
        {
            throw new OfflineException(error);
        }
        if (cluster.CheckNames(request.Name) is { } refusal)
            throw new OfflineException(refusal, "--name must be one of the names in --initial-cluster, and each URL may stand there once");
        if (await UrlComparison.FindDifferenceAsync(cluster.PeerUrlsByName[request.Name], advertised, clock, cancellationToken) is { } difference)
            throw new OfflineException(cluster.DescribeMismatch(request.Name, advertised, difference));
        return cluster.TryMakeMembers(request.InitialClusterToken, out IReadOnlyList<StoredMember>? members, out error) ? members : throw new OfflineException(error);
    }

    private void CheckTarget()
    {
        string target = request.DataDirectory;
        string[] content = files.DirectoryExists(target) ? [.. files.List(target).Where(static name => name != FileSystemsOwn)] : [];
        if (files.FileExists(target) || content.Length > 0)
        {
            bool isLeftover = content is [MemberLayout.RestoreDraft];
            throw new OfflineException(
                $"data-dir \"{target}\" not empty or could not be read",
                isLeftover ? "it holds only what an interrupted restore left: unless one is still running, remove it and try again" : "restore into a new directory, or move this one away first; nothing in it was touched");
        }
        string elsewhere = request.WalDirectory;
        if (elsewhere.Length > 0 && (files.FileExists(elsewhere) || files.DirectoryExists(elsewhere)))
            throw new OfflineException($"wal-dir \"{elsewhere}\" exists", "the log goes into a directory that restore makes itself: name one that does not exist yet");
    }

    /// <returns>The v2 store of the snapshot's cluster, or an empty one if that has no keys.</returns>
    private V2Store Unpack(SnapshotFile snapshot, string path, CancellationToken cancellationToken)
    {
        SnapshotChecksum checksum = SnapshotCopy.Write(files, snapshot, path, request.SkipsHashCheck, cancellationToken);
        if (request.SkipsHashCheck)
        {
            using BoltDatabase database = new OfflineDatabase(files, OfflineDatabase.DefaultLockTimeout, cancellationToken).Read(path);
            SnapshotCopy.CheckPages(database, request.SnapshotPath, cancellationToken);
        }
        V2Store? v2 = SnapshotV2Keys.Take(files, path, request.Keys, request.SnapshotPath);
        if (!checksum.IsPresent && request.ApplyLog?.Invoke(path) is { } replayed)
        {
            log.Info("applied the log beside the database; the other members must restore the same database and log");
            v2 = replayed;
        }
        return v2 is { HasUserData: true } ? v2 : new V2Store();
    }

    private void TakeOver(string path, NewCluster cluster, CancellationToken cancellationToken)
    {
        using BoltDatabase database =
            new OfflineDatabase(files, OfflineDatabase.DefaultLockTimeout, cancellationToken).Write(path, request.InitialMapBytes);
        UseKeyOf(database);
        log.Info("Trimming membership information from the backend...");
        cluster.TakeOver(database, request.RevisionBump == 0 ? null : Bump(NewCluster.LastRevision(database)));
    }

    private void UseKeyOf(BoltDatabase database)
    {
        using BoltReadTransaction transaction = database.BeginRead();
        if (DatabaseFormat.ReadHeader(transaction) is not { } header)
            return;
        if (request.Keys.IsEmpty)
        {
            log.Warn(
                "the snapshot is encrypted; start the member with --encryption-key",
                ("keys", Envelope.Parse(header, request.SnapshotPath).KeyNames));
            return;
        }
        request.Keys.Use(request.Keys.Open(header, request.SnapshotPath));
    }

    private long Bump(long latest)
    {
        if (request.RevisionBump > (ulong)(long.MaxValue - latest))
            throw new OfflineException($"revision {latest} cannot be raised by {request.RevisionBump}", "revisions end at 2^63 - 1: choose a smaller --bump-revision");
        long raised = latest + (long)request.RevisionBump;
        log.Info("bumping latest revision", ("latest-revision", latest), ("bump-amount", request.RevisionBump), ("new-latest-revision", raised));
        log.Info("marking revision compacted", ("revision", raised));
        return raised;
    }

    private void Finish(DraftFolder draft, IReadOnlyList<StoredMember> members, SnapshotMetadata position)
    {
        string member = files.ResolvePath(Path.Combine(request.DataDirectory, MemberLayout.Member));
        string wanted = files.ResolvePath(MemberFolders.Of(request.DataDirectory, request.WalDirectory).Wal);
        bool isInMember = (wanted + Path.DirectorySeparatorChar).StartsWith(member + Path.DirectorySeparatorChar, StringComparison.Ordinal);
        string directory = isInMember ? draft.Member + wanted[member.Length..] : wanted;
        // It may be the data directory or lie above it; then it belongs to the draft.
        bool isNew = !isInMember && !files.DirectoryExists(directory);
        // A log in the usual place tells the server by itself that no member has run on this database.
        if (directory != draft.Folders.Wal)
            files.OpenFile(Path.Combine(draft.Folders.Snap, SnapshotDirectory.RestoredMark), FileOpenMode.Truncate).Dispose();
        try
        {
            WriteLog(directory, members, position);
            draft.Complete();
        }
        catch when (isNew)
        {
            files.DeleteDirectory(directory);
            throw;
        }
    }

    private void WriteLog(string directory, IReadOnlyList<StoredMember> members, SnapshotMetadata position)
    {
        ulong clusterId = FirstLog.Write(files, directory, members, request.Name, position, request.Keys).ClusterId;
        foreach (StoredMember member in members)
        {
            log.Info("added member",
                LogField.Hex("cluster-id", clusterId), ("local-member-id", "0"), LogField.Hex("added-peer-id", member.Id), ("added-peer-peer-urls", member.PeerUrls));
        }
    }

    private LogField[] Places()
    {
        MemberFolders folders = MemberFolders.Of(request.DataDirectory, request.WalDirectory);
        return [("path", request.SnapshotPath), ("wal-dir", folders.Wal), ("data-dir", request.DataDirectory), ("snap-dir", folders.Snap), ("initial-memory-map-size", request.InitialMapBytes)];
    }
}

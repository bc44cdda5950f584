using Etcd.Archive;
using Etcd.Archive.Forks;
using Etcd.Archive.Format;
using Etcd.Archive.Reading;
using Etcd.Bolt;
using Etcd.Cli;
using Etcd.Encryption;
using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Foundation.Platform;
using Etcd.Protocol.Joining;
using Etcd.Protocol.Raft;
using Etcd.Restoring.Offline;
using Etcd.Restoring.Offline.Restore;
using Etcd.Store.Membership;

namespace Etcd.Restoring.Job;

/// <summary>Makes a member of a new cluster from an archive, a snapshot or a stopped member (docs/adr/0071-one-restore.md).</summary>
/// <remarks><see cref="PrepareAsync"/> builds a draft and changes nothing else. <see cref="FenceAsync"/> stops the old cluster, and
/// <see cref="Complete"/> puts the draft in place. Disposing of the job before that deletes the draft. Only a fence is written to an
/// archive. Its methods block, and have one caller.</remarks>
internal sealed class RestoreJob(RestoreJobRequest request, IFileSystem files, Keyring keys, TimeProvider clock) : IDisposable
{
    private readonly List<string> _warnings = [], _undone = [];
    private ISourceReader? _reader;
    private ArchivedSetup? _setup;
    private MemberReplacement? _replacement;
    private OldClusterFence? _unwrittenFence;
    private bool _isPrepared;

    /// <summary>Gets each warning of the report when it arises, so that a restore that fails shows its warnings too.</summary>
    public Action<string>? Warned { get; init; }

    public IProgress<ArchiveProgress>? Progress { get; init; }

    /// <summary>The parts of the job that could not be done, each with what the operator must do instead.</summary>
    public IReadOnlyList<string> Undone => _undone;

    /// <summary>The folder with the data that a prepared job replaces; null if there is none.</summary>
    public string? OldMember => _replacement?.OldMember;

    /// <summary>Gives every expected failure of a job one type. Its fix is empty if the request has to be corrected.</summary>
    /// <returns>Null for any other exception.</returns>
    public static OfflineException? Explain(Exception problem) => problem switch
    {
        OfflineException known => known,
        ArchiveException archive => new(archive.Message, archive.FixForReader, archive),
        KeyException key => new(key.Message, key.Fix, key),
        CorruptException or BoltException => new(problem.Message, "the backup is damaged: use another copy", problem),
        IOException or UnauthorizedAccessException => new(problem.Message, "check that file, and the free space of its disk", problem),
        ExitException => new(problem.Message, cause: problem),
        _ => null,
    };

    /// <summary>Opens the source, and writes nothing. Only a caller that must clear the data directory first needs to call it.</summary>
    public async Task OpenAsync(CancellationToken cancellationToken)
    {
        _reader = request.Source.NewReader(new RestoreContext(request, files, keys, clock, Warn, Progress) { LeaveUndone = _undone.Add });
        _setup = await _reader.OpenAsync(cancellationToken);
        request.CheckSetup?.Invoke(_setup);
    }

    /// <summary>Builds the new member in a draft. The old member cannot start until the job is disposed of.</summary>
    public async Task<RestoreReport> PrepareAsync(CancellationToken cancellationToken)
    {
        if (_reader is null)
            await OpenAsync(cancellationToken);
        long opened = clock.GetTimestamp();
        _replacement = new MemberReplacement(files, request.DataDirectory, request.WalDirectory);
        var restore = new MemberRestore(files, _replacement.Draft, cancellationToken) { Keys = keys };
        SourceData data = await _reader!.ReadAsync(new Draft(_replacement, restore), cancellationToken);
        if (request.ComparesOldData && _replacement.OldRevision is { } old)
            CompareRevisions(old, data);
        if (request is { ComparesOldData: true, DiscardsLaterWrites: false } && WantsNewest(data))
            RejectLaterWrites(data);
        if (request.CheckOldMembersAsync is { } check)
            await check(data.Content.Members, cancellationToken);

        IReadOnlyList<StoredMember> members = request.Members.Choose(data);
        IEnumerable<ulong> replaced = request.KeepsMemberCertificates ? [] : data.Content.Members.Select(static member => member.Id);
        restore.Removed = [.. data.Content.Removed.Union(replaced).Except(members.Select(static member => member.Id))];
        restore.ClusterId = data.ClusterId;
        MemberMetadata ids = restore.Write(members, request.Members.OwnName, data.RaisedRevision, data.V2, data.Content.Version);
        if (!request.IsCopy)
        {
            string own = $"{request.Members.OwnName} at {members.Single(member => member.Id == ids.NodeId).PeerUrls[0]}";
            data = await PrepareSuccessionAsync(data, ids.ClusterId, own, opened, cancellationToken);
        }
        // Without a claim, a cluster writes only to an archive that is empty.
        if (!request.IsCopy)
            data.Claim?.Write(files, _replacement.DraftMember);
        cancellationToken.ThrowIfCancellationRequested();
        _isPrepared = true;
        return new RestoreReport(ids.ClusterId, ids.NodeId, data, _setup, _warnings);
    }

    /// <summary>Writes the fence, if there is a cluster to stop. It cannot be taken back, so it is the last step before
    /// <see cref="Complete"/>.</summary>
    /// <returns>The numbers of the fenced timelines.</returns>
    public async Task<IReadOnlyList<int>> FenceAsync(CancellationToken cancellationToken)
    {
        IReadOnlyList<int> fenced = _unwrittenFence is null ? [] : await _unwrittenFence.WriteAsync(cancellationToken);
        _unwrittenFence = null;
        return fenced;
    }

    /// <summary>Moves the old data aside and puts the draft in its place. The result is durable when this returns.</summary>
    /// <param name="owner">The user who gets the new files; null leaves them with this process's user.</param>
    /// <returns>The folders that have the old data.</returns>
    public IReadOnlyList<string> Complete(FileOwner? owner = null)
    {
        Invariant.Holds(_isPrepared, "only a prepared restore can be completed");
        Invariant.Holds(_unwrittenFence is null, "a restore writes its fence before it is completed");
        return _replacement!.Complete(clock.GetUtcNow(), path => owner?.Take(path));
    }

    public void Dispose()
    {
        (_reader as IDisposable)?.Dispose();
        _replacement?.Dispose();
    }

    private void Warn(string warning)
    {
        _warnings.Add(warning);
        Warned?.Invoke(warning);
    }

    /// <summary>Checks that the clusters of the archive can be replaced, and prepares their fence.</summary>
    /// <param name="opened">The timestamp at which the timelines were read.</param>
    private async Task<SourceData> PrepareSuccessionAsync(
        SourceData data, ulong clusterId, string own, long opened, CancellationToken cancellationToken)
    {
        // Members that were restored before this one may run already.
        bool IsReplaced(Timeline timeline) => timeline.Name.ClusterId != clusterId;
        Timeline[] replaced = [.. data.Timelines.Where(IsReplaced)];
        if (replaced.Length == 0)
        {
            return request.Fencing != Fencing.Required || data.Timelines.Count > 0 ? data : throw new OfflineException(
                "nothing was changed: --fence needs the archive that the old cluster has written",
                "give that archive's URL. If there is none, repeat this without --fence, and keep the old members down yourself");
        }
        // The restore that printed the point has done all this.
        if (request.Source is ArchiveMoment { Point: not null })
        {
            if (request.Fencing != Fencing.None)
                await RequireOwnFenceAsync(data.Plan!.Timeline, clusterId, cancellationToken);
            return data;
        }
        if (request.Source is SnapshotSource)
            await CompareSnapshotAsync(data, replaced[^1], clusterId, cancellationToken);
        if (!request.AssumesSilentArchive)
            await ArchiveActivity.RequireSilenceAsync(replaced, IsReplaced, opened, clock, cancellationToken);
        if (request.Fencing == Fencing.None)
            return data;
        string id = OldClusterFence.NewId(data.FenceOwner ?? clusterId, clock);
        _unwrittenFence = new OldClusterFence(replaced, id, own, keys, _undone.Add);
        return data with { Claim = data.Claim! with { After = Claim.CodeOfFenced(replaced[^1].Name) } };
    }

    /// <summary>Each restore or recovery replaces the fences. It cannot fence a restored cluster that has no timeline yet.</summary>
    private static async Task RequireOwnFenceAsync(Timeline restored, ulong clusterId, CancellationToken cancellationToken)
    {
        IReadOnlyList<Fence> fences = await Fences.FindAsync(restored.Reader.Store, restored.Name.ClusterId, cancellationToken);
        if (fences is [.., var last] && !fences.Any(fence => OldClusterFence.IsOf(fence, clusterId)))
        {
            throw new OfflineException(
                $"nothing was changed: since that point was printed, another restore or recovery has made a cluster of {last.Successor}",
                "add this machine to that cluster. If it is given up, stop it, and restore all members again");
        }
    }

    private async Task CompareSnapshotAsync(SourceData data, Timeline newest, ulong clusterId, CancellationToken cancellationToken)
    {
        (IObjectStore archive, long revision) = (newest.Reader.Store, newest.Head.Mark.Revision);
        if (revision > data.Content.Revision && !request.DiscardsLaterWrites)
        {
            throw new OfflineException(
                $"the snapshot ends at revision {data.Content.Revision}, and the archive {archive.Url} at revision {revision}",
                "to keep the later writes and removals of clients, restore from that URL in place of the file. "
                + "To lose them, add --discard-later-writes");
        }
        // The same snapshot gives the same cluster id each time.
        if (await Fences.FindAsync(archive, clusterId, cancellationToken) is [_, ..])
        {
            long highest = RestorePoint.HighestRevisionOf(data.Timelines);
            throw new OfflineException(
                $"this snapshot was restored before as cluster {clusterId:x}, which a later restore has fenced",
                $"restore all members, the first one with --bump-revision {RestorePoint.Raise(highest, RestorePoint.UsualBump)}");
        }
    }

    private void CompareRevisions(long old, SourceData data)
    {
        // Clients that saw a higher revision would miss every change up to it.
        if (old > data.RaisedRevision)
        {
            string ifJoined = request.Source is not ArchiveMoment { Point: not null } ? ""
                : "if it has already run in the restored cluster, replace it with `etcdctl member remove` and `add`. Otherwise ";
            throw new OfflineException(
                $"this member's present data has revision {old}, and the restored cluster would continue at {data.RaisedRevision}",
                $"{ifJoined}restore all members, the first one with --bump-revision {RestorePoint.Raise(old, RestorePoint.UsualBump)}");
        }
    }

    /// <summary>An operator who names a moment gives up what follows it. A point is not such a choice if it is the archive's end.</summary>
    private bool WantsNewest(SourceData data) => request.Source is ArchiveMoment { Moment: { Revision: null, Time: null, Timeline: null } }
        && data.Content.Revision >= data.Plan!.Timeline.Head.Mark.Revision;

    private void RejectLaterWrites(SourceData data)
    {
        var folders = MemberFolders.Of(request.DataDirectory, request.WalDirectory);
        // A round revision is that of an earlier restore, after which nothing was written.
        string? later = _replacement!.OldRevision is { } old && old > data.Content.Revision && old % RestorePoint.UsualBump != 0
            ? $"old data at revision {old}"
            : OldLog.CountWritesAfter(files, folders, keys, data.Plan!.Timeline.Name.ClusterId, data.Index) is > 0 and var count
                ? $"old log has later writes ({count})"
            : null;
        if (later is not null)
        {
            // The first member's restore has fenced this data.
            string timeline = request.Source is ArchiveMoment { Point: not null }
                ? ShellLine.Of($" --timeline {data.Plan!.Timeline.Name.Number}")
                : "";
            throw new OfflineException(
                $"the archive ends at revision {data.Content.Revision}, and this member's {later}",
                ShellLine.Of($"to keep those later writes, run `etcdutl recover{timeline:ready}` on this member instead. "
                + $"To lose them, add --discard-later-writes"));
        }
    }
}

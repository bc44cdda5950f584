using Etcd.Archive;
using Etcd.Archive.Reading;
using Etcd.Pki.Managed;
using Etcd.Protocol.Joining;
using Etcd.Restoring.Offline;
using Etcd.Restoring.Offline.Restore;
using Etcd.Store.AtRest;
using Etcd.Store.V2;

namespace Etcd.Restoring.Job;

/// <summary>Reads a snapshot file, or a member's database with its log, and finds the timelines of the cluster's archive.</summary>
internal sealed class SnapshotReader(SnapshotSource source, RestoreContext context) : ISourceReader, IDisposable
{
    private SnapshotFile? _file;
    private IReadOnlyList<Timeline> _timelines = [];
    private StoredContent? _old;

    private MemberFolders Own => MemberFolders.Of(context.Request.DataDirectory, context.Request.WalDirectory);

    public async Task<ArchivedSetup?> OpenAsync(CancellationToken cancellationToken)
    {
        _file = SnapshotFile.Open(context.Files, source.Path, source.StandardInput);
        if (source.Archive is { } archive && !context.Request.IsCopy)
            await ReadTimelinesAsync(archive, cancellationToken);
        if (context.Request is { ComparesOldData: true, RevivesClients: false })
            _old = OldDatabase.ReadContent(context.Files, Own.Database, context.Keys);
        return null;
    }

    public Task<SourceData> ReadAsync(Draft draft, CancellationToken cancellationToken)
    {
        SnapshotChecksum checksum = draft.Restore.Copy(_file!, source.Path, source.SkipsHashCheck);
        string hash = Convert.ToHexStringLower(checksum.Computed), replayed = "";
        V2Store? v2 = SnapshotV2Keys.Take(context.Files, draft.Database, context.Keys, source.Path);
        StoredContent content;
        if (!checksum.IsPresent && !source.IgnoresLog
            && LogBeside.Replay(context.Files, source.Path, Own, draft.Database, context.Keys, context.Clock, cancellationToken)
                is { } state)
        {
            (v2, replayed) = (state.V2, $" {state.Index}");
            content = draft.Close(state, own: null).Content;
        }
        else
        {
            content = draft.Restore.ReadContent(source.Path);
        }
        RejectRevivedClients(content);
        long raised = RestorePoint.Raise(content.Revision, context.Request.Bump);
        string origin = $"snapshot {hash[..12]}{(replayed.Length > 0 ? " and the log beside it" : "")}";
        return Task.FromResult(
            new SourceData(content, v2 ?? new V2Store(), raised, $"restore {hash} {raised}{replayed}", origin) { Timelines = _timelines });
    }

    public void Dispose() => _file?.Dispose();

    /// <summary>Each member restores the snapshot by itself and must get the same result, so none can repeat a removal.</summary>
    private void RejectRevivedClients(StoredContent restored)
    {
        if (_old is null || _old.Revision < restored.Revision || !_old.Roles.Contains(IssuedList.RoleName))
            return;
        string[] revocations = LaterClients.FindRevocations(
            (restored.Administrators, restored.Roles, restored.GrantedKeys[IssuedList.RoleName]),
            (_old.Administrators, _old.Users, _old.GrantedKeys[IssuedList.RoleName]));
        revocations = [.. revocations, .. LaterClients.FindFormerPasswords(restored.PasswordHashes, _old.PasswordHashes)];
        if (LaterClients.FindRemoved(restored.Users, restored.Roles, _old.Users, _old.Roles) is [_, ..] removed)
        {
            throw new OfflineException(
                $"the snapshot would bring back clients that this member's present data lacks: {string.Join(", ", removed)}",
                "restore from the archive, which keeps them removed. Otherwise add --revive-clients, and run `etcdctl client remove` "
                + $"for each before clients can connect{string.Concat(revocations.Select(static command => $"; {command}"))}");
        }
        if (revocations.Length > 0)
        {
            throw new OfflineException(
                "the snapshot would bring back keys, rights or passwords that this member's present data has revoked",
                "restore from the archive, which keeps them revoked. Otherwise add --revive-clients, and before clients can connect, run: "
                + string.Join("; ", revocations));
        }
    }

    private async Task ReadTimelinesAsync(IObjectStore archive, CancellationToken cancellationToken)
    {
        try
        {
            _timelines = await Timeline.ReadAllAsync(archive, cancellationToken);
        }
        catch (ArchiveException failure)
        {
            if (context.Request is { DiscardsLaterWrites: true, Fencing: Fencing.None })
                return;
            throw new OfflineException(
                $"the archive may have later writes than the snapshot, and cannot be read: {failure.Message}",
                $"{failure.FixForReader}. To go on without the archive, add --discard-later-writes --no-fence, "
                + "and keep the old cluster down yourself",
                failure);
        }
    }
}

using Etcd.Archive;
using Etcd.Archive.Format;
using Etcd.Archive.Reading;
using Etcd.Archive.Recovery;
using Etcd.Encryption;
using Etcd.Pki.Managed;
using Etcd.Protocol.Joining;
using Etcd.Restoring.Offline;
using Etcd.Store.AtRest;

namespace Etcd.Restoring.Job;

/// <summary>Reads a moment of an archive, without the clients that were removed after it.</summary>
internal sealed class ArchiveReader(ArchiveMoment source, RestoreContext context) : ISourceReader
{
    private readonly RestorePoint? _pinned = source.Point is null ? null : RestorePoint.Parse(source.Point);
    private IReadOnlyList<Timeline> _timelines = [];
    private RecoveryPlan? _plan;
    private NewestSetup? _setup, _ownSetup;
    private ArchivedSetup? _passedOver;

    private RecoveryTarget Moment => _pinned is null ? source.Moment : new() { Timeline = _pinned.Timeline, Index = _pinned.Index };

    public async Task<ArchivedSetup?> OpenAsync(CancellationToken cancellationToken)
    {
        _timelines = await ArchiveReplay.ReadTimelinesAsync(source.Store, cancellationToken);
        if (_pinned is not null && (Find(_pinned.Timeline) is not { } timeline || _pinned.Print(timeline.Name.Id) != source.Point))
        {
            throw new ArchiveException(
                ArchiveError.Rejected, $"--point {source.Point} is not a point of {source.Store.Url}",
                "copy the whole command from the output of the first member's restore");
        }
        _plan = await new RecoveryPlanner(source.Store, _timelines).PlanAsync(Moment, cancellationToken);
        try
        {
            _setup = context.Request.RevivesClients ? null : await FindSetupAsync(_plan.Timeline, cancellationToken);
            _ownSetup = _setup is null || _setup.Stored.Header.Timeline == _plan.Timeline.Name
                ? _setup
                : await NewestSetup.FindAsync(_plan.Timeline, [], context, cancellationToken);
        }
        catch (KeyException noKey) when (source.Moment != new RecoveryTarget())
        {
            // An earlier moment may need only a former key, or none.
            throw new OfflineException(
                noKey.Message,
                $"{noKey.Fix}. That object lists the newest clients; if its key is lost, use `etcdutl restore --revive-clients`", noKey);
        }
        return _setup?.Content;
    }

    public async Task<SourceData> ReadAsync(Draft draft, CancellationToken cancellationToken)
    {
        Timeline timeline = _plan!.Timeline;
        if (context.Request.ComparesOldData && Moment.Timeline is null && draft.Replacement.OldMember is { } old)
            CheckIsOwn(timeline, old);
        ReplayedState state = await context.Replay.RunAsync(_plan, draft.Database, source.AllowsPlain, cancellationToken);
        (ulong index, TimelineName name) = (state.Index, timeline.Name);
        (StoredContent content, LaterClients? later) =
            draft.Close(state, _ownSetup?.IfAfter(timeline, index), _setup == _ownSetup ? null : _setup?.Content);
        if (_passedOver is not null)
            ReportRevived(content, _setup!, _passedOver);
        if (later is { WithoutPassword: [_, ..] users })
        {
            context.LeaveUndone(
                $"timelines {name.Number} and {_setup!.Stored.Header.Timeline.Number} end with different passwords, and either may be "
                + $"a former one, so neither is accepted. Run: {string.Join("; ", users.Select(LaterClients.SetPassword))}");
        }
        ClientEdit? edit = later?.Checksum is { } checksum ? new(_setup!.Stored.Header.Timeline.Number, checksum) : null;
        RestorePoint point = _pinned ?? RestorePoint.After(_timelines, name.Number, index, context.Request.Bump) with { Clients = edit };
        if (point.Clients != edit)
        {
            throw new ArchiveException(
                ArchiveError.Rejected, "the archive's list of clients has changed since the first member was restored",
                "stop all old members, and restore all members again. If the restored cluster already serves, add this member to it");
        }
        return new SourceData(content, state.V2, point.Revision, point.Token(name.Id), $"timeline {name.Number}")
        {
            Claim = Claim.RestoredFrom(source.Store.Url, name, _timelines[^1].End.Head),
            Index = index,
            Plan = _plan,
            Timelines = _timelines,
            Point = point.Print(name.Id),
            LaterClients = later,
        };
    }

    private Timeline? Find(int? number) => _timelines.FirstOrDefault(each => each.Name.Number == number);

    private async Task<NewestSetup?> FindSetupAsync(Timeline restored, CancellationToken cancellationToken)
    {
        if (_pinned is not null)
            return Find(_pinned.Clients?.Timeline) is { } used ? await NewestSetup.FindAsync(used, [], context, cancellationToken) : null;
        // An operator who names a timeline may be rejecting the later ones.
        NewestSetup? setup = await NewestSetup.FindAsync(restored, Moment.Timeline is null ? _timelines : [], context, cancellationToken);
        if (setup is not null && setup.Stored.Header.Timeline != _timelines[^1].Name && !context.Request.IsCopy)
            _passedOver = await FindPassedOverAsync(setup, cancellationToken);
        return setup;
    }

    /// <returns>The newest set-up, if it is a later one of the same cluster.</returns>
    private async Task<ArchivedSetup?> FindPassedOverAsync(NewestSetup used, CancellationToken cancellationToken)
    {
        try
        {
            return await NewestSetup.FindAsync(_timelines[^1], _timelines, context, cancellationToken) is { } later
                && later.Stored.Header.Timeline != used.Stored.Header.Timeline && later.Content.CaLineage == used.Content.CaLineage
                    ? later.Content
                    : null;
        }
        catch (KeyException)
        {
            ReportRevived(
                used, "the key does not open the later ones. If you have removed clients or rotated the CAs since, do that again");
            return null;
        }
    }

    /// <summary>Names the access that a later timeline has ended and this restore gives back, with the remedy.</summary>
    /// <param name="restored">The data decides, because a timeline's last set-up may lack the changes of its last seconds.</param>
    private void ReportRevived(StoredContent restored, NewestSetup used, ArchivedSetup later)
    {
        List<string> ended = [];
        if (LaterClients.FindRemoved(restored.Users, restored.Roles, later.Users, later.ClientRoles) is [_, ..] removed)
            ended.Add($"a later one lacks {string.Join(", ", removed)}: if you have removed them, run `etcdctl client remove` again");
        string[] revocations = LaterClients.FindRevocations(
            (restored.Administrators, restored.Roles, restored.GrantedKeys[IssuedList.RoleName]),
            (later.Administrators, later.Users, later.List));
        ended.AddRange(revocations.Select(static command => $"a later one has ended a right: run `{command}` again"));
        ended.AddRange(LaterClients.FindFormerPasswords(restored.PasswordHashes, later.PasswordHashes)
            .Select(static command => $"a later one has another password: run `{command}` again"));
        if (later.CaPin != used.Content.CaPin || later.PeerCaGeneration != used.Content.PeerCaGeneration)
            ended.Add("a later one has newer CAs: run `etcdctl pki rotate` again");
        if (ended.Count > 0)
            ReportRevived(used, string.Join("; ", ended));
    }

    private void ReportRevived(NewestSetup used, string what) =>
        context.LeaveUndone($"the CAs and clients are those at the end of timeline {used.Stored.Header.Timeline.Number}, and {what}");

    /// <summary>Rejects the timeline of a drill that ran while this member's cluster was down. No overlap in time shows that.</summary>
    /// <param name="member">The folder of the data that is to be replaced.</param>
    private void CheckIsOwn(Timeline wanted, string member)
    {
        TimelineName? claimed = Claim.Read(context.Files, member)?.Timeline;
        if (_timelines.FirstOrDefault(each => each.Name == claimed) is { } own && own.Name.Number < wanted.Name.Number
            && wanted.Head.Lost != claimed)
        {
            throw RecoveryPlanner.Fork(
                $"this member has written timeline {own.Name.Number}, and another cluster timeline {wanted.Name.Number}", own, wanted);
        }
    }
}

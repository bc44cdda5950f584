using Etcd.Archive.Format;
using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Server.Lifecycle;
using Etcd.Server.Peers;
using Etcd.Store.Membership;

namespace Etcd.Server.Archiving;

/// <summary>What a member can tell about the end of a chain.</summary>
internal enum Ownership
{
    /// <summary>The member cannot tell yet: it cannot reach a quorum, or is about to apply that entry.</summary>
    Undecided,

    /// <summary>Its log no longer has the chain's last entry.</summary>
    Unknown,
    Own,
    Foreign,
}

/// <summary>Tells the cluster's own history from any other, and remembers it in the data directory
/// (docs/adr/0043-the-archive-is-one-chain.md). The archive's thread.</summary>
internal sealed class TimelineClaim(
    ArchiveSource source, UnarchivedEntries entries, PeerQuestions peers, IFileSystem files, MemberOptions options, Logger log)
{
    private const int MostEarlier = 6;

    /// <summary>In place of a URL's hash, for timelines that may never have been created.</summary>
    private const string Unseen = "";

    private readonly string _path = Path.Combine(options.MemberDirectory, Claim.FileName);
    private readonly string _urlHash = Claim.HashOf(options.Archive.Store!.Url);
    private volatile Claim? _claim;
    private bool _hasFile, _isUnsaved;
    private string _place = "";

    /// <summary>The claim in the data directory, if it was made at another place and nothing has replaced it.</summary>
    private Claim? _copied;

    /// <summary>Any thread.</summary>
    public Claim? Current => _claim;

    public TimelineName? Timeline => _claim?.Timeline;

    /// <summary>The timeline that must be in the archive, because this member has seen it at the same URL.</summary>
    public TimelineName? Expected => IsOfThisUrl ? Timeline : null;

    /// <summary>Of the timelines that this member knows of. A new one must have a higher number, also in an archive that looks
    /// empty.</summary>
    public int HighestNumber => IsOfThisUrl ? Earlier.Append(Timeline).Append(_claim?.Former).Max(static each => each?.Number) ?? 0 : 0;

    /// <summary>An operator has replaced this cluster's history, and it has no timeline since.</summary>
    public bool MayBeginTimeline => _claim is { Timeline: null };

    /// <summary>The data was copied or moved here, and no other member has vouched for it.</summary>
    public bool IsCopy => _copied is not null;

    /// <summary>This cluster has written this archive, or was made to replace the cluster that has. A copy is neither.</summary>
    public bool IsOriginalOrSuccessor => MayBeginTimeline || Expected is not null;

    /// <summary>All timelines that the data directory names, also if it was moved.</summary>
    public IEnumerable<TimelineName> Known =>
        (_claim ?? _copied) is { } named ? (named.Earlier ?? []).Append(named.Timeline).Append(named.Former).OfType<TimelineName>() : [];

    private bool IsOfThisUrl => (_claim?.UrlHash ?? _urlHash) == _urlHash;

    private bool MayInherit => _claim is null ? !_hasFile || IsCopy : !IsOfThisUrl;

    private IEnumerable<TimelineName> Earlier => _claim?.Earlier ?? [];

    /// <summary>At the member's start.</summary>
    public void Load()
    {
        (_claim, _hasFile) = (Claim.Read(files, options.MemberDirectory), files.FileExists(_path));
        // Without ports: an embedded member may get another one at each start.
        IEnumerable<string> hosts = IdentityRule.HostsOf(options.PeerUrls);
        _place = Claim.HashOf($"{options.Archive.IdentifyFolder(options.MemberDirectory)} {string.Join(',', hosts)}");
        if (_claim is not null && IsFromElsewhere(_claim))
            (_copied, _claim) = (_claim, null);
        else if (options.ForceNewCluster && !MayBeginTimeline)
            Store(Claim.Restored with { Former = Timeline, UrlHash = _claim?.UrlHash });
        else if (_claim is { Place: null })
            Store(_claim);
    }

    /// <summary>Whether this cluster may begin a timeline after a chain that is not its own: the chain must end where the restore, or
    /// the operator, saw it end, unless the restore has fenced it.</summary>
    public bool MaySucceed(Hashed<SegmentHeader> end)
    {
        string code = Claim.CodeOf(end);
        if (options.Archive.TakeOver == code && _claim?.After != code)
            Store(Claim.RestoredFrom(options.Archive.Store!.Url, end.Header.Timeline, end));
        else if (_claim is { Timeline: null, After: null })
            Store(_claim with { After = code });
        return MayBeginTimeline && (_claim!.After == code || _claim.After == Claim.CodeOfFenced(end.Header.Timeline));
    }

    /// <summary>A member that has joined may never have the chain's last entry in its log, and may outlast all members that do. So it
    /// takes their claim, unless it has had one for this archive.</summary>
    /// <returns>False if the others may have a claim that this member lacks, because too few of them have responded.</returns>
    public async Task<bool> InheritAsync(CancellationToken cancellationToken)
    {
        // An outdated member list of a forced cluster names members of the cluster that it has left, which has the same id.
        if (!MayInherit || !await source.ConfirmAsync(cancellationToken))
            return !MayInherit;
        ClusterView cluster = source.Rooms.Cluster.Current;
        byte[]?[] responses = await Task.WhenAll(cluster.Members.Select(AskAsync));
        Inherit([.. responses.Select(static json => Claim.Parse(json)).OfType<Claim>()]);
        return !MayInherit || cluster.Members.Where((member, i) => !member.IsLearner && responses[i] is not null).Count() >= cluster.Quorum;

        async Task<byte[]?> AskAsync(StoredMember member) => member.Id == source.MemberId ? [] : await peers.AskAsync(
            "archive claim", member.Id, member.PeerUrls, PeerQuestions.QuickLimit,
            (calls, url, token) => calls.ArchiveClaimAsync(url, source.ClusterId, token), cancellationToken);
    }

    /// <summary>Before a timeline's first segment is created, because the response may get lost. A member that has a claim for this
    /// archive needs no note: <see cref="Covers"/> knows the successor of its timeline, and a restored cluster may begin another.</summary>
    public void Intend(IEnumerable<TimelineName> timelines)
    {
        if (NotNoted(timelines).ToArray() is not [var first, .. var rest])
            return;
        if (_claim is null)
            Store(new Claim(ArchiveObject.Version, first, _copied?.Timeline) { UrlHash = Unseen, Earlier = rest is [] ? null : rest });
        else if (!IsOfThisUrl)
            Store(_claim with { Earlier = [.. Earlier.Append(first).Concat(rest).TakeLast(MostEarlier)] });
    }

    public async Task<Ownership> JudgeAsync(SegmentHeader head, CancellationToken cancellationToken)
    {
        if (head.Timeline == _claim?.Former)
            return Ownership.Foreign;
        if (head.Timeline.ClusterId != source.ClusterId)
        {
            // A member that joins a restored cluster learns only from the others that it may begin a timeline.
            if (MayInherit && !await source.ConfirmAsync(cancellationToken))
                return Ownership.Undecided;
            await InheritAsync(cancellationToken);
            return Ownership.Foreign;
        }
        if (source.AppliedIndex < head.LastIndex && !await source.ConfirmAsync(cancellationToken))
            return Ownership.Undecided;
        // The log of a cluster that was forced still matches the timeline that it has left.
        bool isInformed = await InheritAsync(cancellationToken);
        if (head.Timeline == _claim?.Former)
            return Ownership.Foreign;
        if (IsCopy)
            return isInformed ? Ownership.Foreign : Ownership.Undecided;
        // Only committed entries are archived, and this member's log has all that its cluster has committed.
        if (source.AppliedIndex < head.LastIndex)
            return entries.LastIndex < head.LastIndex ? Ownership.Foreign : Ownership.Undecided;
        string own = await entries.FingerprintAsync(head.LastIndex, cancellationToken);
        return own.Length == 0 || head.Fingerprint.Length == 0 ? Ownership.Unknown
            : own != head.Fingerprint ? Ownership.Foreign
            : isInformed ? Ownership.Own
            : Ownership.Undecided;
    }

    /// <summary>Whether this cluster has written the chain, or began it in the place of the claimed one.</summary>
    public bool Covers(SegmentHeader head) => IsClaimedOrSuccessor(head) || Earlier.Contains(head.Timeline);

    public void Take(TimelineName timeline)
    {
        if (timeline == Timeline && _claim!.UrlHash == _urlHash && !_isUnsaved)
            return;
        TimelineName[] earlier = [.. Earlier.Append(Expected).OfType<TimelineName>().Where(each => each != timeline).TakeLast(MostEarlier)];
        Store(new Claim(ArchiveObject.Version, timeline, _claim?.Former) { UrlHash = _urlHash, Earlier = earlier is [] ? null : earlier });
    }

    /// <summary>The chain went on without this cluster: it was copied, or set back. Later, when its log can no longer show that, the claim
    /// must not let it in. The file stays, empty, so that the member does not inherit the claim again.</summary>
    public void GiveUp(SegmentHeader head)
    {
        if (IsClaimedOrSuccessor(head) || (!_hasFile && head.Timeline.ClusterId == source.ClusterId))
            Store(null);
        else if (Earlier.Contains(head.Timeline))
            Store(_claim! with { Earlier = [.. Earlier.Where(each => each != head.Timeline)] });
        else if (_isUnsaved)
            Store(_claim);
    }

    /// <summary>For a claim without a place, only the member list tells where its member ran.</summary>
    private bool IsFromElsewhere(Claim claim)
    {
        ClusterView cluster = source.Rooms.Cluster.Current;
        // Stored by sharp.3: claims that name no place.
        DataOrigin origin = IdentityRule.Decide(new IdentityFacts
        {
            IsAtRecordedPlace = claim.Place is null ? null : claim.Place == _place,
            IsListedHere = IdentityRule.IsListedAt(cluster.Find(source.MemberId)?.PeerUrls ?? [], options.PeerUrls),
            HasPeers = cluster.Members.Count > 1,
        });
        // The claim of a restore belongs to the place where the member first starts.
        return origin != DataOrigin.Original && claim is not { Place: null, Timeline: null };
    }

    private bool IsClaimedOrSuccessor(SegmentHeader head) => Timeline is { } claimed && (head.Timeline == claimed || head.Lost == claimed);

    private IEnumerable<TimelineName> NotNoted(IEnumerable<TimelineName?> timelines) =>
        timelines.Except(Earlier.Append(Timeline)).OfType<TimelineName>();

    private void Inherit(Claim[] claims)
    {
        TimelineName[] left = [.. claims.Append(_claim).Select(static each => each?.Former).OfType<TimelineName>()];
        IEnumerable<Claim> valid = claims.Where(each => each.Timeline is null || !left.Contains(each.Timeline));
        foreach (Claim theirs in valid.OrderByDescending(static each => each.Timeline?.Number).TakeWhile(_ => MayInherit))
        {
            // That the cluster has left a timeline holds at every URL.
            if ((theirs.UrlHash ?? _urlHash) == _urlHash || (_claim is null && theirs.Timeline is null))
            {
                Store(theirs);
            }
            else if (theirs.UrlHash == Unseen)
            {
                // Only into free places, or the members would displace each other's notes every second.
                Intend(NotNoted((theirs.Earlier ?? []).Prepend(theirs.Timeline)).TakeLast(MostEarlier - Earlier.Count()));
            }
        }
    }

    private void Store(Claim? claim)
    {
        claim = claim is null ? null : claim with { Place = _place };
        (_claim, _copied, _hasFile) = (claim, null, true);
        try
        {
            if (claim is null)
            {
                using IFile emptied = files.OpenFile(_path, FileOpenMode.Truncate);
                emptied.Sync();
                files.SyncDirectory(options.MemberDirectory);
            }
            else
            {
                claim.Write(files, options.MemberDirectory);
            }
            _isUnsaved = false;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // The backup goes on, also with a full disk. The next segment or judgement tries again.
            if (!_isUnsaved)
                log.Warn("cannot note the archive's timeline in the data directory", LogField.Error(failure));
            _isUnsaved = true;
        }
    }
}

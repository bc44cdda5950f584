using Etcd.Archive.Format;
using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Server.Peers;

namespace Etcd.Server.Archiving;

/// <summary>What a member can tell about the end of a chain.</summary>
internal enum Ownership
{
    /// <summary>The member cannot tell yet: it has no quorum, or is about to apply that entry.</summary>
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
    private bool _hasFile;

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

    private bool IsOfThisUrl => (_claim?.UrlHash ?? _urlHash) == _urlHash;

    private IEnumerable<TimelineName> Earlier => _claim?.Earlier ?? [];

    /// <summary>At the member's start.</summary>
    public void Load()
    {
        (_claim, _hasFile) = (Claim.Read(files, options.MemberDirectory), files.FileExists(_path));
        if (options.ForceNewCluster && !MayBeginTimeline)
            Store(Claim.Restored with { Former = Timeline, UrlHash = _claim?.UrlHash });
    }

    /// <summary>A member that has joined may never have the chain's last entry in its log, and may outlast all members that do. So it
    /// takes their claim, unless it has had one for this archive.</summary>
    public async Task InheritAsync(CancellationToken cancellationToken)
    {
        if (!MayInherit())
            return;
        byte[]?[] responses = await Task.WhenAll(source.Rooms.Cluster.Current.Members.Where(other => other.Id != source.MemberId)
            .Select(other => peers.AskAsync(
                "archive claim", other.Id, other.PeerUrls, PeerQuestions.QuickLimit,
                (calls, url, token) => calls.ArchiveClaimAsync(url, source.ClusterId, token), cancellationToken)));
        IEnumerable<Claim> claims = responses.Select(static json => Claim.Parse(json)).OfType<Claim>();
        foreach (Claim theirs in claims.OrderByDescending(static each => each.Timeline?.Number).TakeWhile(_ => MayInherit()))
        {
            if ((theirs.UrlHash ?? _urlHash) == _urlHash)
                Store(theirs);
            else if (theirs.UrlHash == Unseen)
                Intend([.. (theirs.Earlier ?? []).Prepend(theirs.Timeline).OfType<TimelineName>()]);
        }

        bool MayInherit() => _claim is null ? !_hasFile : !IsOfThisUrl;
    }

    /// <summary>Before a timeline's first segment is created, because the response may get lost. A member that has a claim for this
    /// archive needs no note: <see cref="Covers"/> knows the successor of its timeline, and a restored cluster may begin another.</summary>
    public void Intend(TimelineName[] timelines)
    {
        if (timelines.Except(Earlier).Where(each => each != Timeline).ToArray() is not [var first, .. var rest])
            return;
        if (_claim is null)
            Store(new Claim(ArchiveObject.Version, first) { UrlHash = Unseen, Earlier = rest is [] ? null : rest });
        else if (!IsOfThisUrl)
            Store(_claim with { Earlier = [.. Earlier.Append(first).Concat(rest).TakeLast(MostEarlier)] });
    }

    public async Task<Ownership> JudgeAsync(SegmentHeader head, CancellationToken cancellationToken)
    {
        if (head.Timeline.ClusterId != source.ClusterId || head.Timeline == _claim?.Former)
            return Ownership.Foreign;
        if (source.AppliedIndex < head.LastIndex && !await source.ConfirmAsync(cancellationToken))
            return Ownership.Undecided;
        // The log of a cluster that was forced still matches the timeline that it has left.
        await InheritAsync(cancellationToken);
        if (head.Timeline == _claim?.Former)
            return Ownership.Foreign;
        // Only committed entries are archived, and this member's log has all that its cluster has committed.
        if (source.AppliedIndex < head.LastIndex)
            return entries.LastIndex < head.LastIndex ? Ownership.Foreign : Ownership.Undecided;
        string own = await entries.FingerprintAsync(head.LastIndex, cancellationToken);
        return own.Length == 0 || head.Fingerprint.Length == 0 ? Ownership.Unknown
            : own == head.Fingerprint ? Ownership.Own
            : Ownership.Foreign;
    }

    /// <summary>Whether this cluster has written the chain, or began it in the place of the claimed one.</summary>
    public bool Covers(SegmentHeader head) =>
        head.Timeline == Timeline || Earlier.Contains(head.Timeline) || (head.Lost is not null && head.Lost == Timeline);

    public void Take(TimelineName timeline)
    {
        if (timeline == Timeline && _claim!.UrlHash == _urlHash)
            return;
        TimelineName[] earlier = [.. Earlier.Append(Expected).OfType<TimelineName>().Where(each => each != timeline).TakeLast(MostEarlier)];
        Store(new Claim(ArchiveObject.Version, timeline, _claim?.Former) { UrlHash = _urlHash, Earlier = earlier is [] ? null : earlier });
    }

    /// <summary>The chain went on without this cluster: it was copied, or set back. Later, when its log can no longer show that, the claim
    /// must not let it in. The file stays, empty, so that the member does not inherit the claim again.</summary>
    public void GiveUp(TimelineName timeline)
    {
        if (timeline == Timeline || (!_hasFile && timeline.ClusterId == source.ClusterId))
            Store(null);
        else if (Earlier.Contains(timeline))
            Store(_claim! with { Earlier = [.. Earlier.Where(each => each != timeline)] });
    }

    private void Store(Claim? claim)
    {
        (_claim, _hasFile) = (claim, true);
        try
        {
            if (claim is null)
            {
                using IFile emptied = files.OpenFile(_path, FileOpenMode.Truncate);
                emptied.Sync();
            }
            else
            {
                claim.Write(files, options.MemberDirectory);
            }
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // The backup goes on, also with a full disk.
            log.Warn("cannot note the archive's timeline in the data directory", LogField.Error(failure));
        }
    }
}

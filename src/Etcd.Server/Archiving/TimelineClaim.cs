using Etcd.Archive.Format;
using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;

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
internal sealed class TimelineClaim(ArchiveSource source, UnarchivedEntries entries, IFileSystem files, MemberOptions options, Logger log)
{
    private const int MostEarlier = 6;

    private readonly string _urlHash = Claim.HashOf(options.Archive.Store!.Url);
    private Claim? _claim;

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
        _claim = Claim.Read(files, options.MemberDirectory);
        if (options.ForceNewCluster && !MayBeginTimeline)
            Store(Claim.Restored with { Former = Timeline, UrlHash = _claim?.UrlHash });
    }

    public async Task<Ownership> JudgeAsync(SegmentHeader head, CancellationToken cancellationToken)
    {
        if (head.Timeline.ClusterId != source.ClusterId || head.Timeline == _claim?.Former)
            return Ownership.Foreign;
        if (source.AppliedIndex < head.LastIndex && !await source.ConfirmAsync(cancellationToken))
            return Ownership.Undecided;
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
    /// must not let it in.</summary>
    public void GiveUp(TimelineName timeline)
    {
        if (timeline == Timeline)
            Store(null);
        else if (Earlier.Contains(timeline))
            Store(_claim! with { Earlier = [.. Earlier.Where(each => each != timeline)] });
    }

    private void Store(Claim? claim)
    {
        _claim = claim;
        try
        {
            if (claim is null)
                files.DeleteFile(Path.Combine(options.MemberDirectory, Claim.FileName));
            else
                claim.Write(files, options.MemberDirectory);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // The backup goes on, also with a full disk.
            log.Warn("cannot note the archive's timeline in the data directory", LogField.Error(failure));
        }
    }
}

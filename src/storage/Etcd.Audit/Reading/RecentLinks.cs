using Etcd.Audit.Format;

namespace Etcd.Audit.Reading;

/// <summary>Holds back the newest lines of a chain, because a <c>torn</c> checkpoint may abandon them.</summary>
/// <remarks>It only takes lines out and reports them as unverified. All that remain must form an unbroken chain, so nothing here can excuse
/// a change to a line that a signature covers.</remarks>
internal sealed class RecentLinks(ChainCheck check, Findings findings)
{
    /// <summary>More lines than a member can abandon: it syncs after every few megabytes.</summary>
    private const int KeptLines = 1 << 17;

    private readonly List<Link> _links = [];
    private bool _hasPassedOn;

    public ChainCheck Check => check;

    public void Add(in Link link)
    {
        if (link.Signed is { } checkpoint && checkpoint.Flag("torn"))
            Resume(checkpoint);
        if (_links.Count == 2 * KeptLines)
            PassOn(KeptLines);
        _links.Add(link);
    }

    /// <summary>Another chain begins after a crash, so the unsigned end of this one may be damaged.</summary>
    public void AbandonUnsigned()
    {
        if (_links.FindLastIndex(static link => link.Signed is not null) is >= 0 and var signed)
            AbandonFrom(signed + 1);
    }

    public void End()
    {
        PassOn(_links.Count);
        check.End();
    }

    private void Resume(AuditLine torn)
    {
        int from = _links.FindLastIndex(link => !link.IsJunk && link.Hash == torn.Previous);
        // The line that it follows can be in a file that was not given only if no line here is as old as that.
        if (from >= 0 || (!_hasPassedOn && _links.TrueForAll(link => link.IsJunk || link.Sequence >= torn.Sequence)))
            AbandonFrom(from + 1);
    }

    private void AbandonFrom(int first)
    {
        for (int i = first; i < _links.Count; i++)
            findings.CannotVerify(_links[i].Range, Doubt.Abandoned);
        _links.RemoveRange(first, _links.Count - first);
    }

    private void PassOn(int count)
    {
        for (int i = 0; i < count; i++)
            check.Add(_links[i]);
        _links.RemoveRange(0, count);
        _hasPassedOn = true;
    }
}

using Etcd.Archive;
using Etcd.Archive.Format;
using Etcd.Archive.Reading;
using Etcd.Foundation;

namespace Etcd.Server.Archiving;

/// <summary>Knows where the chain ends, and whether it is this cluster's. The archive's thread.</summary>
internal sealed class ChainFollower(IObjectStore store, TimelineClaim claim, TimeProvider clock)
{
    /// <summary>A chain that has not grown for three of an idle cluster's segments has no cluster that writes it.</summary>
    private static readonly TimeSpan s_silence = 3 * SegmentWriter.IdleInterval;

    /// <summary>More new segments than these are found faster by a listing.</summary>
    private const int MostReadsAhead = 8;

    private TimelineReader? _reader;
    private long _changedAt;
    private long? _grewAt;
    private bool _mustList = true;

    /// <summary>Null if the archive is empty, or has not been read yet.</summary>
    public ChainEnd? End { get; private set; }

    /// <summary>This cluster may continue <see cref="End"/>.</summary>
    public bool IsOwn { get; private set; }

    /// <summary>The number of the timeline that this cluster may begin now; null if it may not.</summary>
    public int? FreeTimeline { get; private set; }

    /// <summary>This cluster's timeline, while the archive lacks it and no other has taken its place.</summary>
    public TimelineName? Missing { get; private set; }

    /// <summary>The last timeline that was found to be another cluster's.</summary>
    public TimelineName? Foreign { get; private set; }

    /// <summary>The store has responded since the last failure, and the chain is this cluster's.</summary>
    public bool IsCurrent => IsOwn && !_mustList;

    /// <summary>For how long the store has responded and the chain has not grown.</summary>
    public TimeSpan Standstill => clock.GetElapsedTime(_changedAt);

    /// <summary>After a failure: a segment may have been created, or the retention may have passed.</summary>
    public void Forget() => _mustList = true;

    /// <inheritdoc cref="TimelineClaim.Intend"/>
    public void Intend(TimelineName timeline) => claim.Intend([timeline]);

    public void Wrote(Hashed<SegmentHeader> segment)
    {
        if (_reader?.Number != segment.Header.Timeline.Number)
            _reader = new TimelineReader(store, segment.Header.Timeline.Number);
        End = new ChainEnd(segment, segment.Header.Sequence + 1, Damage: null);
        (IsOwn, FreeTimeline, Missing, _changedAt) = (true, null, null, clock.GetTimestamp());
        claim.Take(segment.Header.Timeline);
    }

    /// <summary>A share may have been unmounted, or mounted again, since the head was seen. What is there then must not be
    /// continued.</summary>
    public async Task<bool> IsHeadInPlaceAsync(CancellationToken cancellationToken)
    {
        Hashed<SegmentHeader> head = End!.Head;
        try
        {
            return (await _reader!.FindHeaderAsync(head.Header.Sequence, id: null, cancellationToken))?.Hash == head.Hash;
        }
        catch (ArchiveException failure) when (failure.Error == ArchiveError.Damaged)
        {
            return false;
        }
    }

    /// <param name="lists">Also finds segments behind a missing one.</param>
    /// <exception cref="ArchiveException">Also if the archive is another cluster's.</exception>
    public async Task RefreshAsync(bool lists, CancellationToken cancellationToken)
    {
        ChainEnd? found = IsOwn && !lists && !_mustList ? await ReadAheadAsync(cancellationToken) : null;
        if (IsOwn)
            found ??= await FindOwnEndAsync(cancellationToken);
        int newest = 0;
        if (found is null)
        {
            IsOwn = false;
            (found, newest) = await FindTimelineAsync(cancellationToken);
        }
        if (found is not null && found.Head.Header.Timeline == End?.Head.Header.Timeline)
            found = await _reader!.ExtendAsync(found, End.NextSequence - 1, cancellationToken);
        bool hasChanged = found?.Head.Hash != End?.Head.Hash || found?.NextSequence != End?.NextSequence;
        if (found?.NextSequence > End?.NextSequence)
            _grewAt = clock.GetTimestamp();
        if (hasChanged || _mustList)
            _changedAt = clock.GetTimestamp();
        (End, FreeTimeline, Missing, _mustList) = (found, null, null, false);
        if (found is null)
            OfferTimeline(newest);
        else if (hasChanged || !IsOwn)
            await JudgeAsync(found.Head, newest, cancellationToken);
    }

    // A share that is mounted late costs no gap: the entries wait in the log meanwhile.
    private void OfferTimeline(int newest)
    {
        Missing = claim.Expected;
        if (Missing is null || Standstill >= s_silence)
            FreeTimeline = Math.Max(newest, claim.HighestNumber) + 1;
    }

    /// <returns>Null if a listing is needed.</returns>
    private async Task<ChainEnd?> ReadAheadAsync(CancellationToken cancellationToken)
    {
        ChainEnd end = End!;
        try
        {
            for (int reads = 0; reads < MostReadsAhead; reads++)
            {
                if (await _reader!.FindHeaderAsync(end.NextSequence, end.Head.Header.Timeline.Id, cancellationToken) is not { } next)
                    return end;
                end = new ChainEnd(next, end.NextSequence + 1, null);
            }
            return null;
        }
        catch (ArchiveException failure) when (failure.Error == ArchiveError.Damaged)
        {
            return null;
        }
    }

    /// <returns>Null if the timeline is gone. Another may have its number, if the store was emptied.</returns>
    private async Task<ChainEnd?> FindOwnEndAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await _reader!.FindEndAsync(End!.Head.Header.Timeline.Id, long.MaxValue, cancellationToken);
        }
        catch (ArchiveException failure) when (failure.Error == ArchiveError.Damaged)
        {
            return null;
        }
    }

    /// <returns>The end of the claimed timeline if the archive has it, else of the newest; and the highest number in use.</returns>
    private async Task<(ChainEnd? End, int Newest)> FindTimelineAsync(CancellationToken cancellationToken)
    {
        IReadOnlyList<int> numbers = await TimelineReader.ListTimelinesAsync(store, cancellationToken);
        int newest = numbers.Count > 0 ? numbers[^1] : 0;
        if (claim.Timeline is { } claimed)
        {
            // The other members may have begun a later one, while the claimed one was missing and this member was down.
            foreach (int number in numbers.Reverse().Where(number => number >= claimed.Number))
            {
                if (await FindEndAsync(number) is { Head.Header: var head } own && (head.Timeline == claimed || head.Lost == claimed))
                    return (own, newest);
            }
        }
        foreach (int number in numbers.Reverse())
        {
            if (await FindEndAsync(number) is { } end)
                return (end, newest);
            // Some stores list a folder before its first object, while another member begins that timeline.
            if (number == newest && (await store.ListAsync(_reader!.Names.Bases, cancellationToken)).Count == 0)
                newest--;
        }
        return (null, newest);

        async Task<ChainEnd?> FindEndAsync(int number)
        {
            if (_reader?.Number != number)
                _reader = new TimelineReader(store, number);
            IReadOnlyList<BaseHeader> bases = await _reader.ListBasesAsync(damage: [], cancellationToken);
            return (await _reader.FindProvenEndAsync(id: null, bases, cancellationToken)).End;
        }
    }

    private async Task JudgeAsync(Hashed<SegmentHeader> end, int newest, CancellationToken cancellationToken)
    {
        SegmentHeader head = end.Header;
        bool wasOwn = IsOwn;
        IsOwn = false;
        TimelineName? lookedFor = claim.Expected;
        Ownership ownership = await claim.JudgeAsync(head, cancellationToken);
        if (ownership == Ownership.Foreign)
        {
            Foreign = head.Timeline;
            claim.GiveUp(head);
        }
        bool isSilent = Standstill >= s_silence, isClaimed = claim.Covers(head);
        IsOwn = ownership == Ownership.Own || (ownership == Ownership.Unknown && isClaimed && (wasOwn || isSilent));
        if (IsOwn)
            claim.Take(head.Timeline);
        // A timeline that was just inherited may have begun after the listing: it has not vanished.
        bool isListingOld = claim.Expected is { } inherited && inherited != lookedFor;
        if (IsOwn || ownership == Ownership.Undecided || isListingOld)
            return;
        bool maySucceed = claim.MaySucceed(end);
        if ((maySucceed && isSilent) || (ownership == Ownership.Foreign && head.Timeline.Number < claim.Expected?.Number))
            OfferTimeline(newest);
        else if (!maySucceed && (ownership == Ownership.Foreign || isSilent))
            throw Reject(end);
    }

    private ArchiveException Reject(Hashed<SegmentHeader> end)
    {
        string whose = $"(timeline {end.Header.Timeline.Number}, cluster {end.Header.Timeline.ClusterId:x})";
        string message =
            claim.IsCopy ? $"this member's data was copied or moved, or its peer URL has changed, so {store.Url} may belong to its "
                + $"original {whose}; nothing is archived"
            : claim.MayBeginTimeline ? $"another cluster still writes to {store.Url} {whose}, or has since this one was restored; "
                + "this restored one is not archived"
            : $"{store.Url} holds the history of another cluster, or of this one before its data was replaced {whose}; nothing is archived";
        return new ArchiveException(ArchiveError.Rejected, message, Advise(Claim.CodeOf(end)));
    }

    /// <summary>Gives the harmless fix first, because a restore or a take-over forks a cluster that still runs.</summary>
    private string Advise(string code)
    {
        const string Leave = "remove or change this cluster's --archive-url";
        if (_grewAt is { } grew && clock.GetElapsedTime(grew) < s_silence)
        {
            return $"another cluster is writing that archive, so {Leave}. "
                + "If this cluster is meant to replace that one, stop that one for good, and look here again after 30 s";
        }
        string restore = claim.IsCopy || claim.MayBeginTimeline ? ""
            : ShellLine.Of($"If this cluster has lost that data, stop all members and run `etcdutl restore {store.Url}` on each. ");
        return $"if this is a copy or a trial, or another cluster writes that archive, {Leave}. {restore}"
            + "If this cluster replaces that one, stop that one for good, and then restart one member of this one with "
            + $"--archive-take-over={code}; with --config-file, put the line `archive-take-over: {code}` into that file instead. "
            + "The code changes with each write to the archive";
    }
}

using System.Buffers;
using Etcd.Archive;
using Etcd.Archive.Format;
using Etcd.Archive.Reading;
using Etcd.Encryption;
using Etcd.Foundation.FailPoints;
using Etcd.Foundation.Logging;

namespace Etcd.Server.Archiving;

/// <summary>Decides when this member appends to the chain, and what (docs/adr/0043-the-archive-is-one-chain.md). The archive's
/// thread.</summary>
/// <remarks>Who writes is a matter of cost alone: if two members try, one creates the segment and the other follows it.</remarks>
/// <param name="segmentBytes">A segment ends with the entry that passes this size.</param>
internal sealed class SegmentWriter(
    IObjectStore store, ArchiveSource source, ChainFollower chain, PendingMarks marks, UnarchivedEntries entries, Func<int> segmentBytes,
    FenceWatch fences, Keyring keys, TimeProvider clock, Logger log)
{
    /// <summary>Between the segments of an idle cluster. They show that nothing was written, and that the timeline is in use.</summary>
    public static readonly TimeSpan IdleInterval = TimeSpan.FromSeconds(10);

    /// <summary>What the chain lacks for this long, any member writes.</summary>
    private static readonly TimeSpan s_takeoverDelay = TimeSpan.FromSeconds(2);

    /// <summary>Longer than a takeover needs: a member that has lost a race or some entries leaves the others time.</summary>
    private static readonly TimeSpan s_deference = TimeSpan.FromSeconds(5);

    private readonly ObjectWriter _objects = new(store);
    private readonly ArrayBufferWriter<byte> _payload = new();
    private long? _lookedAt, _lostRaceAt;
    private volatile bool _isWriter, _isEncrypted;
    private volatile TimelineName? _missing;

    /// <summary>This member wrote the last segment. Any thread.</summary>
    public bool IsWriter => _isWriter;

    /// <inheritdoc cref="ChainFollower.Missing"/>
    /// <remarks>Any thread.</remarks>
    public TimelineName? Missing => _missing;

    /// <summary>The archive is encrypted and this member is not, so it only follows the chain. Any thread.</summary>
    public bool LacksKey => _isEncrypted && keys.Current is null;

    public long WrittenBytes => _objects.WrittenBytes;

    /// <summary>The chain has all entries, and no segment is due.</summary>
    private bool IsIdle => chain.IsCurrent && chain.End!.Damage is null && marks.Next is null
        && chain.Standstill < IdleInterval - PendingMarks.Interval;

    /// <summary>Looks at the chain if that is due, and writes at most one segment.</summary>
    /// <param name="isStopping">Writes what the chain lacks without waiting for another member.</param>
    /// <returns>True if the next step should follow at once.</returns>
    public async Task<bool> StepAsync(bool isStopping, CancellationToken cancellationToken)
    {
        try
        {
            // A fenced cluster's segments would fork the history that its successor continues.
            if (await fences.CheckAsync(cancellationToken))
            {
                _isWriter = false;
                chain.Forget();
                return false;
            }
            // A writer that has paused for long may have been replaced, and its next name may have been deleted again.
            if (_isWriter && chain.Standstill < 2 * IdleInterval)
                return await ContinueAsync(cancellationToken);
            if (!isStopping && _lookedAt is { } last && (clock.GetElapsedTime(last) < PendingMarks.Interval || IsIdle))
                return false;
            await LookAsync(lists: _isWriter, cancellationToken);
            if (LacksKey)
                return false;
            if (chain.FreeTimeline is { } number)
                return await StartChainAsync(number, cancellationToken);
            return chain.IsOwn && await MayWriteAsync(isStopping, cancellationToken) && !LacksKey
                && await ContinueAsync(cancellationToken);
        }
        catch (ArchiveException failure)
        {
            _isWriter = false;
            if (failure.Error == ArchiveError.Rejected)
                entries.Dispose();
            else
                chain.Forget();
            throw;
        }
    }

    private async Task LookAsync(bool lists, CancellationToken cancellationToken)
    {
        (_isWriter, _lookedAt) = (false, clock.GetTimestamp());
        await chain.RefreshAsync(lists, cancellationToken);
        if (chain.IsOwn)
            FollowHead();
        if (chain.Missing is { } missing && _missing is null)
            log.Warn("this cluster's timeline has vanished from the archive", ("url", store.Url), ("timeline", missing.Number));
        _missing = chain.Missing;
        if (!_isEncrypted && chain.End?.Head.Header.EncryptedSince is not null)
            _isEncrypted = true;
    }

    private void FollowHead()
    {
        SegmentHeader head = chain.End!.Head.Header;
        marks.Follow(head);
        entries.KeepFrom(head.LastIndex);
    }

    private async Task<bool> MayWriteAsync(bool isStopping, CancellationToken cancellationToken)
    {
        if (chain.End!.Head.Header.WriterId == source.MemberId)
            return true;
        bool isLate = (marks.WaitingSince is { } since && clock.GetElapsedTime(since) >= s_takeoverDelay)
            || chain.Standstill >= IdleInterval + s_takeoverDelay;
        bool defers = _lostRaceAt is { } lost && clock.GetElapsedTime(lost) < s_deference;
        if (!isStopping && (!isLate || defers))
            return false;
        // The writer may be well, and far ahead behind a segment that somebody deleted.
        long seen = chain.End.NextSequence;
        await LookAsync(lists: true, cancellationToken);
        return chain.IsOwn && (isStopping || chain.End.NextSequence == seen);
    }

    private async Task<bool> ContinueAsync(CancellationToken cancellationToken)
    {
        ChainEnd end = chain.End!;
        SegmentHeader head = end.Head.Header;
        if (end.Damage is not null)
            return await StartChainAsync(timeline: null, cancellationToken);
        marks.Follow(head);
        Mark? due = marks.Next ?? (chain.Standstill >= IdleInterval && marks.Current is { } idle ? idle with { Since = default } : null);
        Mark? mark = due?.Index >= head.LastIndex ? due : null;
        ulong last = mark?.Index ?? source.AppliedIndex;
        if (mark is null && (last <= head.LastIndex || entries.NewBytes < segmentBytes()))
        {
            _isWriter = head.WriterId == source.MemberId;
            return false;
        }
        _payload.ResetWrittenCount();
        (ulong reached, string fingerprint) = (head.LastIndex, head.Fingerprint);
        if (last > head.LastIndex)
        {
            if (await entries.ReadAsync(head.LastIndex + 1, last, _payload, segmentBytes(), cancellationToken) is not { } entry)
                return await StartChainAsync(timeline: null, cancellationToken);
            (reached, fingerprint) = (entry.Index, UnarchivedEntries.FingerprintOf(entry));
        }
        bool isInPlace = await chain.IsHeadInPlaceAsync(cancellationToken);
        Planted.Bug("ArchiveIgnoresLostRace", ref isInPlace, wrong: true);
        if (!isInPlace)
        {
            _isWriter = false;
            chain.Forget();
            return false;
        }
        mark = reached == last ? mark : null;
        SegmentHeader header = SegmentChain.Continue(end.Head, source.MemberId, reached, fingerprint, _payload.WrittenCount, mark);
        if (!await CreateAsync(header, _payload.WrittenMemory, cancellationToken))
            return false;
        if (header.RunStart != head.RunStart)
            log.Warn("the clock is behind the archive's last mark; restore the overlap by revision", ("last-mark", head.Mark.Time));
        return true;
    }

    /// <summary>Writes a segment without entries at the present state, which the next base copies.</summary>
    /// <param name="timeline">Null: after a gap in the present one.</param>
    private async Task<bool> StartChainAsync(int? timeline, CancellationToken cancellationToken)
    {
        _isWriter = false;
        if ((timeline is null && chain.Standstill < s_deference) || !await source.ConfirmAsync(cancellationToken))
            return false;
        using IDisposable kept = entries.KeepAlso(Math.Max(source.AppliedIndex, 1));
        if (await source.CaptureAsync(static mark => mark, cancellationToken) is not { } mark)
            return false;
        string fingerprint = await entries.FingerprintAsync(mark.Index, cancellationToken);
        ChainEnd? end = chain.End;
        SegmentHeader header = timeline is { } number
            ? SegmentChain.Begin(number, source.ClusterId, source.MemberId, mark, fingerprint) with { Lost = chain.Missing }
            : SegmentChain.AfterGap(end!.Head, end.NextSequence, source.MemberId, mark, fingerprint);
        if (timeline is not null)
            chain.Intend(header.Timeline);
        if (!await CreateAsync(header, payload: default, cancellationToken))
            return false;
        if (header is { Sequence: 1, Lost: { } lost })
        {
            log.Warn(
                "the archive has a gap; it continues in a new timeline, because the former one has vanished",
                ("url", store.Url), ("timeline", header.Timeline.Number), ("former-timeline", lost.Number));
            return true;
        }
        if (timeline is not null)
        {
            log.Info("began a timeline in the archive", ("url", store.Url), ("timeline", header.Timeline.Number));
            return true;
        }
        log.Warn(
            "the archive has a gap; it continues from a new base",
            ("url", store.Url), ("last-revision-before", end!.Head.Header.Mark.Revision), ("first-revision-after", mark.Revision),
            ("cause", end.Damage?.Message ?? "the entries left the log before they could be archived"));
        return true;
    }

    private async Task<bool> CreateAsync(SegmentHeader header, ReadOnlyMemory<byte> payload, CancellationToken cancellationToken)
    {
        string name = new ObjectNames(header.Timeline.Number).Segment(header.Sequence);
        DataKey? key = keys.Current;
        string? keyNames = key?.Envelope.KeyNames;
        header = header with
        {
            EncryptedSince = key is null ? null : header.EncryptedSince ?? header.Sequence,
            KeyNames = keyNames,
            KeysSince = key is null ? null : keyNames == header.KeyNames ? header.KeysSince : header.Sequence,
        };
        (Hashed<SegmentHeader> segment, bool isCreated) = await _objects.CreateAsync(name, header, payload, key, cancellationToken);
        Planted.Bug("ArchiveIgnoresLostRace", ref isCreated, wrong: true);
        _isWriter = isCreated;
        if (!isCreated)
        {
            (_lostRaceAt, _lookedAt) = (clock.GetTimestamp(), null);
            return false;
        }
        chain.Wrote(segment);
        _missing = null;
        FollowHead();
        return true;
    }
}

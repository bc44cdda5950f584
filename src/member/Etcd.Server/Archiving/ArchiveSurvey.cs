using Etcd.Archive;
using Etcd.Archive.Format;
using Etcd.Archive.Reading;
using Etcd.Encryption;
using Etcd.Foundation.Remedies;

namespace Etcd.Server.Archiving;

/// <summary>Reads what the archive holds, what has vanished from it, and what it keeps that should be gone. One thread reads; the
/// properties are for any.</summary>
internal sealed class ArchiveSurvey(IObjectStore store, ulong memberId, MemberOptions options, TimeProvider clock)
{
    /// <summary>For so long a vanished timeline is reported, unless the retention is shorter.</summary>
    private static readonly TimeSpan s_longestLoss = TimeSpan.FromDays(7);

    private static readonly TimeSpan s_rulesInterval = TimeSpan.FromHours(1);

    private readonly ArchiveKeyCheck _keyCheck = new(store, options.Keys);
    private TimelineReader? _reader;
    private Inventory? _inventory;
    private long? _rulesPassedAt;
    private volatile Timeline? _timeline;
    private volatile TimelineName? _returned;
    private volatile Problem? _versioning, _missingKey;
    private volatile Tuple<TimelineName, long?>? _allEncrypted;
    private volatile TimelineName? _lookedForPlain;

    /// <summary>As it was last read.</summary>
    public Timeline? Timeline => _timeline;

    /// <inheritdoc cref="ArchiveStatus.Versioning"/>
    public Problem? Versioning => _versioning;

    /// <inheritdoc cref="ArchiveStatus.MissingKey"/>
    public Problem? MissingKey => _missingKey;

    /// <summary>Null until the archive has been read.</summary>
    public bool? HasPlainData(SegmentHeader? head) =>
        head is null ? null
        : EncryptionOf(head).Equals(_allEncrypted) ? false
        : head.Timeline == _lookedForPlain ? true
        : null;

    /// <summary>The timeline that vanished before the head's began, while it is not back and the retention would have kept it.</summary>
    public TimelineName? LostBefore(SegmentHeader head)
    {
        TimeSpan retention = options.Archive.Retention;
        TimeSpan period = retention > TimeSpan.Zero && retention < s_longestLoss ? retention : s_longestLoss;
        return head.Lost != _returned && head.AgeMilliseconds < period.TotalMilliseconds ? head.Lost : null;
    }

    /// <summary>Reads the head's timeline, which is all that the writer needs to take a base.</summary>
    public async Task ReadAsync(SegmentHeader head, CancellationToken cancellationToken)
    {
        bool isWriter = head.WriterId == memberId;
        if (_reader?.Number != head.Timeline.Number)
            _reader = new TimelineReader(store, head.Timeline.Number);
        // Only the writer knows that no retention runs meanwhile, and one member's listings are enough.
        if (!isWriter || _timeline?.Name != head.Timeline)
            _inventory = null;
        Timeline? read = await Timeline.ReadAsync(_reader, head.Timeline.Id, cancellationToken);
        if (read is not null && isWriter)
            read = await (_inventory ??= new Inventory(options.Archive.Retention)).LookAsync(read, cancellationToken);
        _timeline = read;
    }

    /// <summary>Looks for missing keys, plain data and kept versions, also in earlier timelines. Call it after <see cref="ReadAsync"/>.
    /// If it fails, the last findings stay.</summary>
    public async Task CheckHistoryAsync(SegmentHeader head, CancellationToken cancellationToken)
    {
        if (LostBefore(head) is { } lost && await IsBackAsync(lost, cancellationToken))
            _returned = lost;
        if (_timeline is not { } read)
            return;
        KeyException? failure = await _keyCheck.RunAsync(read, cancellationToken);
        // A source that does not respond tells nothing about its keys. The check encryption-key reports it.
        if (failure?.Error != KeyError.Unavailable)
            _missingKey = failure is null ? null : DescribeMissingKey(failure);
        bool isPlainDeleted = !options.Keys.IsEmpty && HasPlainData(head) != false && await PlainData.IsGoneAsync(read, cancellationToken);
        if (store.Versions is { } versions)
            _versioning = await CheckVersionsAsync(versions, read, isPlainDeleted, cancellationToken);
        else if (isPlainDeleted)
            NoteEncrypted(read);
        _lookedForPlain = read.Name;
    }

    private static Problem DescribeMissingKey(KeyException failure) => new(
        failure.Message,
        $"{failure.Fix}. If that key is lost, only a recovery key restores those moments. "
            + "This warning ends when --archive-retention has passed");

    private static Tuple<TimelineName, long?> EncryptionOf(SegmentHeader head) => Tuple.Create(head.Timeline, head.EncryptedSince);

    private async Task<bool> IsBackAsync(TimelineName lost, CancellationToken cancellationToken)
    {
        try
        {
            return await Timeline.ReadAsync(new TimelineReader(store, lost.Number), lost.Id, cancellationToken) is
            { Spans.Count: > 0, End.Damage: null } found && found.Name == lost;
        }
        catch (ArchiveException failure) when (failure.Error == ArchiveError.Damaged)
        {
            return false;
        }
    }

    private void NoteEncrypted(Timeline read) => _allEncrypted = EncryptionOf(read.Head);

    private async Task<Problem?> CheckVersionsAsync(
        IObjectVersions versions, Timeline read, bool isPlainDeleted, CancellationToken cancellationToken)
    {
        const string Cause = "the bucket has versioning, so a delete only hides an object";
        string fix = versions.FixFor(options.Archive.Retention + options.Archive.BaseInterval);
        try
        {
            bool keepsPlain = isPlainDeleted && await PlainData.IsKeptAsync(read, versions, cancellationToken);
            if (isPlainDeleted && !keepsPlain)
                NoteEncrypted(read);
            if (keepsPlain)
                return new($"{Cause}: objects from before encryption are still readable as noncurrent versions", fix);
            if (options.Archive.Retention <= TimeSpan.Zero || (_rulesPassedAt is { } at && clock.GetElapsedTime(at) < s_rulesInterval))
                return null;
            _rulesPassedAt = await versions.DoExpireAsync(cancellationToken) ? clock.GetTimestamp() : null;
            return _rulesPassedAt is null
                ? new($"{Cause}, and no lifecycle rule removes it: the retention frees nothing", fix)
                : null;
        }
        catch (ArchiveException failure) when (failure.Error == ArchiveError.Unavailable)
        {
            return new($"it could not be checked whether the bucket keeps deleted objects: {failure.Message}", failure.Fix);
        }
    }
}

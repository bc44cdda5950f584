using Etcd.Archive.Format;
using Etcd.Encryption;
using Etcd.Foundation;

namespace Etcd.Archive.Reading;

/// <summary>Checks that a member's keys still open all that a restore may need, also in the timelines from before a restore. Not
/// thread-safe.</summary>
public sealed class ArchiveKeyCheck(IObjectStore store, Keyring keys)
{
    // A reader caches the headers of its timeline's bases, so a later check does not read them again.
    private readonly Dictionary<int, TimelineReader> _earlier = [];

    /// <summary>Tries one object for each set of keys in each timeline. It blocks while it asks the keys' sources.</summary>
    /// <returns>The error for the first object that the keys do not open, or null. It is <see cref="KeyError.Unavailable"/> only if no
    /// other object has an error.</returns>
    /// <exception cref="ArchiveException">The archive cannot be read.</exception>
    public async Task<KeyException?> RunAsync(Timeline current, CancellationToken cancellationToken)
    {
        if (keys.IsEmpty)
            return null;
        List<Sample> samples = [];
        IReadOnlyList<int> numbers = current.Name.Number == 1 ? [] : await TimelineReader.ListTimelinesAsync(store, cancellationToken);
        foreach (int number in numbers.Where(each => each < current.Name.Number))
        {
            _earlier.TryAdd(number, new TimelineReader(store, number));
            IReadOnlyList<BaseHeader> bases = await _earlier[number].ListBasesAsync(damage: [], cancellationToken);
            samples.AddRange(await ListSamplesAsync(_earlier[number], bases, head: null, cancellationToken));
        }
        samples.AddRange(await ListSamplesAsync(current.Reader, current.Bases, current.Head, cancellationToken));

        KeyException? unavailable = null;
        foreach (IEnumerable<Sample> alike in samples.GroupBy(static each => (each.Timeline, each.KeyNames)))
        {
            try
            {
                await CheckFirstSoundAsync(alike, cancellationToken);
            }
            catch (KeyException failure)
            {
                if (failure.Error != KeyError.Unavailable)
                    return failure;
                unavailable ??= failure;
            }
        }
        return unavailable;
    }

    /// <summary>Lists the encrypted bases, and the last segment before each change of keys. A key that was in use only between two bases
    /// appears only in segments.</summary>
    /// <param name="head">The timeline's last segment; null if it has not been read.</param>
    private static async Task<List<Sample>> ListSamplesAsync(
        TimelineReader reader, IReadOnlyList<BaseHeader> bases, SegmentHeader? head, CancellationToken cancellationToken)
    {
        List<Sample> samples =
        [
            .. bases.Where(static each => each.KeyNames is not null).Select(each =>
                new Sample(reader.Number, each.KeyNames!, reader.Names.Part(each.Name, 0), each.Mark.Revision, IsBase: true)),
        ];
        if (bases is not [{ Anchor: var first }, ..])
            return samples;
        try
        {
            SegmentHeader? segment = head ?? (await reader.FindEndAsync(first.Timeline.Id, long.MaxValue, cancellationToken))?.Head.Header;
            // Stored by sharp.6: encrypted segments that name no keys.
            while (segment is { KeyNames: { } names, KeysSince: { } since } && segment.Sequence > first.Sequence)
            {
                samples.Add(new Sample(reader.Number, names, reader.Names.Segment(segment.Sequence), segment.Mark.Revision, IsBase: false));
                long before = Math.Min(since, segment.Sequence) - 1;
                segment = before > first.Sequence
                    ? (await reader.FindHeaderAsync(before, first.Timeline.Id, cancellationToken))?.Header
                    : null;
            }
        }
        catch (ArchiveException failure) when (failure.Error == ArchiveError.Damaged)
        {
            // A damaged header hides the earlier changes of keys. Finding damage is the job of the proof and of `archive verify`.
        }
        return samples;
    }

    private async Task CheckFirstSoundAsync(IEnumerable<Sample> samples, CancellationToken cancellationToken)
    {
        foreach (Sample sample in samples)
        {
            try
            {
                ReadOnlyMemory<byte> start = sample.IsBase
                    ? await ArchiveObject.ReadStartAsync<PartHeader>(store, sample.Name, cancellationToken)
                    : await ArchiveObject.ReadStartAsync<SegmentHeader>(store, sample.Name, cancellationToken);
                string what = $"the {(sample.IsBase ? "base" : "segment")} of revision {sample.Revision} in timeline {sample.Timeline}";
                if (EncryptedDocument.HeaderIn(start.Span) is { } header)
                    keys.Check(Envelope.Parse(header, sample.Name), what, cancellationToken);
                return;
            }
            catch (Exception failure) when (failure is CorruptException or ArchiveException { Error: ArchiveError.Damaged })
            {
                // No key opens an object that is damaged or has just been deleted, so the next one decides.
            }
        }
    }

    /// <summary>An object that stands for all that have the same keys: a base's first part, or a segment.</summary>
    private sealed record Sample(int Timeline, string KeyNames, string Name, long Revision, bool IsBase);
}

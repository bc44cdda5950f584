using Etcd.Archive.Format;
using Etcd.Encryption;
using Etcd.Foundation;

namespace Etcd.Archive.Reading;

/// <summary>Checks that a member's keys still open the archive's bases, including those from before a restore. Not thread-safe.</summary>
public sealed class BaseKeyCheck(IObjectStore store, Keyring keys)
{
    // A reader caches the headers of its timeline's bases, so a later check costs only a listing.
    private readonly Dictionary<int, TimelineReader> _earlier = [];

    /// <summary>Tries one base for each set of keys in each timeline. It blocks while it asks the keys' sources.</summary>
    /// <returns>The error for the oldest base that the keys do not open, or null. It is <see cref="KeyError.Unavailable"/> only if no
    /// other base has an error.</returns>
    /// <exception cref="ArchiveException">The archive cannot be read.</exception>
    public async Task<KeyException?> RunAsync(Timeline current, CancellationToken cancellationToken)
    {
        if (keys.IsEmpty)
            return null;
        IEnumerable<BaseHeader> bases = (await ListEarlierBasesAsync(current.Name.Number, cancellationToken)).Concat(current.Bases);
        KeyException? unavailable = null;
        foreach (IEnumerable<BaseHeader> alike in bases.Where(static each => each.KeyNames is not null)
            .GroupBy(static each => (each.Anchor.Timeline.Number, each.KeyNames)))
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

    private async Task<List<BaseHeader>> ListEarlierBasesAsync(int current, CancellationToken cancellationToken)
    {
        List<BaseHeader> bases = [];
        IReadOnlyList<int> numbers = current == 1 ? [] : await TimelineReader.ListTimelinesAsync(store, cancellationToken);
        foreach (int number in numbers.Where(each => each < current))
        {
            _earlier.TryAdd(number, new TimelineReader(store, number));
            bases.AddRange(await _earlier[number].ListBasesAsync(damage: [], cancellationToken));
        }
        return bases;
    }

    private async Task CheckFirstSoundAsync(IEnumerable<BaseHeader> bases, CancellationToken cancellationToken)
    {
        foreach (BaseHeader stored in bases)
        {
            int timeline = stored.Anchor.Timeline.Number;
            string name = new ObjectNames(timeline).Part(stored.Name, 0);
            try
            {
                ReadOnlyMemory<byte> start = await ArchiveObject.ReadStartAsync<PartHeader>(store, name, cancellationToken);
                string what = $"the base of revision {stored.Mark.Revision} in timeline {timeline}";
                if (EncryptedDocument.HeaderIn(start.Span) is { } header)
                    keys.Check(Envelope.Parse(header, name), what, cancellationToken);
                return;
            }
            catch (Exception failure) when (failure is CorruptException or ArchiveException { Error: ArchiveError.Damaged })
            {
                // No key restores a base that is damaged or has just been deleted, so the next one decides.
            }
        }
    }
}

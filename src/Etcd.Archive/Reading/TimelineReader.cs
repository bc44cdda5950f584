using System.Runtime.CompilerServices;
using System.Text;
using Etcd.Archive.Format;
using Etcd.Encryption;

namespace Etcd.Archive.Reading;

/// <summary>The end of a timeline's chain.</summary>
/// <param name="Head">The last segment that is readable.</param>
/// <param name="NextSequence">The first that is free.</param>
/// <param name="Damage">Why a later segment is not readable; null if the head is the last.</param>
public sealed record ChainEnd(Hashed<SegmentHeader> Head, long NextSequence, ArchiveException? Damage);

/// <summary>Finds and reads the objects of one timeline. One caller at a time.</summary>
public sealed class TimelineReader(IObjectStore store, int number)
{
    /// <summary>Behind so many unreadable segments, nobody looks for a sound one.</summary>
    private const int MostUnreadable = 100;

    // Objects never change, and a member asks for these every minute.
    private Dictionary<string, BaseHeader> _bases = [];

    public IObjectStore Store => store;

    public int Number => number;

    public ObjectNames Names { get; } = new(number);

    public static async Task<IReadOnlyList<int>> ListTimelinesAsync(IObjectStore store, CancellationToken cancellationToken) =>
        ObjectNames.TimelinesIn(await store.ListAsync("", cancellationToken));

    /// <param name="id">Segments of other timelines count as damage; null accepts any.</param>
    /// <param name="before">Looks only at lower sequences.</param>
    /// <returns>Null if there is no segment.</returns>
    /// <exception cref="ArchiveException">Also if there are segments, and none is readable.</exception>
    public async Task<ChainEnd?> FindEndAsync(string? id, long before, CancellationToken cancellationToken)
    {
        ArchiveException? damage = null;
        long? last = null;
        foreach (long folder in (await ListNumbersAsync(Names.Log, cancellationToken)).Reverse())
        {
            if (folder > before / ObjectNames.SegmentsPerFolder)
                continue;
            IEnumerable<long> sequences = await ListNumbersAsync(Names.LogFolder(folder), cancellationToken);
            foreach (long sequence in sequences.Where(each => each < before && each / ObjectNames.SegmentsPerFolder == folder).Reverse())
            {
                last ??= sequence;
                try
                {
                    return new ChainEnd(await ReadHeaderAsync(sequence, id, cancellationToken), last.Value + 1, damage);
                }
                catch (ArchiveException failure) when (failure.Error == ArchiveError.Damaged && last - sequence < MostUnreadable)
                {
                    damage = failure;
                }
            }
        }
        return damage is null ? null : throw damage;
    }

    /// <returns>Null if the segment does not exist.</returns>
    public async Task<Hashed<SegmentHeader>?> FindHeaderAsync(long sequence, string? id, CancellationToken cancellationToken)
    {
        Hashed<SegmentHeader>? found =
            await ArchiveObject.ReadHeaderAsync<SegmentHeader>(store, Names.Segment(sequence), cancellationToken);
        if (found is not null)
            CheckPlace(found.Header, sequence, id);
        return found;
    }

    public async Task<Hashed<SegmentHeader>> ReadHeaderAsync(long sequence, string? id, CancellationToken cancellationToken) =>
        await FindHeaderAsync(sequence, id, cancellationToken) ?? throw ArchiveObject.Missing(store, Names.Segment(sequence));

    /// <summary>Segments in order, each checked against the one before.</summary>
    /// <param name="previous">Null if the first one's link is not checked.</param>
    internal async IAsyncEnumerable<WholeObject<SegmentHeader>> ReadSegmentsAsync(
        Hashed<SegmentHeader>? previous, long first, long last, string id, long readAheadBytes,
        [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await foreach (WholeObject<SegmentHeader> segment in
            ReadAhead.RunAsync<SegmentHeader>(store, first, last, Names.Segment, readAheadBytes, cancellationToken))
        {
            CheckPlace(segment.Header, first++, id);
            if (previous is not null)
                CheckLink(previous, segment.Header);
            previous = new Hashed<SegmentHeader>(segment.Header, segment.Hash);
            yield return segment;
        }
    }

    /// <summary>Oldest first.</summary>
    /// <param name="damage">Gets the bases that are unreadable.</param>
    public async Task<IReadOnlyList<BaseHeader>> ListBasesAsync(List<ArchiveException> damage, CancellationToken cancellationToken)
    {
        Dictionary<string, BaseHeader> bases = [];
        foreach (string name in await store.ListAsync(Names.Bases, cancellationToken))
        {
            try
            {
                BaseHeader? header = _bases.GetValueOrDefault(name)
                    ?? (await ArchiveObject.ReadHeaderAsync<BaseHeader>(store, Names.Base(name), cancellationToken))?.Header;
                if (header is null)
                    continue; // Its retention has just ended.
                bases[name] = header.Name == name && header.Anchor.Timeline.Number == number ? header : throw Foreign(Names.Base(name));
            }
            catch (ArchiveException failure) when (failure.Error == ArchiveError.Damaged)
            {
                damage.Add(failure);
            }
        }
        _bases = bases;
        return [.. bases.Values.OrderBy(static each => each.Anchor.Sequence).ThenBy(static each => each.Mark.Index)];
    }

    /// <summary>The parts of a base in order and their names, each checked against its hash.</summary>
    public async IAsyncEnumerable<(string Name, WholeObject<PartHeader> Part)> ReadBaseAsync(
        BaseHeader header, long readAheadBytes, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        const int HashCharacters = 64;
        string name = Names.Base(header.Name);
        byte[] list = [];
        WholeObject<BaseHeader> whole = await ArchiveObject.ReadAsync<BaseHeader>(store, name, cancellationToken);
        ReadOnlyMemory<byte> hashes = Unpack(name, whole, Keyring.None, ref list);
        long bytes = 0;
        int next = 0;
        await foreach (WholeObject<PartHeader> part in ReadAhead.RunAsync<PartHeader>(
            store, 0, (hashes.Length / HashCharacters) - 1, each => Names.Part(header.Name, (int)each), readAheadBytes, cancellationToken))
        {
            string partName = Names.Part(header.Name, next);
            if (!Ascii.Equals(hashes.Span.Slice(next++ * HashCharacters, HashCharacters), part.Hash))
                throw Foreign(partName);
            bytes += part.PayloadBytes;
            yield return (partName, part);
        }
        if (bytes != header.DatabaseBytes + header.V2Bytes)
            throw ArchiveException.Damaged(store, name, "names parts that do not add up to its size");
    }

    /// <returns>Null if there is none, or it is unreadable: then the next one is due.</returns>
    public async Task<Proof?> ReadLastProofAsync(CancellationToken cancellationToken)
    {
        long last = (await ListNumbersAsync(Names.Proofs, cancellationToken)).LastOrDefault();
        try
        {
            return last == 0 ? null : (await ArchiveObject.ReadHeaderAsync<Proof>(store, Names.Proof(last), cancellationToken))?.Header;
        }
        catch (ArchiveException failure) when (failure.Error == ArchiveError.Damaged)
        {
            return null;
        }
    }

    /// <summary>A segment must name the hash of the one before it, and continue its entries unless it follows a gap.</summary>
    private void CheckLink(Hashed<SegmentHeader> previous, SegmentHeader next)
    {
        bool continues = next.FirstIndex == previous.Header.LastIndex + 1 || next.ChainStart == next.Sequence;
        if (next.Previous != previous.Hash || !continues)
        {
            const string Problem = "does not follow the segment before it: one of them was replaced";
            throw ArchiveException.Damaged(store, Names.Segment(next.Sequence), Problem);
        }
    }

    internal ReadOnlyMemory<byte> Unpack<T>(string name, WholeObject<T> whole, Keyring keys, ref byte[] buffer)
    {
        try
        {
            return whole.Unpack(keys, $"{store.Url.TrimEnd('/')}/{name}", ref buffer);
        }
        catch (InvalidDataException failure)
        {
            throw ArchiveException.Damaged(store, name, $"cannot be unpacked: {failure.Message}", failure);
        }
    }

    internal ArchiveException Foreign(string name) =>
        ArchiveException.Damaged(store, name, "belongs to another archive, or to another place in this one");

    internal async Task<IEnumerable<long>> ListNumbersAsync(string folder, CancellationToken cancellationToken) =>
        ObjectNames.NumbersIn(await store.ListAsync(folder, cancellationToken));

    private void CheckPlace(SegmentHeader header, long sequence, string? id)
    {
        if (header.Sequence != sequence || header.Timeline.Number != number || (id is not null && header.Timeline.Id != id))
            throw Foreign(Names.Segment(sequence));
    }
}

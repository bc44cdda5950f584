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

    private const int HashCharacters = 64;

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

    /// <summary>As <see cref="FindEndAsync"/>, and missing segments count as damage if a base or a proof shows that they existed.</summary>
    /// <param name="bases">Listed before this call.</param>
    public async Task<(ChainEnd? End, Proof? LastProof)> FindProvenEndAsync(
        string? id, IReadOnlyList<BaseHeader> bases, CancellationToken cancellationToken)
    {
        (long proved, Proof? proof) = await ReadLastProofAsync(cancellationToken);
        if (await FindEndAsync(id, long.MaxValue, cancellationToken) is not { } end)
            return (null, proof);
        long last = bases.Where(each => each.Anchor.Timeline == end.Head.Header.Timeline).Select(static each => each.Anchor.Sequence)
            .Append(proved).Max();
        return (await ExtendAsync(end, last, cancellationToken), proof);
    }

    /// <param name="last">A segment that is known to have existed.</param>
    /// <returns>An end whose next sequence is after it, so that no number is used twice.</returns>
    public async Task<ChainEnd> ExtendAsync(ChainEnd end, long last, CancellationToken cancellationToken)
    {
        if (last < end.NextSequence)
            return end;
        try
        {
            // A network file system's listing may be out of date.
            return new ChainEnd(await ReadHeaderAsync(last, end.Head.Header.Timeline.Id, cancellationToken), last + 1, Damage: null);
        }
        catch (ArchiveException failure) when (failure.Error == ArchiveError.Damaged)
        {
            return end with { NextSequence = last + 1, Damage = failure };
        }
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
            // No hash covers the version.
            if ((segment.Context is null) != (segment.Header.EncryptedSince is null))
                throw ArchiveException.Damaged(store, Names.Segment(first - 1), "was altered: its format version and header disagree");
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
                // Encryption binds the parts to the name, and the name gives the moment.
                bool isInPlace = header.Name == name && name.StartsWith(ObjectNames.BaseAt(header.Mark), StringComparison.Ordinal)
                    && header.Anchor.Timeline.Number == number && IsOrdered(header.Anchor);
                bases[name] = isInPlace ? header : throw Foreign(Names.Base(name));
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
        ReadOnlyMemory<byte> hashes = await ReadHashesAsync(header, cancellationToken);
        long bytes = 0;
        int next = 0;
        await foreach (WholeObject<PartHeader> part in ReadAhead.RunAsync<PartHeader>(
            store, 0, (hashes.Length / HashCharacters) - 1, each => Names.Part(header.Name, (int)each), readAheadBytes, cancellationToken))
        {
            string partName = Names.Part(header.Name, next);
            if (part.Header != new PartHeader(header.Name, next)
                || !Ascii.Equals(hashes.Span.Slice(next++ * HashCharacters, HashCharacters), part.Hash))
            {
                throw Foreign(partName);
            }
            bytes += part.PayloadBytes;
            yield return (partName, part);
        }
        if (bytes != header.DatabaseBytes + header.V2Bytes)
            throw ArchiveException.Damaged(store, Names.Base(header.Name), "names parts that do not add up to its size");
    }

    internal async Task<int> CountPartsAsync(BaseHeader header, CancellationToken cancellationToken) =>
        (await ReadHashesAsync(header, cancellationToken)).Length / HashCharacters;

    private async Task<ReadOnlyMemory<byte>> ReadHashesAsync(BaseHeader header, CancellationToken cancellationToken)
    {
        string name = Names.Base(header.Name);
        byte[] list = [];
        return Unpack(name, await ArchiveObject.ReadAsync<BaseHeader>(store, name, cancellationToken), Keyring.None, ref list);
    }

    /// <returns>Nothing if there is none, or it is unreadable: then the next one is due.</returns>
    private async Task<(long Sequence, Proof? Proof)> ReadLastProofAsync(CancellationToken cancellationToken)
    {
        long last = (await ListNumbersAsync(Names.Proofs, cancellationToken)).LastOrDefault();
        try
        {
            return last > 0 && await ArchiveObject.ReadHeaderAsync<Proof>(store, Names.Proof(last), cancellationToken) is { } found
                && found.Header.Holes?.Any(static hole => hole is null) != true
                ? (last, found.Header)
                : default;
        }
        catch (ArchiveException failure) when (failure.Error == ArchiveError.Damaged)
        {
            return default;
        }
    }

    /// <summary>A segment must name the hash of the one before it, and continue its entries unless it follows a gap.</summary>
    private void CheckLink(Hashed<SegmentHeader> previous, SegmentHeader next)
    {
        bool continues = next.FirstIndex == previous.Header.LastIndex + 1 || next.ChainStart == next.Sequence;
        bool followsLoss = next.ChainStart == next.Sequence && next.Previous.Length == 0; // The one before has been put back since.
        if ((next.Previous != previous.Hash && !followsLoss) || !continues)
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
        ArchiveException.Damaged(store, name, "belongs to another archive, or was renamed");

    internal async Task<IEnumerable<long>> ListNumbersAsync(string folder, CancellationToken cancellationToken) =>
        ObjectNames.NumbersIn(await store.ListAsync(folder, cancellationToken));

    private static bool IsOrdered(SegmentHeader header) =>
        header.ChainStart > 0 && header.ChainStart <= header.RunStart && header.RunStart <= header.Sequence;

    private void CheckPlace(SegmentHeader header, long sequence, string? id)
    {
        if (header.Sequence != sequence || header.Timeline.Number != number || (id is not null && header.Timeline.Id != id)
            || !IsOrdered(header))
        {
            throw Foreign(Names.Segment(sequence));
        }
    }
}

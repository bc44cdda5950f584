using Etcd.Archive.Format;
using Etcd.Encryption;

namespace Etcd.Archive.Reading;

/// <summary>Reads every object that a recoverable moment needs, and the proofs. It checks each one's hash and its place in the chain,
/// without a replay, and says what it cannot vouch for.</summary>
public sealed class ArchiveCheck(Timeline timeline, IProgress<ArchiveProgress>? progress)
{
    private const long ReadAheadBytes = 64 << 20;

    private readonly TimelineReader _reader = timeline.Reader;
    private readonly List<ArchiveException> _damage = [.. timeline.Damage];
    private readonly List<string> _doubts = [];
    private byte[] _buffer = [];

    /// <summary>Without any, encrypted objects are checked only against their hashes.</summary>
    public Keyring Keys { get; init; } = Keyring.None;

    /// <summary>Plain objects that follow encrypted ones are not damage.</summary>
    public bool AllowsPlain { get; init; }

    /// <summary>Encrypted objects that were not decrypted, because there are no keys.</summary>
    public long Undecrypted { get; private set; }

    /// <summary>Objects that are not encrypted. Their hashes show damage, but no forgery.</summary>
    public long Plain => Guard.Plain;

    /// <summary>What may be damage, and may also have a harmless cause.</summary>
    public IReadOnlyList<string> Doubts => _doubts;

    public long Segments { get; private set; }

    public long Proofs { get; private set; }

    /// <summary>Uncompressed, of segments and bases.</summary>
    public long Bytes { get; private set; }

    private static ReadOnlySpan<byte> ZstdMagic => [0x28, 0xB5, 0x2F, 0xFD];

    private PlainGuard Guard => field ??= new PlainGuard(timeline, AllowsPlain);

    /// <returns>All damage; empty if there is none.</returns>
    public async Task<IReadOnlyList<ArchiveException>> RunAsync(CancellationToken cancellationToken)
    {
        long total = timeline.Bases.Aggregate(0L, static (sum, each) => unchecked(sum + each.DatabaseBytes + each.V2Bytes));
        foreach (BaseHeader each in timeline.Bases)
            await NoteDamageAsync(() => CheckBaseAsync(each, total, cancellationToken));
        await CheckSegmentsAsync(cancellationToken);
        await NoteDamageAsync(() => CheckSetupAsync(cancellationToken));
        foreach (long sequence in await _reader.ListNumbersAsync(_reader.Names.Proofs, cancellationToken))
            await NoteDamageAsync(() => CheckProofAsync(_reader.Names.Proof(sequence), cancellationToken));
        foreach (string name in await _reader.Store.ListAsync(_reader.Names.Parts, cancellationToken))
        {
            if (timeline.Bases.All(each => each.Name != name))
                _doubts.Add($"{_reader.Names.PartsOf(name)} has no base: its upload is not complete, or the base was removed");
        }
        if (timeline.Spans.Count(static span => span.FollowsGap) is > 0 and var gaps)
            _doubts.Add($"the writes in {(gaps == 1 ? "a gap" : $"{gaps} gaps")} cannot be restored");
        if (timeline.LastProof is { Failure.Length: > 0 } failed)
            _doubts.Add($"the last proof failed: {failed.Failure}");
        return [.. _damage.DistinctBy(static each => each.Message)];
    }

    private async Task CheckSegmentsAsync(CancellationToken cancellationToken)
    {
        long last = timeline.Head.Sequence, first = timeline.Bases.Count > 0 ? timeline.Bases[0].Anchor.Sequence : last;
        long oldest = await FindSegmentAsync(1, cancellationToken);
        if (oldest < first)
            _doubts.Add($"segments {oldest} to {first - 1} were not checked, because they are older than the first full copy");
        // Damage ends one pass, and the next begins after it.
        for (long next = first; next <= last;)
        {
            await NoteDamageAsync(async () =>
            {
                await foreach (WholeObject<SegmentHeader> segment in _reader.ReadSegmentsAsync(
                    previous: null, next, last, timeline.Name.Id, ReadAheadBytes, cancellationToken))
                {
                    CheckSegment(_reader.Names.Segment(next), segment);
                    (Segments, next) = (Segments + 1, next + 1);
                    progress?.Report(new ArchiveProgress(ArchiveStep.Segments, next - first, last + 1 - first));
                }
            });
            if (next > last)
                break;
            long present = Math.Min(await FindSegmentAsync(++next, cancellationToken), last + 1);
            if (present > next)
            {
                string problem = present == next + 1 ? "is missing" : $"is missing, and so are the segments up to {present - 1}";
                _damage.Add(ArchiveException.Damaged(_reader.Store, _reader.Names.Segment(next), problem));
            }
            next = present;
        }
    }

    /// <returns>The first that exists from a sequence on; <see cref="long.MaxValue"/> if there is none.</returns>
    private async Task<long> FindSegmentAsync(long from, CancellationToken cancellationToken)
    {
        foreach (long folder in await _reader.ListNumbersAsync(_reader.Names.Log, cancellationToken))
        {
            if (folder >= from / ObjectNames.SegmentsPerFolder
                && (await _reader.ListNumbersAsync(_reader.Names.LogFolder(folder), cancellationToken))
                    .FirstOrDefault(each => each >= from && each / ObjectNames.SegmentsPerFolder == folder) is > 0 and var found)
            {
                return found;
            }
        }
        return long.MaxValue;
    }

    private void CheckSegment(string name, WholeObject<SegmentHeader> segment)
    {
        Guard.Admit(name, segment);
        try
        {
            if (Unpack(name, segment) is { } payload)
                _ = SegmentPayload.Read(segment.Header, payload).Count();
        }
        catch (InvalidDataException failure)
        {
            throw ArchiveException.Damaged(_reader.Store, name, $"cannot be replayed: {failure.Message}", failure);
        }
    }

    /// <returns>Null if it is encrypted, and there is no key.</returns>
    private ReadOnlyMemory<byte>? Unpack<T>(string name, WholeObject<T> whole)
    {
        Bytes += whole.PayloadBytes;
        if (whole.Context is null || !Keys.IsEmpty)
            return _reader.Unpack(name, whole, Keys, ref _buffer);
        Undecrypted++;
        return null;
    }

    private async Task NoteDamageAsync(Func<Task> check)
    {
        try
        {
            await check();
        }
        catch (ArchiveException failure) when (failure.Error == ArchiveError.Damaged)
        {
            _damage.Add(failure);
        }
    }

    private async Task CheckBaseAsync(BaseHeader header, long total, CancellationToken cancellationToken)
    {
        await foreach ((string name, WholeObject<PartHeader> part) in _reader.ReadBaseAsync(header, ReadAheadBytes, cancellationToken))
        {
            Guard.Admit(name, header, part);
            // No hash covers the version, and without a key nothing else would show that it was changed.
            if (part.Context is not null && part.Stored.Span.StartsWith(ZstdMagic))
                throw ArchiveException.Damaged(_reader.Store, name, "was altered: its format version does not match its payload");
            Unpack(name, part);
            progress?.Report(new ArchiveProgress(ArchiveStep.Base, Bytes, total));
        }
        // An older writer leaves out the fields of an anchor that it does not know.
        Hashed<SegmentHeader> anchor = await _reader.ReadHeaderAsync(header.Anchor.Sequence, timeline.Name.Id, cancellationToken);
        SegmentHeader copy = header.Anchor;
        if (anchor.Hash != header.AnchorHash
            || anchor.Header with { Lost = copy.Lost, KeyNames = copy.KeyNames, KeysSince = copy.KeysSince } != copy)
        {
            string name = _reader.Names.Segment(header.Anchor.Sequence);
            throw ArchiveException.Damaged(_reader.Store, name, $"is not the segment that base {header.Name} follows");
        }
    }

    private async Task CheckSetupAsync(CancellationToken cancellationToken)
    {
        if (await StoredSetup.ReadAsync(timeline, cancellationToken) is not var (name, setup))
            return;
        if (setup.Context is null && timeline.Head.EncryptedSince is not null)
            _doubts.Add($"{name} is not encrypted, so a restore takes neither CAs nor settings from it");
        Unpack(name, setup);
    }

    private async Task CheckProofAsync(string name, CancellationToken cancellationToken)
    {
        WholeObject<Proof> proof = await ArchiveObject.ReadAsync<Proof>(_reader.Store, name, cancellationToken);
        _reader.Unpack(name, proof, Keyring.None, ref _buffer);
        Proofs++;
        // The retention deletes the oldest bases only. One that was completed since the timeline was read is not missing.
        string used = proof.Header.Base;
        if (timeline.Bases is [var oldest, ..] && string.CompareOrdinal(used, oldest.Name) > 0
            && timeline.Bases.All(each => each.Name != used)
            && !(await _reader.Store.ListAsync(_reader.Names.Bases, cancellationToken)).Contains(used))
        {
            throw ArchiveObject.Missing(_reader.Store, _reader.Names.Base(used));
        }
    }
}

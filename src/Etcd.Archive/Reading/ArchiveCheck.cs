using Etcd.Archive.Format;
using Etcd.Encryption;

namespace Etcd.Archive.Reading;

/// <summary>Reads every object that a recoverable moment needs, and checks its hash and its place in the chain, without a replay.</summary>
public sealed class ArchiveCheck(Timeline timeline, IProgress<ArchiveProgress>? progress)
{
    private const long ReadAheadBytes = 64 << 20;

    private readonly TimelineReader _reader = timeline.Reader;
    private readonly List<ArchiveException> _damage = [.. timeline.Damage];
    private byte[] _buffer = [];

    /// <summary>Without any, encrypted objects are checked only against their hashes.</summary>
    public Keyring Keys { get; init; } = Keyring.None;

    /// <summary>Encrypted objects that were not decrypted, because there are no keys.</summary>
    public long Undecrypted { get; private set; }

    public long Segments { get; private set; }

    /// <summary>Uncompressed, of segments and bases.</summary>
    public long Bytes { get; private set; }

    /// <returns>All damage; empty if there is none.</returns>
    public async Task<IReadOnlyList<ArchiveException>> RunAsync(CancellationToken cancellationToken)
    {
        long total = timeline.Bases.Sum(static each => each.DatabaseBytes + each.V2Bytes);
        foreach (BaseHeader each in timeline.Bases)
            await NoteDamageAsync(() => CheckBaseAsync(each, total, cancellationToken));
        long first = timeline.Bases.Count > 0 ? timeline.Bases[0].Anchor.Sequence : timeline.Head.Sequence;
        // Damage ends one pass, and the next begins behind it.
        for (long next = first; next <= timeline.Head.Sequence; next++)
        {
            await NoteDamageAsync(async () =>
            {
                await foreach (WholeObject<SegmentHeader> segment in _reader.ReadSegmentsAsync(
                    previous: null, next, timeline.Head.Sequence, timeline.Name.Id, ReadAheadBytes, cancellationToken))
                {
                    Check(_reader.Names.Segment(next), segment);
                    (Segments, next) = (Segments + 1, next + 1);
                    progress?.Report(new ArchiveProgress(ArchiveStep.Segments, next - first, timeline.Head.Sequence + 1 - first));
                }
            });
        }
        return [.. _damage.DistinctBy(static each => each.Message)];
    }

    private void Check<T>(string name, WholeObject<T> whole)
    {
        if (whole.Context is not null && Keys.IsEmpty)
            Undecrypted++;
        else
            _reader.Unpack(name, whole, Keys, ref _buffer);
        Bytes += whole.PayloadBytes;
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
            Check(name, part);
            progress?.Report(new ArchiveProgress(ArchiveStep.Base, Bytes, total));
        }
        if ((await _reader.ReadHeaderAsync(header.Anchor.Sequence, timeline.Name.Id, cancellationToken)).Hash != header.AnchorHash)
        {
            string anchor = _reader.Names.Segment(header.Anchor.Sequence);
            throw ArchiveException.Damaged(_reader.Store, anchor, $"is not the segment that base {header.Name} follows");
        }
    }
}

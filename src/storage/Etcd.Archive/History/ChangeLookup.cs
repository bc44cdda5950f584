using Etcd.Archive.Format;
using Etcd.Archive.Reading;
using Etcd.Encryption;
using Etcd.Protocol.History;
using Etcd.Protocol.Raft;
using Etcd.Store.Mvcc.Changes;

namespace Etcd.Archive.History;

/// <summary>Finds the times and authors of revisions, and the revisions of times, from a few segments. One thread.</summary>
/// <param name="timeline">It may be older than <paramref name="head"/>.</param>
public sealed class ChangeLookup(Timeline timeline, SegmentHeader head, CancellationToken cancellationToken)
{
    private readonly TimelineReader _reader = timeline.Reader;

    // Searches run side by side, and share their first steps.
    private readonly Dictionary<long, Task<SegmentHeader>> _headers = [];

    /// <summary>Gives a change the time of the first mark that includes it.</summary>
    internal static void SetTime(RevisionChanges changes, Mark mark) =>
        (changes.UnixMillis, changes.MayBeEarlier) = (mark.Time.ToUnixTimeMilliseconds(), !mark.DatesItsEntries());

    /// <returns>The last mark up to that time, and the first after it; null where there is none.</returns>
    public async Task<(Mark? Before, Mark? After)> FindAsync(DateTimeOffset time)
    {
        (SegmentHeader? before, SegmentHeader? after) = await SearchAsync(mark => mark.Time > time);
        return (before?.Mark, after?.Mark);
    }

    /// <summary>Adds the times and authors that the changes lack, as far as the archive has them.</summary>
    public async Task DescribeAsync(IReadOnlyList<FoundChange> changes, Keyring keys, long bufferBytes)
    {
        (SegmentHeader? Before, SegmentHeader? Reached)[] places =
            await Task.WhenAll(changes.Select(change => SearchAsync(mark => mark.Revision >= change.Revision)));
        foreach (var second in changes.Zip(places).GroupBy(static each => each.Second, static each => each.First))
        {
            // The mark that begins a chain says nothing about the entries before it.
            if (second.Key is not ({ } before, { } reached) || reached.ChainStart == reached.Sequence)
                continue;
            foreach (FoundChange change in second)
                SetTime(change.Changes, reached.Mark);
            if (second.Where(static change => change.Changes.Author is null).ToArray() is { Length: > 0 } unsigned)
                await FindAuthorsAsync(new AuthorSearch(unsigned, before.Mark, reached.Mark), before.Mark, reached, keys, bufferBytes);
        }
    }

    private async Task FindAuthorsAsync(AuthorSearch search, Mark before, SegmentHeader last, Keyring keys, long bufferBytes)
    {
        SegmentHeader first = last;
        while (first.FirstIndex > before.Index + 1 && first.Sequence > first.ChainStart)
            first = await ReadHeaderAsync(first.Sequence - 1);
        var guard = new PlainGuard(timeline, allowsPlain: false);
        byte[] buffer = [];
        await foreach (WholeObject<SegmentHeader> segment in
            _reader.ReadSegmentsAsync(previous: null, first.Sequence, last.Sequence, timeline.Name.Id, bufferBytes, cancellationToken))
        {
            string name = _reader.Names.Segment(segment.Header.Sequence);
            guard.Admit(name, segment);
            foreach (Entry entry in SegmentPayload.Read(segment.Header, _reader.Unpack(name, segment, keys, ref buffer)))
                search.Read(entry);
        }
        search.Finish();
    }

    /// <summary>The anchors of the bases narrow the search to a day, without a request.</summary>
    private async Task<(SegmentHeader? Before, SegmentHeader? Reached)> SearchAsync(Func<Mark, bool> isReached)
    {
        SegmentHeader[] known = [.. timeline.Bases.Select(static each => each.Anchor).Where(each => each.Sequence < head.Sequence), head];
        int next = Array.FindIndex(known, each => isReached(each.Mark));
        return next < 0 ? (head, null)
            : next == 0 ? (null, known[0])
            : await SegmentSearch.RunAsync(ReadHeaderAsync, known[next - 1].Sequence, known[next], header => isReached(header.Mark));
    }

    private Task<SegmentHeader> ReadHeaderAsync(long sequence)
    {
        return _headers.TryGetValue(sequence, out Task<SegmentHeader>? known) ? known : _headers[sequence] = ReadAsync();

        async Task<SegmentHeader> ReadAsync() => (await _reader.ReadHeaderAsync(sequence, timeline.Name.Id, cancellationToken)).Header;
    }
}

using System.Buffers;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Wire;
using Etcd.Store.Backend;
using Etcd.Store.Mvcc.Index;

namespace Etcd.Store.Mvcc;

/// <summary>Finds the revisions that answer a RangeRequest, in the order of the answer, and writes the answer.</summary>
/// <remarks>Two steps, so that a reader can let go of the index before it copies records: <see cref="Find"/> looks at the index only
/// (and at records where a filter or a sort order needs them), <see cref="WriteBody"/> at records only.</remarks>
/// <param name="pastCounts">Of the store, for a request that may be a page of a list.</param>
internal sealed class RangeQuery(PastCounts? pastCounts = null) : IDisposable
{
    /// <summary>Number of field <c>kvs</c> in a RangeResponse.</summary>
    public const int KeyValuesField = 2;

    private const int MoreField = 3;
    private const int CountField = 4;
    private RevisionList _revisions;

    /// <summary>Keys in the range at that revision, ignoring limit and filters.</summary>
    public long Count { get; private set; }

    public bool More { get; private set; }

    /// <summary>A record was missing: a compaction removed it during the read.</summary>
    public bool IsRecordMissing { get; private set; }

    /// <summary>Revisions of the answer, in its order.</summary>
    public ReadOnlySpan<Revision> Found => _revisions.Items;

    /// <summary>The revision that a request's <c>revision</c> field means in a view, or why it cannot be read.</summary>
    public static EtcdError? ResolveRevision(in ReadView view, long requested, out long revision)
    {
        revision = requested <= 0 ? view.CurrentRevision : requested;
        if (revision > view.CurrentRevision)
            return EtcdError.FutureRevision;
        return revision < view.CompactedRevision ? EtcdError.Compacted : null;
    }

    /// <summary>Finds the revisions of the answer.</summary>
    /// <param name="view">What to look at.</param>
    /// <param name="request">Checked by <see cref="RequestValidation"/>.</param>
    /// <param name="counts">False if <see cref="Count"/> is not needed: then the range is not read to its end.</param>
    public EtcdError? Find(in ReadView view, in RangeRequestFields request, bool counts = true)
    {
        EtcdError? refusal = ResolveRevision(view, request.Revision, out long revision);
        if (refusal is not null)
            return refusal;
        var range = new KeyRange(request.Key, request.RangeEnd);
        if (range.IsSingle)
            FindOne(view, range.Key, revision, request.CountOnly);
        else
            FindMany(view, range, revision, request.CountOnly ? 0 : request.StopsAtLimit ? request.Limit + 1 : long.MaxValue, counts);
        if (request.HasFilter)
            Filter(view, request);
        if (request.SortTarget != SortTarget.Key || request.SortOrder == SortOrder.Descend)
            Sort(view, request);
        More = request.Limit > 0 && _revisions.Count > request.Limit;
        if (More)
            _revisions.Truncate((int)request.Limit);
        return null;
    }

    /// <summary>Writes the RangeResponse fields that follow the header.</summary>
    public void WriteBody(BackendView records, bool keysOnly, ResponseBuffer output)
    {
        WriteOrRefer(records, keysOnly, KeyValuesField, output);
        WriteTotals(More, Count, output);
    }

    /// <summary>Writes one message field per revision found or, if they are large, refers to them where they are.</summary>
    /// <param name="records">Pinned by the caller.</param>
    public void WriteOrRefer(BackendView records, bool keysOnly, int field, ResponseBuffer output)
    {
        // One small pair is what most transactions read.
        if (_revisions.Items is [var only] && !keysOnly && records.TryGetRecord(only, out ReadOnlySpan<byte> record) && output.HasRoomFor(record.Length))
            output.WriteMessage(field, record);
        else if (_revisions.Count > 0)
            IsRecordMissing |= !output.TryWriteRecords(records, _revisions.Items, keysOnly, field);
    }

    /// <summary>Bytes that <see cref="WriteTotals"/> writes.</summary>
    public static int TotalsSize(bool more, long count) =>
        WireWriter.OptionalSize(MoreField, more ? 1 : 0) + WireWriter.OptionalSize(CountField, count);

    /// <summary>Writes fields <c>more</c> and <c>count</c>.</summary>
    public static void WriteTotals(bool more, long count, IBufferWriter<byte> output)
    {
        var writer = new WireWriter(output.GetSpan(TotalsSize(more, count)));
        writer.WriteOptional(MoreField, more ? 1 : 0);
        writer.WriteOptional(CountField, count);
        output.Advance(writer.BytesWritten);
    }

    public void Dispose() => _revisions.Dispose();

    internal static void WriteRecordHead(int recordBytes, int field, ref BlockWriter writer) =>
        new WireWriter(writer.Take(WireWriter.BytesFieldSize(field, recordBytes) - recordBytes)).WriteLength(field, recordBytes);

    internal static void WriteWithoutValue(ReadOnlySpan<byte> record, int field, ref BlockWriter writer)
    {
        KeyValueFields fields = WithoutValue(record);
        int size = fields.EncodedSize;
        var pair = new WireWriter(writer.Take(WireWriter.BytesFieldSize(field, size)));
        pair.WriteLength(field, size);
        fields.WriteTo(ref pair);
    }

    internal static KeyValueFields WithoutValue(ReadOnlySpan<byte> record)
    {
        KeyValueFields full = KeyValueFields.Parse(record);
        return new KeyValueFields
        {
            Key = full.Key,
            CreateRevision = full.CreateRevision,
            ModRevision = full.ModRevision,
            Version = full.Version,
            Lease = full.Lease,
        };
    }

    private void FindOne(in ReadView view, ReadOnlySpan<byte> key, long revision, bool countOnly)
    {
        if (!view.Index.TryFind(key, out KeyEntry entry) || !view.Index.TryResolve(entry, revision, out Revision found))
            return;
        Count = 1;
        if (!countOnly)
            _revisions.Add(found);
    }

    private void FindMany(in ReadView view, in KeyRange range, long revision, long wanted, bool counts)
    {
        bool isPast = revision != view.CurrentRevision;
        if (counts && !isPast)
        {
            Count = view.Index.CountLive(range.Key, range.End, range.HasEnd);
            if (Count == 0)
                return;
            _revisions.Reserve((int)Math.Min(Count, wanted));
        }
        IndexCursor cursor = view.Index.Scan(range.Key, range.End, range.HasEnd);
        while (_revisions.Count < wanted && cursor.MoveNext())
        {
            if (view.Index.TryResolve(cursor.Entry, revision, out Revision found))
                _revisions.Add(found);
        }
        if (counts && isPast)
            Count = _revisions.Count < wanted ? _revisions.Count : (pastCounts ?? new()).Count(view.Index, range, revision);
    }

    private void Filter(in ReadView view, in RangeRequestFields request)
    {
        bool byCreate = (request.MinCreateRevision | request.MaxCreateRevision) != 0;
        Span<Revision> items = _revisions.Items;
        int kept = 0;
        foreach (Revision revision in items)
        {
            bool keep = IsInside(revision.Main, request.MinModRevision, request.MaxModRevision);
            if (keep && byCreate)
            {
                if (!view.Records.TryGetRecord(revision, out ReadOnlySpan<byte> record))
                {
                    IsRecordMissing = true;
                    break;
                }
                keep = IsInside(KeyValueFields.Parse(record).CreateRevision, request.MinCreateRevision, request.MaxCreateRevision);
            }
            if (keep)
                items[kept++] = revision;
        }
        _revisions.Truncate(kept);
    }

    private static bool IsInside(long revision, long minimum, long maximum) =>
        (maximum == 0 || revision <= maximum) && (minimum == 0 || revision >= minimum);

    private void Sort(in ReadView view, in RangeRequestFields request)
    {
        Span<Revision> items = _revisions.Items;
        switch (request.SortTarget)
        {
            case SortTarget.Key:
                items.Reverse();
                break;
            case SortTarget.Mod:
                SortByRevision(items, request.SortOrder);
                break;
            default:
                SortByRecord(view, items, request.SortTarget, request.SortOrder);
                break;
        }
    }

    private static void SortByRevision(Span<Revision> items, SortOrder order)
    {
        var keys = new (long Number, int Position)[items.Length];
        for (int i = 0; i < items.Length; i++)
            keys[i] = (order == SortOrder.Descend ? -items[i].Main : items[i].Main, i);
        keys.AsSpan().Sort(items);
    }

    private void SortByRecord(in ReadView view, Span<Revision> items, SortTarget target, SortOrder order)
    {
        // Values are compared where they lie: copies of them could be larger than the memory.
        BackendView records = view.Records;
        var finder = new RecordFinder(records);
        byte[]? left = null, right = null;
        var keyed = new (Revision Revision, long Number, RecordPlace Place, int Position)[items.Length];
        for (int i = 0; i < items.Length; i++)
        {
            if (!finder.TryFind(items[i], out RecordPlace place))
            {
                IsRecordMissing = true;
                return;
            }
            KeyValueFields fields = KeyValueFields.Parse(records.RecordAt(place, ref left));
            long number = target == SortTarget.Version ? fields.Version : fields.CreateRevision;
            keyed[i] = (items[i], number, place, i);
        }
        Order(
            keyed,
            target == SortTarget.Value
                ? (x, y) => KeyValueFields.Parse(records.RecordAt(x.Place, ref left)).Value
                    .SequenceCompareTo(KeyValueFields.Parse(records.RecordAt(y.Place, ref right)).Value)
                : static (x, y) => x.Number.CompareTo(y.Number),
            order,
            static (x, y) => x.Position.CompareTo(y.Position));
        for (int i = 0; i < items.Length; i++)
            items[i] = keyed[i].Revision;
    }

    // Ties stay in key order (etcd promises nothing); the tie breaker makes an unstable sort a stable one.
    private static void Order<T>(Span<T> items, Comparison<T> compare, SortOrder order, Comparison<T> breakTie)
    {
        Comparison<T> directed = order == SortOrder.Descend ? (x, y) => compare(y, x) : compare;
        items.Sort((x, y) => directed(x, y) is var result && result != 0 ? result : breakTie(x, y));
    }
}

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

    /// <summary>The revisions whose records the response needs, in its order.</summary>
    public ReadOnlySpan<Revision> Found => _revisions.Items[Keys.Count..];

    /// <summary>The pairs that come before <see cref="Found"/>.</summary>
    public KeyList Keys { get; private set; }

    /// <summary>The memory that <see cref="Keys"/> may take.</summary>
    public long MaxKeyListBytes { get; init; }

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
            Filter(view, request, revision);
        More = request.Limit > 0 && _revisions.Count > request.Limit;
        int shown = More ? (int)request.Limit : _revisions.Count;
        if (request.SortTarget != SortTarget.Key || request.SortOrder == SortOrder.Descend)
        {
            Sort(view, request, revision, shown);
        }
        else if (request.KeysOnly && shown > 0)
        {
            var pairs = new PairsWithoutValues(view, request.Key, revision, _revisions.Items);
            Keys = KeyList.Copy(ref pairs, shown, MaxKeyListBytes);
        }
        _revisions.Truncate(shown);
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
            IsRecordMissing |= !output.TryWriteRecords(records, Found, keysOnly ? Keys : null, field);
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

    private void Filter(in ReadView view, in RangeRequestFields request, long revision)
    {
        bool byCreate = (request.MinCreateRevision | request.MaxCreateRevision) != 0;
        Span<Revision> items = _revisions.Items;
        int kept = 0;
        foreach (Revision item in items)
        {
            if (IsInside(item.Main, request.MinModRevision, request.MaxModRevision))
                items[kept++] = item;
        }
        if (byCreate)
        {
            items = items[..kept];
            var pairs = new PairsWithoutValues(view, request.Key, revision, items);
            kept = 0;
            foreach (Revision item in items)
            {
                IsRecordMissing |= !pairs.TryReadNext(needsLease: false, out KeyValueFields pair);
                if (IsInside(pair.CreateRevision, request.MinCreateRevision, request.MaxCreateRevision))
                    items[kept++] = item;
            }
        }
        _revisions.Truncate(kept);
    }

    private static bool IsInside(long revision, long minimum, long maximum) =>
        (maximum == 0 || revision <= maximum) && (minimum == 0 || revision >= minimum);

    /// <summary>Moves the first revisions of the requested order to the front. The others need not be sorted.</summary>
    private void Sort(in ReadView view, in RangeRequestFields request, long revision, int shown)
    {
        if (request.SortTarget == SortTarget.Key)
        {
            _revisions.Items.Reverse();
        }
        else if (request.SortTarget == SortTarget.Value)
        {
            BackendView records = view.Records;
            RecordPlace[] places = Locate(records);
            if (!IsRecordMissing)
                Order(static position => position, new ValueOrder(places.Length, ValueAt), request.SortOrder, shown);

            ReadOnlySpan<byte> ValueAt(int position, ref byte[]? buffer) =>
                KeyValueFields.Parse(records.RecordAt(places[position], ref buffer)).Value;
        }
        else
        {
            long[] numbers = ReadNumbers(view, request, revision);
            Order(position => numbers[position], Comparer<long>.Default, request.SortOrder, shown);
        }
    }

    private long[] ReadNumbers(in ReadView view, in RangeRequestFields request, long revision)
    {
        ReadOnlySpan<Revision> items = _revisions.Items;
        var pairs = new PairsWithoutValues(view, request.Key, revision, items);
        long[] numbers = new long[items.Length];
        for (int i = 0; i < items.Length; i++)
        {
            scoped KeyValueFields pair = default;
            IsRecordMissing |= request.SortTarget != SortTarget.Mod && !pairs.TryReadNext(needsLease: false, out pair);
            numbers[i] = request.SortTarget == SortTarget.Mod ? items[i].Main
                : request.SortTarget == SortTarget.Version ? pair.Version
                : pair.CreateRevision;
        }
        return numbers;
    }

    private RecordPlace[] Locate(BackendView records)
    {
        var finder = new RecordFinder(records);
        var places = new RecordPlace[_revisions.Count];
        for (int i = 0; i < places.Length && !IsRecordMissing; i++)
            IsRecordMissing = !finder.TryFind(_revisions.Items[i], out places[i]);
        return places;
    }

    // LINQ's sort is stable, so ties stay in key order, and it sorts only as much as is taken.
    private void Order<T>(Func<int, T> keyAt, IComparer<T> comparer, SortOrder order, int shown)
    {
        IEnumerable<int> positions = Enumerable.Range(0, _revisions.Count);
        positions = order == SortOrder.Descend ? positions.OrderByDescending(keyAt, comparer) : positions.OrderBy(keyAt, comparer);
        Revision[] first = [.. positions.Take(shown).Select(position => _revisions.Items[position])];
        first.CopyTo(_revisions.Items);
    }
}

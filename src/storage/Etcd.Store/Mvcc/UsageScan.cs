using Etcd.Protocol;
using Etcd.Protocol.Rpc;
using Etcd.Protocol.Space;
using Etcd.Store.Mvcc.Index;
using Google.Protobuf;

namespace Etcd.Store.Mvcc;

/// <summary>Finds what fills the database in one pass over the key index (docs/operate/du.md). It reads no record.</summary>
/// <remarks>The keys of a sub-prefix follow each other in the index, so its sizes are final when the pass leaves it. Only the sub-prefixes
/// of the current key and the largest rows so far are in memory, and all figures are exact.</remarks>
public sealed class UsageScan
{
    /// <summary>A row keeps this many bytes of what follows the request's prefix. A later slash ends no sub-prefix.</summary>
    private const int LongestName = 256;
    private const int DefaultRows = 20, MostRows = 1000, BytesPerRow = (2 * LongestName) + 256;

    private readonly int _prefixLength, _depth;
    private readonly Ranking _prefixes, _keys;

    // The sub-prefixes of the previous key, the shortest first, each with the total before its first key. Their names begin _openName.
    private readonly List<(int Length, KeySizes Before)> _open = [];
    private readonly byte[] _openName = new byte[LongestName];
    private byte[] _key = [];
    private KeySizes _total;

    private UsageScan(UsageRequest request)
    {
        _prefixLength = request.Prefix.Length;
        _depth = request.Depth == 0 ? KeyPrefix.DefaultDepth : (int)Math.Min(request.Depth, LongestName);
        (_prefixes, _keys) = (new Ranking(RowsOf(request)), new Ranking(RowsOf(request)));
    }

    /// <summary>The most memory that the rows for a request take, as objects and encoded.</summary>
    public static long BytesFor(UsageRequest request) => 2L * RowsOf(request) * BytesPerRow;

    /// <param name="ranges">The parts of the prefix that count, sorted and disjoint, as in a range request. Null for all of it.</param>
    /// <returns>A response whose header has only the revision.</returns>
    internal static UsageResponse Run(
        in IndexView index, long revision, UsageRequest request, IReadOnlyList<(byte[] Key, byte[] RangeEnd)>? ranges,
        CancellationToken cancellationToken)
    {
        var scan = new UsageScan(request);
        foreach ((byte[] key, byte[] rangeEnd) in ranges ?? [(request.Prefix.ToByteArray(), KeyPrefix.EndOf(request.Prefix.Span))])
            scan.Add(index, new KeyRange(key, rangeEnd), cancellationToken);
        scan.CloseAllBut(name: []);
        UsageRow[] prefixes = scan._prefixes.ToRows();
        return new UsageResponse
        {
            Header = new ResponseHeader { Revision = revision },
            Total = ToMessage(scan._total),
            Prefixes = { prefixes },
            Rest = prefixes.Where(static row => row.Depth == 1).Aggregate(ToMessage(scan._total), static (rest, row) => rest - row.Sizes),
            Keys = { scan._keys.ToRows() },
            Partial = ranges is not null,
        };
    }

    private static int RowsOf(UsageRequest request) => request.Limit == 0 ? DefaultRows : (int)Math.Min(request.Limit, MostRows);

    private static Sizes ToMessage(in KeySizes sizes) =>
        new() { Keys = sizes.Keys, LiveBytes = sizes.LiveBytes, HistoryBytes = sizes.HistoryBytes };

    private void Add(in IndexView index, KeyRange range, CancellationToken cancellationToken)
    {
        IndexCursor cursor = index.Scan(range.Key, range.End, range.HasEnd);
        while (cursor.MoveNext())
        {
            cancellationToken.ThrowIfCancellationRequested();
            int length = cursor.KeyLength;
            if (length > _key.Length)
                _key = new byte[Math.Max(length, 2 * _key.Length)];
            cursor.CopyKey(_key);
            ReadOnlySpan<byte> name = _key.AsSpan(_prefixLength, Math.Min(length - _prefixLength, LongestName));
            CloseAllBut(name);
            Open(name);
            KeySizes sizes = cursor.Sizes;
            _total += sizes;
            _keys.Offer(name, sizes, depth: 0, isCut: length - _prefixLength > LongestName);
        }
    }

    /// <summary>Ranks the open sub-prefixes that a name does not begin with.</summary>
    private void CloseAllBut(ReadOnlySpan<byte> name)
    {
        while (_open.Count > 0 && !name.StartsWith(_openName.AsSpan(0, _open[^1].Length)))
        {
            _prefixes.Offer(_openName.AsSpan(0, _open[^1].Length), _total - _open[^1].Before, _open.Count, isCut: false);
            _open.RemoveAt(_open.Count - 1);
        }
    }

    private void Open(ReadOnlySpan<byte> name)
    {
        while (_open.Count < _depth)
        {
            // The search begins at the slash that ends the open sub-prefix, which does not count there.
            int from = _open.Count == 0 ? 0 : _open[^1].Length - 1, more = KeyPrefix.LengthOf(name[from..], depth: 1);
            if (more == 0)
                return;
            name.Slice(from, more).CopyTo(_openName.AsSpan(from));
            _open.Add((from + more, _total));
        }
    }

    /// <summary>Keeps the largest rows. Among equals it prefers the shallower and then the earlier row, so a sub-prefix is never kept
    /// without those that contain it.</summary>
    private sealed class Ranking(int mostRows)
    {
        // The row with the lowest rank leaves first.
        private readonly PriorityQueue<UsageRow, (long Bytes, int MinusDepth, long MinusOrder)> _rows = new();
        private long _offers;

        public void Offer(ReadOnlySpan<byte> name, in KeySizes sizes, int depth, bool isCut)
        {
            (long Bytes, int, long) rank = (sizes.Bytes, -depth, -_offers++);
            if (_rows.Count == mostRows && _rows.TryPeek(out _, out (long Bytes, int, long) lowest))
            {
                if (rank.Bytes < lowest.Bytes || rank.CompareTo(lowest) < 0)
                    return;
                _rows.Dequeue();
            }
            var row = new UsageRow { Name = ByteString.CopyFrom(name), Sizes = ToMessage(sizes), Depth = (uint)depth, Cut = isCut };
            _rows.Enqueue(row, rank);
        }

        public UsageRow[] ToRows() =>
            [.. _rows.UnorderedItems.OrderByDescending(static item => item.Priority).Select(static item => item.Element)];
    }
}

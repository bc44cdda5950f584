using System.Runtime.CompilerServices;
using Etcd.Client;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Kv;
using Etcd.Protocol.Rpc;
using Google.Protobuf;

namespace Etcdctl.Commands.Archive;

/// <summary>A key that is not as it was.</summary>
/// <param name="Past">Null if it did not exist.</param>
/// <param name="SeenRevision">Of its last change in the cluster; 0 if it does not exist there.</param>
internal sealed record KeyDifference(ByteString Key, KeyValue? Past, long SeenRevision)
{
    public static bool AreEqual(KeyValue? past, KeyValue? present) => past?.Value == present?.Value && past?.Lease == present?.Lease;
}

/// <summary>Compares a range of the past with the cluster, holding one chunk of each at a time.</summary>
/// <param name="revision">The cluster is read at this revision.</param>
/// <param name="followsCompaction">If a compaction overtakes that revision, the rest is read at the newest. Otherwise that fails.</param>
internal sealed class Difference(KvClient kv, KeyRange range, long revision, bool followsCompaction)
{
    private const int MostKeysPerPage = 2048, PageBytes = 2 << 20;

    private long _revision = revision;
    private int _keysPerPage = 16;

    /// <summary>Keys of both sides so far. Any thread.</summary>
    public long Compared { get; private set; }

    public async IAsyncEnumerable<KeyDifference> FindAsync(
        IEnumerable<IReadOnlyList<KeyValue>> past, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        ByteString from = range.Key;
        // Each chunk bounds the reads that go with it: Go's etcd counts all keys of a range for every page.
        foreach (IReadOnlyList<KeyValue> chunk in past.Append([]))
        {
            ByteString end = chunk.Count > 0 ? After(chunk[^1].Key) : range.End;
            int next = 0;
            await foreach (KeyValue present in ReadAsync(from, end, cancellationToken))
            {
                for (; next < chunk.Count && chunk[next].Key.Span.SequenceCompareTo(present.Key.Span) < 0; Compared++)
                    yield return Missing(chunk[next++]);
                KeyValue? before = next < chunk.Count && chunk[next].Key == present.Key ? chunk[next++] : null;
                Compared++;
                if (!KeyDifference.AreEqual(before, present))
                    yield return new KeyDifference(present.Key, before, present.ModRevision);
            }
            for (; next < chunk.Count; Compared++)
                yield return Missing(chunk[next++]);
            from = end;
        }
    }

    private static KeyDifference Missing(KeyValue past) => new(past.Key, past, SeenRevision: 0);

    private static ByteString After(ByteString key) => UnsafeByteOperations.UnsafeWrap((byte[])[.. key.Span, 0]);

    private async IAsyncEnumerable<KeyValue> ReadAsync(
        ByteString from, ByteString end, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        while (from != end || end.Span is [0])
        {
            var request = new RangeRequest { Key = from, RangeEnd = end, Limit = _keysPerPage };
            RangeResponse page = await RateLimits.WaitOutAsync(() => ReadPageAsync(request, cancellationToken), cancellationToken);
            foreach (KeyValue pair in page.Kvs)
                yield return pair;
            if (!page.More)
                break;
            from = After(page.Kvs[^1].Key);
            _keysPerPage = Math.Clamp(page.CalculateSize() > PageBytes ? _keysPerPage / 2 : _keysPerPage * 2, 1, MostKeysPerPage);
        }
    }

    private async Task<RangeResponse> ReadPageAsync(RangeRequest request, CancellationToken cancellationToken)
    {
        try
        {
            return await kv.RangeAsync(new RangeRequest(request) { Revision = _revision }, cancellationToken);
        }
        catch (EtcdClientException problem) when (followsCompaction && problem.Is(EtcdError.Compacted))
        {
            _revision = 0;
            return await kv.RangeAsync(request, cancellationToken);
        }
    }
}

using System.Runtime.CompilerServices;
using Etcd.Client;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Kv;
using Etcd.Protocol.Rpc;
using Google.Protobuf;

namespace Etcdctl.Commands.Archive;

/// <summary>Reads the cluster's keys at one revision, in pages of about two megabytes.</summary>
/// <param name="followsCompaction">If a compaction overtakes that revision, the rest is read at the newest. Otherwise that fails.</param>
internal sealed class RangePages(KvClient kv, long revision, bool followsCompaction)
{
    private const int MostKeysPerPage = 2048, PageBytes = 2 << 20;

    private long _revision = revision;
    private int _keysPerPage = 16;

    /// <summary>The first key that follows this one.</summary>
    public static ByteString After(ByteString key) => UnsafeByteOperations.UnsafeWrap((byte[])[.. key.Span, 0]);

    /// <returns>In order; no page is empty.</returns>
    public async IAsyncEnumerable<IReadOnlyList<KeyValue>> ReadAsync(
        ByteString from, ByteString end, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        while (from != end || end.Span is [0])
        {
            var request = new RangeRequest { Key = from, RangeEnd = end, Limit = _keysPerPage };
            RangeResponse page = await RateLimits.WaitOutAsync(() => ReadPageAsync(request, cancellationToken), cancellationToken);
            if (page.Kvs.Count > 0)
                yield return page.Kvs;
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

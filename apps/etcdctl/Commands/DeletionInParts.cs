using Etcd.Client;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Google.Protobuf;

namespace Etcdctl.Commands;

/// <summary><c>del --in-parts</c>: deletes a range that is too large for a member's memory, from its first key to its last.</summary>
internal static class DeletionInParts
{
    public const string Flag = "in-parts";

    private const int MostKeys = 2000;

    /// <returns>The response of the last part, with the count of all.</returns>
    public static async Task<DeleteRangeResponse> RunAsync(EtcdClient client, DeleteRangeRequest whole, CancellationToken cancellationToken)
    {
        var rest = new RangeRequest { Key = whole.Key, RangeEnd = whole.RangeEnd, Limit = MostKeys, KeysOnly = true };
        for (long deleted = 0; ;)
        {
            RangeResponse page = await client.Kv.RangeAsync(rest, cancellationToken);
            ByteString end = page.More ? ByteString.CopyFrom([.. page.Kvs[^1].Key.Span, 0]) : whole.RangeEnd;
            try
            {
                var part = new DeleteRangeRequest { Key = rest.Key, RangeEnd = end };
                DeleteRangeResponse response = await client.Kv.DeleteAsync(part, cancellationToken);
                (deleted, rest.Key) = (deleted + response.Deleted, end);
                response.Deleted = deleted;
                if (!page.More)
                    return response;
            }
            catch (EtcdClientException failure) when (failure.Is(EtcdError.DeletionTooLarge) && rest.Limit > 1)
            {
                rest.Limit /= 2;
            }
        }
    }
}

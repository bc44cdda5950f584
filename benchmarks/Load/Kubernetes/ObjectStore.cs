using System.Runtime.InteropServices;
using Etcd.Client;
using Etcd.Protocol.Rpc;
using Google.Protobuf;
using static Etcd.Benchmarks.Load.Shorthand;
using static Etcd.Protocol.Rpc.Compare.Types;

namespace Etcd.Benchmarks.Load.Kubernetes;

/// <summary>The requests that kube-apiserver makes for the objects of one resource.</summary>
internal sealed class ObjectStore(EtcdClient client, string resource, int count)
{
    public const int NamespaceSize = 500;

    private readonly long[] _revisions = new long[count];

    public int Count => count;

    public KeyRange All => KeyRange.Prefix($"/registry/{resource}/");

    public KeyRange Namespace(int number) => KeyRange.Prefix($"/registry/{resource}/team-{number:D5}/");

    /// <summary>The revisions, which an API server has in its cache. A wrong one costs a second attempt.</summary>
    public Span<byte> Cache => MemoryMarshal.AsBytes(_revisions.AsSpan());

    /// <summary>Creates the object, or replaces the revision that is known. One caller at a time for each.</summary>
    public async Task WriteAsync(int number, ByteString value)
    {
        ByteString key = Text($"/registry/{resource}/team-{number / NamespaceSize:D5}/web-7c5ddbdf54-{number:D8}");
        while (true)
        {
            var request = new TxnRequest
            {
                Compare = { Condition.ModRevision(key, CompareResult.Equal, _revisions[number]) },
                Success = { Operation.Put(key, value) },
                Failure = { Operation.Range(key) },
            };
            TxnResponse response = await client.Kv.TxnAsync(request, CancellationToken.None);
            _revisions[number] = response.Succeeded ? response.Header.Revision : response.Responses[0].ResponseRange.Kvs[0].ModRevision;
            if (response.Succeeded)
                return;
        }
    }

    /// <summary>Page after page, at the revision of the first.</summary>
    public async Task ListAsync(KeyRange range, int pageSize)
    {
        var request = new RangeRequest { Key = range.Key, RangeEnd = range.End, Limit = pageSize };
        while (true)
        {
            RangeResponse page = await client.Kv.RangeAsync(request, CancellationToken.None);
            if (!page.More)
                return;
            request.Key = ByteString.CopyFrom([.. page.Kvs[^1].Key, 0]);
            request.Revision = request.Revision == 0 ? page.Header.Revision : request.Revision;
        }
    }
}

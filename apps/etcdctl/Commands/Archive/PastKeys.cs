using System.Buffers;
using Etcd.Client;
using Etcd.Foundation;
using Etcd.Protocol.Kv;
using Etcd.Protocol.Rpc;
using Etcd.Store.Mvcc;
using Google.Protobuf;

namespace Etcdctl.Commands.Archive;

/// <summary>Reads a range of a replayed moment.</summary>
internal static class PastKeys
{
    private const int ChunkBytes = 1 << 20;

    /// <returns>In order, in chunks of about a megabyte; none is empty.</returns>
    public static IEnumerable<IReadOnlyList<KeyValue>> Read(MvccStore store, KeyRange range)
    {
        RangeStream stream = store.OpenRangeStream(new RangeRequest { Key = range.Key, RangeEnd = range.End }.ToByteArray(), ChunkBytes);
        var buffer = new ArrayBufferWriter<byte>();
        while (!stream.IsFinished)
        {
            Invariant.Holds(stream.Next(out RangeReply? reply) is null, $"a store that nobody writes to rejected a range");
            using (reply)
            {
                buffer.ResetWrittenCount();
                for (bool more = true; more;)
                    more = reply!.WriteNext(buffer, ChunkBytes);
            }
            if (RangeResponse.Parser.ParseFrom(buffer.WrittenSpan).Kvs is { Count: > 0 } chunk)
                yield return chunk;
        }
    }
}

using Etcd.Protocol.Kv;
using Etcd.Protocol.Rpc;
using Google.Protobuf;

namespace Etcd.Client;

/// <summary>Builds the results that a fake of <see cref="IEtcdClient"/> returns.</summary>
/// <remarks>Responses without keys or values need no help: <c>new PutResponse()</c>, <c>new LeaseGrantResponse { ID = 1 }</c>.</remarks>
public static class EtcdModelFactory
{
    /// <summary>A key that was created at a revision and has not changed since.</summary>
    public static KeyValue KeyValue(string key, string value, long revision = 1) => new()
    {
        Key = ByteString.CopyFromUtf8(key),
        Value = ByteString.CopyFromUtf8(value),
        CreateRevision = revision,
        ModRevision = revision,
        Version = 1,
    };

    /// <param name="value">Null: the key was deleted.</param>
    public static KeyChange KeyChange(string key, string? value, long revision = 1) => new(value is null
        ? new Event { Type = Event.Types.EventType.Delete, Kv = new() { Key = ByteString.CopyFromUtf8(key), ModRevision = revision } }
        : new Event { Kv = KeyValue(key, value, revision) });

    /// <summary>A read that has found these keys, at the revision of the newest one.</summary>
    public static RangeResponse RangeResponse(params KeyValue[] found) =>
        new() { Header = HeaderOf(found), Kvs = { found }, Count = found.Length };

    /// <summary>A transaction with one range operation for each of these keys.</summary>
    public static TxnResponse TxnResponse(bool succeeded, params KeyValue[] found) => new()
    {
        Header = HeaderOf(found),
        Succeeded = succeeded,
        Responses = { found.Select(static pair => new ResponseOp { ResponseRange = RangeResponse(pair) }) },
    };

    /// <summary>The error of a watch whose history has been compacted.</summary>
    public static WatchCanceledException WatchCompacted(long compactRevision) =>
        new(new WatchResponse { Canceled = true, CompactRevision = compactRevision });

    private static ResponseHeader HeaderOf(KeyValue[] found) =>
        new() { Revision = found.Select(static pair => pair.ModRevision).DefaultIfEmpty(1).Max() };
}

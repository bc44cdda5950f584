using Etcd.Protocol.Kv;
using Etcd.Protocol.Rpc;
using Google.Protobuf;
using static Etcd.Protocol.Rpc.Compare.Types;

namespace Etcd.Client;

/// <summary>Conditions of a transaction. For a missing key, version, revisions and lease are 0, and every comparison of its value is false.</summary>
public static class Condition
{
    /// <summary>Number of changes since the key was created.</summary>
    public static Compare Version(ByteString key, CompareResult result, long version) =>
        new() { Key = key, Result = result, Target = CompareTarget.Version, Version = version };

    public static Compare CreateRevision(ByteString key, CompareResult result, long revision) =>
        new() { Key = key, Result = result, Target = CompareTarget.Create, CreateRevision = revision };

    public static Compare ModRevision(ByteString key, CompareResult result, long revision) =>
        new() { Key = key, Result = result, Target = CompareTarget.Mod, ModRevision = revision };

    public static Compare Value(ByteString key, CompareResult result, ByteString value) =>
        new() { Key = key, Result = result, Target = CompareTarget.Value, Value = value };

    public static Compare Lease(ByteString key, CompareResult result, long leaseId) =>
        new() { Key = key, Result = result, Target = CompareTarget.Lease, Lease = leaseId };

    public static Compare Version(string key, CompareResult result, long version) =>
        Version(ByteString.CopyFromUtf8(key), result, version);

    public static Compare CreateRevision(string key, CompareResult result, long revision) =>
        CreateRevision(ByteString.CopyFromUtf8(key), result, revision);

    public static Compare ModRevision(string key, CompareResult result, long revision) =>
        ModRevision(ByteString.CopyFromUtf8(key), result, revision);

    public static Compare Value(string key, CompareResult result, string value) =>
        Value(ByteString.CopyFromUtf8(key), result, ByteString.CopyFromUtf8(value));

    public static Compare Lease(string key, CompareResult result, long leaseId) =>
        Lease(ByteString.CopyFromUtf8(key), result, leaseId);

    /// <summary>The key exists.</summary>
    public static Compare Exists(string key) => CreateRevision(key, CompareResult.Greater, 0);

    /// <summary>The key has this value.</summary>
    public static Compare ValueIs(string key, string value) => Value(ByteString.CopyFromUtf8(key), CompareResult.Equal, ByteString.CopyFromUtf8(value));

    /// <summary>The key has not changed since it was read.</summary>
    public static Compare Unchanged(KeyValue read) => ModRevision(read.Key, CompareResult.Equal, read.ModRevision);

    /// <inheritdoc cref="Missing(ByteString)"/>
    public static Compare Missing(string key) => Missing(ByteString.CopyFromUtf8(key));

    /// <summary>The key does not exist.</summary>
    public static Compare Missing(ByteString key) => CreateRevision(key, CompareResult.Equal, 0);
}

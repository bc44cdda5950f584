using System.Text;
using Etcd.Store.Backend;

namespace Etcd.Store.Membership;

/// <summary>The record that says which version's layout a database has (docs/formats/disk.md#bucket-meta). Etcd writes it from 3.6 on.</summary>
public static class StorageVersion
{
    private static readonly byte[] s_key = BucketNames.StorageVersion.ToArray();

    /// <returns>As written: X.Y.0; empty if there is no such record.</returns>
    public static string Read(IBackend backend) => Decode(backend.Get(Bucket.Meta, s_key));

    /// <inheritdoc cref="Read(IBackend)"/>
    public static string Read(ReadOnlyBackend backend) => Decode(backend.Get(Bucket.Meta, s_key));

    /// <summary>What a member reports. Up to 3.5 it is empty, except in a downgrade, where operators wait for it.</summary>
    public static string Reported(ReadOnlyBackend backend, ClusterView cluster) => Read(backend) switch
    {
        "" when cluster is { Downgrade.Enabled: true, Version: { } version } => version.ToString(),
        var stored => stored,
    };

    public static void Write(IBackend backend, ClusterVersion version) =>
        backend.Put(Bucket.Meta, s_key, Encoding.ASCII.GetBytes((version with { Patch = 0 }).ToString()));

    /// <summary>Inside the entry that decided on a cluster version.</summary>
    public static void Follow(IBackend backend, ClusterVersion decided, DowngradeInfo downgrade)
    {
        if (decided >= ClusterVersion.V36)
            Write(backend, decided);
        else if (downgrade.Enabled)
            backend.Delete(Bucket.Meta, s_key);
    }

    private static string Decode(ReadOnlyMemory<byte>? record) => record is { } text ? Encoding.UTF8.GetString(text.Span) : "";
}

using Etcd.Protocol.Raft;
using Etcd.Wal.Snapshots;

namespace Etcd.Wal.Tests;

internal static class SnapshotBytes
{
    /// <summary>The whole .snap file.</summary>
    public static byte[] Of(Snapshot snapshot) =>
        [.. SnapshotFileCodec.Encode(snapshot.Metadata, snapshot.Data.Length, [snapshot.Data]).SelectMany(static piece => piece.ToArray())];
}

using Etcd.Archive;
using Etcd.Archive.Reading;
using Etcd.Archive.Recovery;
using Etcd.Encryption;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Kv;
using Etcd.Protocol.Rpc;
using Etcd.Simulation.Clients;
using Etcd.Store.Mvcc;
using Etcd.TestKit.Disks;
using Google.Protobuf;

namespace Etcd.Simulation.Archiving;

/// <summary>The keys that an archive gives for one moment.</summary>
internal sealed record Restored(long Revision, IReadOnlyList<KeyValue> Keys)
{
    /// <param name="store">Responds at once.</param>
    public static IReadOnlyList<Timeline> Timelines(IObjectStore store) => Timeline.ReadAllAsync(store, default).GetAwaiter().GetResult();

    /// <inheritdoc cref="Timelines"/>
    public static RecoveryPlan Plan(IObjectStore store, RecoveryTarget target) =>
        new RecoveryPlanner(store, Timelines(store)).PlanAsync(target, default).GetAwaiter().GetResult();

    public static ReplayedState Replay(RecoveryPlan plan, Keyring keys) =>
        new Replay(plan, new CrashDisk(0), "/db", TimeProvider.System) { Keys = keys }.RunAsync(default).GetAwaiter().GetResult();

    /// <inheritdoc cref="Timelines"/>
    /// <exception cref="ArchiveException">The archive does not give it.</exception>
    public static Restored From(IObjectStore store, RecoveryTarget target, Keyring? keys = null)
    {
        using ReplayedState state = Replay(Plan(store, target), keys ?? Keyring.None);
        var all = new RangeRequest { Key = ByteString.CopyFrom(0), RangeEnd = ByteString.CopyFrom(0) };
        if (state.Kv.Range(all.ToByteArray(), out RangeReply? reply) is { } refusal)
            throw new EtcdException(refusal);
        using (reply)
            return new Restored(reply!.Revision, KvCodec.ReadRange(reply));
    }
}

using Etcd.Protocol.Kv;

namespace Etcd.Simulation.Requests;

/// <summary>What a generator knows of the store, so that its revisions and comparisons are near the true values.</summary>
/// <param name="Keys">In their order.</param>
internal readonly record struct KnownState(long Revision, long Compacted, KeyValue[] Keys);

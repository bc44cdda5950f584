namespace Etcd.Server.Proposals;

/// <summary>A request on its way to raft.</summary>
/// <param name="RequestId">Under which its client waits in the <see cref="ProposalTable"/>.</param>
/// <param name="Data">The entry.</param>
internal readonly record struct Proposal(ulong RequestId, ReadOnlyMemory<byte> Data);

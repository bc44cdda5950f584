using Etcd.Protocol.Raft;

namespace Etcd.Server.Loop;

/// <summary>The term in which a member forwarded proposals to the leader (docs/formats/peer.md#proposals-and-timeouts).</summary>
/// <remarks>Raft sends a Prop message without a term, so it travels in <see cref="Message.LogTerm"/>, which raft ignores there.</remarks>
internal static class ForwardedProposal
{
    /// <returns>Null from Go's members, and before <see cref="WithForwardingTerm"/>.</returns>
    public static ulong? ForwardingTerm(this Message proposal) => proposal.LogTerm == 0 ? null : proposal.LogTerm;

    public static Message WithForwardingTerm(this Message proposal, ulong term) => proposal with { LogTerm = term };
}

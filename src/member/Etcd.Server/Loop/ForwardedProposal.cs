using Etcd.Protocol.Raft;

namespace Etcd.Server.Loop;

/// <summary>What a member adds to the proposals that it forwards to the leader (docs/formats/peer.md#proposals-and-timeouts).</summary>
/// <remarks>Raft ignores these fields of a Prop message. The term travels in <see cref="Message.LogTerm"/>, and the batch's key in
/// <see cref="Message.Index"/>.</remarks>
internal static class ForwardedProposal
{
    /// <returns>Null from Go's members, and before <see cref="WithForwardingTerm"/>.</returns>
    public static ulong? ForwardingTerm(this Message proposal) => proposal.LogTerm == 0 ? null : proposal.LogTerm;

    public static Message WithForwardingTerm(this Message proposal, ulong term) => proposal with { LogTerm = term };

    /// <returns>0 if the batch is never repeated.</returns>
    public static ulong BatchKey(this Message proposal) => proposal.Index;

    public static Message WithBatchKey(this Message proposal, ulong key) => proposal with { Index = key };

    /// <summary>Makes the message that repeats a batch. It is a heartbeat response with entries, so a leader that cannot recognize a
    /// duplicate ignores them.</summary>
    public static Message Repeat(ulong from, ulong leader, ulong term, ulong key, Entry[] entries) =>
        new() { Type = MessageType.HeartbeatResp, From = from, To = leader, Term = term, Index = key, Entries = entries };

    /// <summary>Turns a <see cref="Repeat"/> into a Prop message, and returns any other message as it is.</summary>
    public static Message UnwrapRepeat(this Message received) =>
        received is { Type: MessageType.HeartbeatResp, Entries.Count: > 0, Term: > 0 }
        ? received with { Type = MessageType.Prop, Term = 0, LogTerm = received.Term, Reject = true }
        : received;

    /// <summary>After <see cref="UnwrapRepeat"/>.</summary>
    public static bool IsRepeat(this Message proposal) => proposal.Reject;
}

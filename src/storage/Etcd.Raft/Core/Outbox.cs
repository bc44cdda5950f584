using Etcd.Foundation;
using Etcd.Foundation.FailPoints;
using Etcd.Protocol.Raft;

namespace Etcd.Raft;

/// <summary>Messages for the next Ready.</summary>
internal sealed class Outbox(RaftConfig config)
{
    private List<Message> _now = [];
    private List<Message> _afterAppend = [];

    /// <summary>May be sent at once; all to other members.</summary>
    public IReadOnlyList<Message> Now => _now;

    /// <summary>May be sent, or stepped here if to ourselves, when all unstable state up to now is saved.</summary>
    public IReadOnlyList<Message> AfterAppend => _afterAppend;

    public bool IsEmpty => _now.Count == 0 && _afterAppend.Count == 0;

    /// <param name="currentTerm">What every message carries, but votes (the term of the campaign) and requests to the leader (0).</param>
    public void Send(Message message, ulong currentTerm)
    {
        if (MessageRules.IsVote(message.Type))
            Invariant.Holds(message.Term != 0, $"term should be set when sending {RaftNames.Of(message.Type)}");
        else if (message.Type is MessageType.Prop or MessageType.ReadIndex)
            Invariant.Holds(message.Term == 0, $"term should not be set when sending {RaftNames.Of(message.Type)} (was {message.Term})");
        else
            Invariant.Holds(message.Term == currentTerm, $"{RaftNames.Of(message.Type)} is of term {message.Term} instead of {currentTerm}");
        if (WaitsForDisk(message))
        {
            _afterAppend.Add(message);
            return;
        }
        Invariant.Holds(message.To != config.Id, $"message should not be self-addressed when sending {RaftNames.Of(message.Type)}");
        _now.Add(message);
    }

    /// <summary>Everything was handed over. The lists belong to the receiver.</summary>
    public void StartOver()
    {
        if (_now.Count > 0)
            _now = [];
        if (_afterAppend.Count > 0)
            _afterAppend = [];
    }

    private bool WaitsForDisk(Message message)
    {
        bool waits = message switch
        {
            // Otherwise the others' votes could elect a candidate whose term is not saved, and after a crash it could win that term
            // again. A pre-vote waits too, so that a member whose disk hangs does not disturb an election.
            { Type: MessageType.Vote or MessageType.PreVote } => config.AsyncStorageWrites,
            // A rejected append promises nothing, and its leader has to hear of it to go on sending.
            { Type: MessageType.AppResp, Reject: true } => !config.AppliesUnsavedEntries,
            _ => MessageRules.WaitsForDisk(message.Type),
        };
        Planted.Bug("AcknowledgesBeforeSync", ref waits, waits && (message.Type != MessageType.AppResp || message.To == config.Id));
        Planted.Bug("CampaignsBeforeSync", ref waits, waits && message.Type is not (MessageType.Vote or MessageType.PreVote));
        return waits;
    }
}

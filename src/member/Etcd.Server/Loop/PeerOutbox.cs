using Etcd.Foundation.FailPoints;
using Etcd.Protocol.Raft;
using Etcd.Server.Peers;

namespace Etcd.Server.Loop;

/// <summary>Messages of one step of the loop to other members. Of several acknowledgements to the same member only the last one goes
/// out, since it covers the others.</summary>
/// <remarks>A leader sends each new commit index in an append without entries, and learns nothing from the response. So an
/// acknowledgement is repeated only after a heartbeat, which is when a leader asks again for one that was lost.</remarks>
internal sealed class PeerOutbox(PeerSender peers)
{
    private readonly List<Message> _acknowledgements = [];
    private (ulong To, ulong Term, ulong Index) _acknowledged;

    public void AllowRepeat() => _acknowledged = default;

    public void Add(Message message)
    {
        if (message.Type != MessageType.AppResp)
        {
            peers.Send(message);
            return;
        }
        int earlier = _acknowledgements.FindIndex(other => other.To == message.To);
        if (earlier >= 0)
            _acknowledgements[earlier] = message;
        else
            _acknowledgements.Add(message);
    }

    /// <summary>The step is over.</summary>
    public void Flush()
    {
        if (_acknowledgements.Count > 0)
            FailPoint.Reach("raftBeforeFollowerSend");
        foreach (Message message in _acknowledgements)
        {
            (ulong, ulong, ulong) accepted = message.Reject ? default : (message.To, message.Term, message.Index);
            if (message.Reject || accepted != _acknowledged)
                peers.Send(message);
            _acknowledged = accepted;
        }
        _acknowledgements.Clear();
    }
}

using Etcd.Foundation.FailPoints;
using Etcd.Protocol.Raft;
using Etcd.Raft;

namespace Etcd.Server.Loop;

/// <summary>Holds the leader's appends while this member's backlog is full. Member loop.</summary>
/// <remarks>They are not acknowledged meanwhile, so the leader's window fills and it waits. If they were dropped, it would notice only at
/// its next heartbeat, and send the whole window again. They keep their room in the inbox.</remarks>
internal sealed class ReceivedAppends(RaftNode raft, LoopInbox inbox, LogBacklog backlog)
{
    /// <summary>More than a leader has on their way, and few enough to leave the inbox room for heartbeats.</summary>
    private static int MostHeld => Limit.Of(1024, least: 3);

    private readonly Queue<Message> _held = new();

    public void Add(Message append)
    {
        Release();
        if (_held.Count == 0 && !backlog.IsFull)
            Take(append, isStepped: true);
        else if (append.Entries.Count > 0 && _held.Count < MostHeld)
            _held.Enqueue(append);
        else
            Take(append, isStepped: false); // The leader sends again what is not acknowledged.
    }

    /// <summary>Gives raft those for which there is room. One of a leader that is gone would only delay the election.</summary>
    public void Release()
    {
        while (_held.TryPeek(out Message? oldest))
        {
            bool isOfLeader = oldest.From == raft.BasicStatus().SoftState.LeaderId;
            if (isOfLeader && backlog.IsFull)
                return;
            Take(_held.Dequeue(), isStepped: isOfLeader);
        }
    }

    private void Take(Message append, bool isStepped)
    {
        inbox.Took(append);
        if (isStepped)
            raft.Step(append);
    }
}

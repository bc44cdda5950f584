using Etcd.Protocol.Raft;
using Etcd.Raft;
using Etcd.Server.Leading;
using Etcd.Server.Proposals;

namespace Etcd.Server.Loop;

/// <summary>Membership changes that wait until raft can take them.</summary>
/// <remarks>Raft has one unapplied change at a time and puts an empty entry in the place of a second one, which its client would wait for
/// in vain. The client cannot ask again: it does not know whether the first attempt is in the log. So the changes wait here, those of this
/// member's clients and, on the leader, those that other members forward.</remarks>
internal sealed class WaitingConfChanges(RaftNode raft, ProposalTable clients, TermFence fence)
{
    /// <summary>How long a forwarded change may wait, in heartbeat intervals: this member cannot know how long its client still does.</summary>
    private const int TicksToKeepForwarded = 10;

    private readonly Queue<LoopEvent.ProposeConfChange> _own = new();
    private readonly Queue<(Message Message, ulong Term, long Tick)> _forwarded = new();
    private long _tick;

    /// <summary>A client of this member asks for a change, and waits under its id.</summary>
    public void Add(LoopEvent.ProposeConfChange proposal) => _own.Enqueue(proposal);

    /// <summary>Another member forwards a change to this leader.</summary>
    public void Add(Message message, ulong term) => _forwarded.Enqueue((message, term, _tick));

    /// <summary>One heartbeat interval passed.</summary>
    public void Tick() => _tick++;

    /// <summary>Proposes what can be proposed now.</summary>
    public void Propose()
    {
        while (_forwarded.TryPeek(out (Message Message, ulong Term, long Tick) forwarded))
        {
            BasicStatus status = raft.BasicStatus();
            bool isStale = status.SoftState.Role != RaftRole.Leader || status.HardState.Term != forwarded.Term || _tick - forwarded.Tick > TicksToKeepForwarded;
            if (!isStale && raft.HasUnappliedConfChange)
                return;
            _forwarded.Dequeue();
            if (!isStale)
                raft.Step(forwarded.Message);
        }
        while (_own.TryPeek(out LoopEvent.ProposeConfChange? proposal))
        {
            ConfChange change = proposal.Change;
            if ((proposal.OnlyInTerm is { } term && !fence.Admits(change.Id, term))
                || (proposal.Own is { } own && !fence.Admits(change.Id, own)))
            {
                _own.Dequeue();
                continue;
            }
            if (clients.IsWaiting(change.Id) && (!raft.TakesProposals || raft.HasUnappliedConfChange))
                return;
            _own.Dequeue();
            if (clients.TryPropose(change.Id) && raft.ProposeConfChange(change) is not null)
                clients.TakeBack(change.Id); // Its client waits until its deadline, and may then ask again.
        }
    }
}

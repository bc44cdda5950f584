using Etcd.Foundation.FailPoints;
using Etcd.Foundation.Threading;
using Etcd.Protocol.Raft;
using Etcd.Server.Peers;
using Etcd.Server.Proposals;

namespace Etcd.Server.Loop;

/// <summary>The queues of proposals and events for <see cref="MemberLoop"/>. Any thread may add to them.</summary>
/// <param name="maxReceivedBytes">The limit on entry bytes in queued peer messages. Proposals and other messages each get this
/// much.</param>
internal sealed class LoopInbox(Action wake, Func<long> maxReceivedBytes)
{
    /// <summary>The number of peer messages that may be queued, as in Go's etcd. Proposals and other messages each get this many, so that
    /// proposals never crowd out heartbeats.</summary>
    private static int MaxReceived => Limit.Of(4096, least: 64);

    private readonly MessageAllowance _receivedProposals = new(MaxReceived, maxReceivedBytes);
    private readonly MessageAllowance _receivedOthers = new(MaxReceived, maxReceivedBytes);

    /// <summary>Entries that this member's clients propose.</summary>
    public BatchQueue<Proposal> Proposals { get; } = new(wake);

    public BatchQueue<LoopEvent> Events { get; } = new(wake);

    public int ReceivedMessages => _receivedProposals.Messages + _receivedOthers.Messages;

    /// <summary>The bytes of the entries in queued peer messages.</summary>
    public long ReceivedBytes => _receivedProposals.Bytes + _receivedOthers.Bytes;

    /// <summary>Queues an event for the loop.</summary>
    /// <returns>False if the member has stopped: the event was not taken.</returns>
    public bool Tell(LoopEvent occurred) => Events.Add(occurred);

    /// <summary>Queues a message from another member. If too many are queued, it drops the message, as the network might have
    /// done.</summary>
    public void Receive(Message message)
    {
        message = message.UnwrapRepeat();
        if (AllowanceOf(message).TryTake(message))
            Tell(new LoopEvent.Received(message));
    }

    /// <summary>Releases a peer message's space in the queue after the loop has taken the message.</summary>
    public void Took(Message message) => AllowanceOf(message).Release(message);

    private MessageAllowance AllowanceOf(Message message) => message.Type == MessageType.Prop ? _receivedProposals : _receivedOthers;
}

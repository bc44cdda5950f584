using Etcd.Foundation.FailPoints;
using Etcd.Foundation.Threading;
using Etcd.Protocol.Raft;
using Etcd.Server.Peers;
using Etcd.Server.Proposals;

namespace Etcd.Server.Loop;

/// <summary>What waits for <see cref="MemberLoop"/>. Any thread may add to it.</summary>
/// <param name="maxReceivedBytes">Of the entries in other members' messages, for each of the two kinds.</param>
internal sealed class LoopInbox(Action wake, Func<long> maxReceivedBytes)
{
    /// <summary>Messages of other members that may wait, etcd's queue length for each of the two kinds. Proposals are counted apart, so that
    /// they never crowd out heartbeats.</summary>
    private static int MaxReceived => Limit.Of(4096, least: 64);

    private readonly MessageAllowance _receivedProposals = new(MaxReceived, maxReceivedBytes);
    private readonly MessageAllowance _receivedOthers = new(MaxReceived, maxReceivedBytes);

    /// <summary>Entries that this member's clients propose.</summary>
    public BatchQueue<Proposal> Proposals { get; } = new(wake);

    public BatchQueue<LoopEvent> Events { get; } = new(wake);

    public int ReceivedMessages => _receivedProposals.Messages + _receivedOthers.Messages;

    /// <summary>Of the entries in the messages that wait.</summary>
    public long ReceivedBytes => _receivedProposals.Bytes + _receivedOthers.Bytes;

    /// <summary>Leaves an event for the loop.</summary>
    /// <returns>False if the member has stopped: the event was not taken.</returns>
    public bool Tell(LoopEvent occurred) => Events.Add(occurred);

    /// <summary>Leaves a message of another member, or drops it if too many wait, as the network might have done.</summary>
    public void Receive(Message message)
    {
        message = message.UnwrapRepeat();
        if (AllowanceOf(message).TryTake(message))
            Tell(new LoopEvent.Received(message));
    }

    /// <summary>The loop has taken a message of another member.</summary>
    public void Took(Message message) => AllowanceOf(message).Release(message);

    private MessageAllowance AllowanceOf(Message message) => message.Type == MessageType.Prop ? _receivedProposals : _receivedOthers;
}

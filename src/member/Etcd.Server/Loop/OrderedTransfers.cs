using Etcd.Protocol.Raft;

namespace Etcd.Server.Loop;

/// <summary>Tells a successor that an operator has chosen it, so that it does not hand the leadership on at once. Member loop.</summary>
/// <remarks>The mark travels in the context of raft's order to campaign, which Go's etcd ignores.</remarks>
internal sealed class OrderedTransfers(RaftView view)
{
    private static readonly byte[] s_mark = "move-leader"u8.ToArray();

    private bool _isByOperator;

    public void Began(LoopEvent.TransferLeader transfer) => _isByOperator = transfer.IsByOperator;

    public Message Mark(Message timeoutNow) => _isByOperator ? timeoutNow with { Context = s_mark } : timeoutNow;

    public void Received(Message timeoutNow)
    {
        if (timeoutNow.Context.Span.SequenceEqual(s_mark))
            view.NoteOperatorsChoice(timeoutNow.Term + 1);
    }
}

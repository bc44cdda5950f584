using Etcd.Foundation.FailPoints;
using Etcd.Protocol.Raft;

namespace Etcd.Server.Loop;

/// <summary>Lets at most one copy of each forwarded batch into this leader's log (docs/internals/leader-changes.md).
/// Member loop.</summary>
/// <remarks>In doubt it drops the copy, and the write times out.</remarks>
/// <param name="mostKeys">That it remembers of each member, of first copies and of repeats.</param>
internal sealed class TakenBatches(int mostKeys)
{
    private readonly Dictionary<ulong, Sender> _senders = [];
    private ulong _term;

    /// <summary>Whether raft may have this proposal. If so, it counts as taken.</summary>
    /// <param name="term">In which this member leads.</param>
    public bool TryTake(Message proposal, ulong term)
    {
        ulong key = proposal.BatchKey();
        if (key == 0)
            return !proposal.IsRepeat();
        if (term != _term)
        {
            _term = term;
            _senders.Clear();
        }
        if (!_senders.TryGetValue(proposal.From, out Sender? sender))
            _senders[proposal.From] = sender = new Sender();
        bool isNew = proposal.IsRepeat() ? TryTakeRepeat(sender, key) : TryTakeFirst(sender, key);
        Planted.Bug("LeaderTakesEveryRepeat", ref isNew, wrong: true);
        return isNew;
    }

    /// <summary>The first copy may come after its repeat, however late, so repeats are never forgotten within a term.</summary>
    private bool TryTakeRepeat(Sender sender, ulong key) =>
        key > sender.HighestForgotten && !sender.Firsts.Contains(key) && sender.Repeats.Count < mostKeys && sender.Repeats.Add(key);

    private bool TryTakeFirst(Sender sender, ulong key)
    {
        if (sender.Repeats.Contains(key))
            return false;
        if (sender.Firsts.Count == mostKeys)
            sender.HighestForgotten = Math.Max(sender.HighestForgotten, sender.Firsts.Dequeue());
        sender.Firsts.Enqueue(key);
        return true;
    }

    private sealed class Sender
    {
        public Queue<ulong> Firsts { get; } = new();

        public HashSet<ulong> Repeats { get; } = [];

        public ulong HighestForgotten { get; set; }
    }
}

using Etcd.Foundation;
using Etcd.Protocol.Raft;
using Etcd.Raft;

namespace Etcd.RaftChecks.Model;

/// <summary>One input of one member.</summary>
internal readonly record struct Step(ulong MemberId, Input Input);

/// <summary>A message under way. A forwarded request names another member than its sender.</summary>
internal readonly record struct Packet(ulong Sender, Message Message);

/// <summary>Members and the messages between them. All rules are checked after every step.</summary>
internal sealed class Cluster
{
    private const int MaxRounds = 5000;

    private readonly MemberView[] _views;
    private readonly TextWriter? _trace;

    /// <param name="trace">Gets a line for each step.</param>
    public Cluster(ClusterSetup setup, TextWriter? trace = null)
    {
        (Setup, _trace, History) = (setup, trace, new History(setup.EmptyLog, TermsWithLeader: 0));
        Members = [.. Enumerable.Range(1, setup.Size).Select(id => new Member((ulong)id, setup))];
        _views = [.. Members.Select(static member => member.View())];
    }

    public event Action<Step>? Stepped;

    public ClusterSetup Setup { get; }

    public Member[] Members { get; }

    public IReadOnlyList<MemberView> Views => _views;

    public History History { get; private set; }

    /// <summary>The oldest message comes first.</summary>
    public List<Packet> Network { get; } = [];

    /// <summary>Of the members that think they lead, the one with the highest term.</summary>
    public MemberView? Leader => _views.Where(static view => view.Leads).MaxBy(static view => view.State.Term);

    /// <exception cref="InvariantException">A rule is broken.</exception>
    public void Do(ulong id, Input input)
    {
        (Member member, MemberView before) = (Members[id - 1], _views[id - 1]);
        _trace?.Write($"{id}: {input}");
        foreach (Message message in member.Handle(input))
            Network.Add(new Packet(id, message));
        _views[id - 1] = member.View();
        _trace?.WriteLine($" -> {_views[id - 1]}");
        History = ClusterRules.Check(History, before, _views);
        Stepped?.Invoke(new Step(id, input));
    }

    /// <summary>Delivers or loses a message that has left <see cref="Network"/>. The sender of a snapshot learns which.</summary>
    public void Finish(Packet packet, bool arrives)
    {
        if (arrives)
            Do(packet.Message.To, new Input.Receive(packet.Message));
        if (packet.Message.Type == MessageType.Snap)
            Do(packet.Sender, new Input.SnapshotSent(packet.Message.To, arrives ? SnapshotStatus.Finish : SnapshotStatus.Failure));
    }

    /// <summary>Finishes all work and delivers all messages in order, without a tick.</summary>
    /// <param name="passes">Other messages stay under way.</param>
    public void Settle(Predicate<Packet>? passes = null)
    {
        for (int round = 0; round < MaxRounds; round++)
        {
            foreach (Member member in Members)
            {
                while (member.Work.FirstOrDefault() is { } work)
                    Do(member.Id, work);
            }
            List<Packet> packets = Network.FindAll(passes ??= static _ => true);
            if (Network.RemoveAll(passes) == 0)
                return;
            foreach (Packet packet in packets)
                Finish(packet, arrives: true);
        }
        throw new InvariantException("no rest: the members exchange messages without end");
    }

    public override string ToString() => string.Join('\n', _views.Select(static view => $"{view.Id}: {view}"));
}

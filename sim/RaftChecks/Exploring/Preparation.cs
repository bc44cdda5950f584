using Etcd.Foundation;
using Etcd.Protocol.Raft;
using Etcd.Raft;
using Etcd.RaftChecks.Model;

namespace Etcd.RaftChecks.Exploring;

/// <summary>The states that an exploration starts from. Most lie deeper than one from a new cluster would get.</summary>
internal enum StartKind
{
    /// <summary>The first election has begun.</summary>
    Election,

    /// <summary>Member 1 leads, and nothing is under way.</summary>
    Steady,

    /// <summary>Member 2 has won an election, and member 1 has not heard from it as a leader. The responses to a read are late.</summary>
    Deposed,

    /// <summary>Member 1 leads again, and the entries of its first term conflict with one of member 2 (paper, figure 8).</summary>
    Conflict,

    /// <summary>The last member lacks entries that the leader has only on disk.</summary>
    Lagging,

    /// <summary>The last member needs a snapshot.</summary>
    Purged,

    /// <summary>The last member is being added as a voter.</summary>
    Growing,

    /// <summary>The leader is removing itself.</summary>
    Shrinking,

    /// <summary>The last member has missed two membership changes.</summary>
    Outdated,
}

/// <summary>Leads a new cluster to a <see cref="StartKind"/> by ordinary steps, so that no start is impossible.</summary>
internal sealed class Preparation(Cluster cluster, Options options)
{
    private const int FirstProposal = 100;

    private ulong LastId => (ulong)cluster.Setup.Size;

    public static int FoundersOf(Bounds bounds) => bounds.Start == StartKind.Growing ? bounds.Size - 1 : bounds.Size;

    public void Reach(StartKind kind)
    {
        foreach (Member member in cluster.Members)
            cluster.Do(member.Id, new Input.Start(options));
        cluster.Settle();
        cluster.Do(1, new Input.Campaign());
        if (kind != StartKind.Election)
            cluster.Settle();
        switch (kind)
        {
            case StartKind.Deposed: Depose(); break;
            case StartKind.Conflict: WriteConflictingLogs(); break;
            case StartKind.Lagging: LeaveBehind(new Input.Propose(FirstProposal), new Input.Compact(0)); break;
            case StartKind.Purged: LeaveBehind(new Input.Propose(FirstProposal), new Input.Compact(0), new Input.Compact(0)); break;
            case StartKind.Growing: cluster.Do(1, new Input.Change(ConfChangeType.AddNode, LastId)); break;
            case StartKind.Shrinking: cluster.Do(1, new Input.Change(ConfChangeType.RemoveNode, 1)); break;
            case StartKind.Outdated: LeaveBehind(Demotion(LastId), Demotion(2)); break;
        }
        foreach (Member member in cluster.Members.Where(static member => member.CanTakeReady))
            cluster.Do(member.Id, new Input.TakeReady());
    }

    private static Input.Change Demotion(ulong id) => new(ConfChangeType.AddLearnerNode, id);

    private void Depose()
    {
        cluster.Do(1, cluster.History.NewRead());
        cluster.Settle(static packet => packet.Sender == 1);
        // Of three members, the former leader learns nothing at all.
        Elect(2, voter: LastId == 2 ? 1 : LastId);
        cluster.Network.RemoveAll(static packet => packet.Message.Type is MessageType.PreVote or MessageType.Vote);
    }

    private void WriteConflictingLogs()
    {
        cluster.Do(1, new Input.Propose(FirstProposal));
        cluster.Settle(static _ => false);
        // Of two members, the one with the shorter log cannot win, and only the unfinished entry remains.
        if (LastId > 2)
            Elect(2, voter: LastId);
        cluster.Network.Clear();
        Elect(1, voter: LastId);
        cluster.Network.RemoveAll(static packet => packet.Message.Type != MessageType.App);
    }

    /// <summary>Restarts end the leases of both members. The first campaign may only teach the candidate the voter's term.</summary>
    private void Elect(ulong candidate, ulong voter)
    {
        foreach (ulong id in (ulong[])[candidate, voter])
        {
            cluster.Do(id, new Input.Crash(cluster.Members[id - 1].Disk.Unsynced.Count));
            cluster.Do(id, new Input.Start(options));
        }
        cluster.Settle(static _ => false);
        for (int attempt = 0; attempt < 2; attempt++)
        {
            cluster.Do(candidate, new Input.Campaign());
            cluster.Settle(packet => MessageRules.IsVote(packet.Message.Type) && (packet.Message.To == voter || packet.Sender == voter));
        }
        Invariant.Holds(cluster.Leader?.Id == candidate, $"no progress: {voter} does not elect {candidate}");
    }

    /// <summary>The leader handles inputs without the last member, and then hears from it. Of two members, that one is a learner.</summary>
    private void LeaveBehind(params Input[] inputs)
    {
        if (LastId == 2)
        {
            cluster.Do(1, Demotion(LastId));
            cluster.Settle();
        }
        foreach (Input input in inputs)
        {
            cluster.Do(1, input);
            cluster.Settle(packet => packet.Message.To != LastId);
        }
        cluster.Network.Clear();
        cluster.Do(1, new Input.Unreachable(LastId));
        for (int tick = 0; tick < options.Config.HeartbeatTick; tick++)
            cluster.Do(1, new Input.Tick());
        cluster.Settle(packet => packet.Sender != LastId);
    }
}

using Etcd.Protocol.Raft;
using Etcd.Raft;
using Etcd.RaftChecks.Model;
using Etcd.Simulation.Scheduling;

namespace Etcd.RaftChecks.Exploring;

/// <summary>What can happen besides deliveries and the members' own work.</summary>
internal enum EventKind
{
    /// <summary>A follower or candidate campaigns.</summary>
    Timeout,

    /// <summary>A leader's tick, with heartbeats and, when it is due, the check of its quorum.</summary>
    Heartbeat,

    ForgetLeader,

    /// <summary>A power cut that keeps any number of the unsynced records. The member may start again at any later step.</summary>
    Crash,

    Propose,
    Read,
    Change,
    Transfer,
    Compact,

    /// <summary>A leader learns of a lost message, or of the end of a snapshot's transfer.</summary>
    Report,

    /// <summary>A message arrives, and stays under way.</summary>
    Duplicate,
}

/// <summary>What one exploration covers.</summary>
/// <param name="Events">Each happens at most once, at any member and at any moment.</param>
/// <param name="MaxStates">The exploration stops at so many states.</param>
internal sealed record Bounds(StartKind Start, int Size, Options Options, EventKind[] Events, int MaxStates = 300_000)
{
    private static readonly ConfChangeType[] s_changes = [ConfChangeType.AddNode, ConfChangeType.AddLearnerNode, ConfChangeType.RemoveNode];

    public static Bounds Draw(ulong seed)
    {
        var random = SimRandom.For(seed, "bounds");
        return new Bounds(
            random.Pick(Enum.GetValues<StartKind>()),
            random.Between(2, 4),
            random.Below(2) == 0 ? Options.Shipped : Options.Draw(random, checkQuorum: random.Below(2) == 0),
            [.. Enumerable.Range(0, random.Between(1, 4)).Select(_ => random.Pick(Enum.GetValues<EventKind>())).Order()]);
    }

    /// <summary>All ways in which one of the events can happen at a running member.</summary>
    public IEnumerable<Input> InputsFor(int place, MemberState member, History history) => (Events[place], member.View.Leads) switch
    {
        (EventKind.Timeout, false) => [new Input.Campaign()],
        (EventKind.Heartbeat, true) => [new Input.Tick()],
        (EventKind.ForgetLeader, false) => [new Input.ForgetLeader()],
        (EventKind.Crash, _) => Enumerable.Range(0, member.UnsyncedRecords + 1).Select(static kept => new Input.Crash(kept)),
        (EventKind.Propose, true) => [new Input.Propose(place)],
        (EventKind.Read, _) => [history.NewRead()],
        (EventKind.Change, true) => ForEachId(static id => s_changes.Select(type => new Input.Change(type, id))),
        (EventKind.Transfer, true) => ForEachId(static id => [new Input.Transfer(id)]),
        (EventKind.Compact, _) => [new Input.Compact(KeptEntries: 0)],
        (EventKind.Report, true) => ForEachId(static id =>
            [new Input.Unreachable(id), .. Enum.GetValues<SnapshotStatus>().Select(status => new Input.SnapshotSent(id, status))]),
        _ => [],
    };

    public override string ToString() => $"{Start}, {Size} members, [{string.Join(", ", Events)}]";

    private IEnumerable<Input> ForEachId(Func<ulong, IEnumerable<Input>> inputs) =>
        Enumerable.Range(1, Size).SelectMany(id => inputs((ulong)id));
}

using Etcd.Protocol.Raft;
using Etcd.RaftChecks.Model;
using Etcd.Simulation.Scheduling;

namespace Etcd.RaftChecks.Schedules;

/// <summary>One long random schedule. The seed also draws how often each kind of event happens, and leaves some kinds out: a run with
/// every fault at once gets little done.</summary>
internal sealed class RandomRun
{
    private const int Steps = 6000;

    private static readonly ConfChangeType[] s_changes = [ConfChangeType.AddNode, .. Enum.GetValues<ConfChangeType>()];

    private readonly SimRandom _random;
    private readonly FaultyNetwork _network;
    private readonly bool _checksQuorum;

    // The chance of a fault right after a rare event, per ten thousand.
    private readonly int _timedFaultChance;
    private readonly List<Action<Member>> _events = [];
    private Conditions _conditions;
    private int _proposals;

    public RandomRun(ulong seed, Execution? plantedBug = null, TextWriter? trace = null)
    {
        _random = SimRandom.For(seed, "schedule");
        int founders = _random.Pick([1, 2, 3, 3, 3, 4, 5, 5]);
        bool changesMembers = _random.Below(2) == 0;
        Cluster = new Cluster(new ClusterSetup(founders + (changesMembers ? _random.Below(3) : 0), founders, plantedBug), trace);
        _network = new FaultyNetwork(Cluster, _random);
        _checksQuorum = _random.Below(3) > 0;
        _timedFaultChance = _random.Pick([0, 300, 2000]);
        _conditions = new Conditions(_random, Cluster.Setup.Size);
        DrawEvents(changesMembers);
    }

    public Cluster Cluster { get; }

    /// <returns>False if the run has ended at the known limit that <see cref="Recovery"/> describes.</returns>
    /// <exception cref="Foundation.InvariantException">A rule is broken.</exception>
    public bool Run()
    {
        foreach (Member member in Cluster.Members)
            Start(member);
        int workPerEvent = _random.Pick([4, 12, 40]);
        for (int step = 0; step < Steps; step++)
        {
            History before = Cluster.History;
            if (_random.Below(workPerEvent) == 0 || !TryWork())
                _random.Pick(_events)(_random.Pick(Cluster.Members));
            // The moments after an election and after a term's first commit are short, and most rules exist for them.
            if ((before.LeaderTerm, before.CommitTerm) != (Cluster.History.LeaderTerm, Cluster.History.CommitTerm)
                && _random.Chance(_timedFaultChance))
            {
                ChangeConditions();
            }
        }
        return new Recovery(Cluster, _random, _checksQuorum, Start).Run();
    }

    private void DrawEvents(bool changesMembers)
    {
        AddInput([60, 150], _ => new Input.Tick());
        AddInput([3, 15, 40], _ => new Input.Propose(++_proposals, _random.Between(1, 4), _random.Below(20)));
        AddInput([0, 10, 40], _ => Cluster.History.NewRead());
        AddInput([0, 2, 15], _ => new Input.Compact((ulong)_random.Pick([0, 1, 3, 1000])));
        AddInput([0, 1, 6], DrawCrash);
        AddInput([0, 1, 8], _ => new Input.Campaign());
        AddInput([0, 1, 8], _ => new Input.ForgetLeader());
        AddInput([0, 1, 8], _ => new Input.Transfer(AnyId()));
        Add([10, 50], Start);
        Add([0, 3, 20], _ => _network.DeliverHeld());
        Add([1, 3, 8], _ => ChangeConditions());
        if (!changesMembers)
            return;
        AddInput([3, 20], _ => new Input.Change(_random.Pick(s_changes), AnyId()));
        AddInput([0, 0, 10], _ => new Input.ChangeJointly(DrawJointChange()));

        void Add(int[] weights, Action<Member> happen) => _events.AddRange(Enumerable.Repeat(happen, _random.Pick(weights)));

        void AddInput(int[] weights, Func<Member, Input> draw) => Add(weights, member => DoIfAble(member, draw(member)));
    }

    private ConfChangeV2 DrawJointChange()
    {
        ConfChangeSingle[] changes =
            [.. Enumerable.Range(0, _random.Below(4)).Select(_ => new ConfChangeSingle(_random.Pick(s_changes), AnyId()))];
        ConfChangeTransition transition = _random.Pick(Enum.GetValues<ConfChangeTransition>());
        return new ConfChangeV2(changes.Length == 0 ? ConfChangeTransition.Auto : transition, changes, default);
    }

    private Input.Crash DrawCrash(Member member) => new(_random.Below(member.Disk.Unsynced.Count + 1));

    private ulong AnyId() => _random.Pick(Cluster.Members).Id;

    private void ChangeConditions() => _conditions = new Conditions(_random, Cluster.Setup.Size);

    private void Start(Member member)
    {
        if (member.Node is null)
            Cluster.Do(member.Id, new Input.Start(Options.Draw(_random, _checksQuorum)));
    }

    /// <summary>Moves one message, or finishes one piece of a member's work.</summary>
    private bool TryWork()
    {
        if (_random.Below(Cluster.Network.Count + 4) < 4 && TryMemberWork())
            return true;
        if (Cluster.Network.Count == 0)
            return false;
        _network.Move(_conditions);
        return true;
    }

    private bool TryMemberWork()
    {
        int size = Cluster.Setup.Size, first = _random.Below(size);
        for (int offset = 0; offset < size; offset++)
        {
            Member member = Cluster.Members[(first + offset) % size];
            Input[] work = [.. member.Work.Where(input => !_conditions.Stalls(member.Id, input))];
            if (work.Length == 0)
                continue;
            Do(member, _random.Pick(work));
            return true;
        }
        return false;
    }

    private void DoIfAble(Member member, Input input)
    {
        if (member.Node is not null && !_conditions.Stalls(member.Id, input))
            Do(member, input);
    }

    private void Do(Member member, Input input)
    {
        DiskContent before = member.Disk.Written;
        Cluster.Do(member.Id, input);
        if (IsRareWrite(before, member.Disk.Written) && _random.Chance(_timedFaultChance))
        {
            Cluster.Do(member.Id, DrawCrash(member));
            Start(member);
            ChangeConditions();
        }
    }

    /// <summary>A vote, a snapshot, a truncation or a membership change.</summary>
    private static bool IsRareWrite(DiskContent before, DiskContent after) => before != after
        && (after.State.Vote != before.State.Vote || after.Snapshot != before.Snapshot || !after.Log.Contains(before.Log)
            || after.Log.ChangesAfter(before.Log.Index) > 0);
}

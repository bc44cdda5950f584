using Etcd.Simulation.Cluster;
using Etcd.Simulation.Scheduling;

namespace Etcd.Simulation.Network;

/// <summary>The wires between the machines: who cannot reach whom, and what happens to a message on its way.</summary>
internal sealed class VirtualNetwork(Scheduler scheduler, SimRandom chance)
{
    private static readonly TimeSpan s_fastest = TimeSpan.FromMicroseconds(80);
    private static readonly TimeSpan s_usual = TimeSpan.FromMilliseconds(2);

    private readonly List<SimMember> _machines = [];
    private readonly Dictionary<(SimMember From, SimMember To), int> _cuts = [];
    private readonly Dictionary<(SimMember From, SimMember To), TimeSpan> _mendedAt = [];
    private readonly Dictionary<(SimMember From, SimMember To), TimeSpan> _lastArrival = [];
    private readonly Dictionary<(SimMember From, SimMember To), (int Share, TimeSpan Until)> _holds = [];
    private readonly Dictionary<SimMember, TimeSpan> _distances = [];

    /// <summary>Messages in 10 000 that get lost.</summary>
    public int Loss { get; set; } = 2;

    /// <summary>Messages in 10 000 that arrive twice.</summary>
    public int Doubles { get; set; } = 2;

    /// <summary>Messages may overtake each other.</summary>
    public bool Reorders { get; set; }

    /// <summary>Longest way of a message; null: the usual.</summary>
    public TimeSpan? Slowest { get; set; }

    /// <summary>Whether the machines accept each other's certificates.</summary>
    public Func<SimMember, SimMember, bool> Connects { get; set; } = static (_, _) => true;

    public Scheduler Scheduler => scheduler;

    public int Machines => _machines.Count;

    /// <summary>The other machines that have run and been connected to this one for all its life.</summary>
    public IEnumerable<SimMember> AlwaysReachedBy(SimMember machine) =>
        _machines.Where(other => other != machine && ConnectedFor(machine, other) >= scheduler.Now - machine.LifeBegan);

    public void Add(SimMember machine) => _machines.Add(machine);

    /// <summary>The machine behind a peer URL; null if there is none.</summary>
    public SimMember? At(string url) => _machines.Find(machine => machine.Answers(url));

    public bool Reaches(SimMember from, SimMember to) => !IsCut(from, to) && Connects(from, to);

    public bool IsCut(SimMember from, SimMember to) => _cuts.ContainsKey((from, to));

    public void Cut(SimMember from, SimMember to) => _cuts[(from, to)] = _cuts.GetValueOrDefault((from, to)) + 1;

    /// <summary>Ends one <see cref="Cut"/>. The link works when all have ended.</summary>
    public void Mend(SimMember from, SimMember to)
    {
        if (_cuts.Remove((from, to), out int cuts) && cuts > 1)
            _cuts[(from, to)] = cuts - 1;
        else if (cuts == 1)
            _mendedAt[(from, to)] = scheduler.Now;
    }

    /// <summary>So many in 10 000 of raft's messages on the link arrive only at that time, as from a connection that was stuck.</summary>
    public void Hold(SimMember from, SimMember to, int share, TimeSpan until) => _holds[(from, to)] = (share, until);

    /// <summary>How much longer the next of raft's messages on this link takes.</summary>
    public TimeSpan HeldFor(SimMember from, SimMember to) =>
        _holds.TryGetValue((from, to), out (int Share, TimeSpan Until) hold) && hold.Until > scheduler.Now && chance.Chance(hold.Share)
            ? hold.Until - scheduler.Now
            : TimeSpan.Zero;

    /// <summary>Every message to or from that machine takes so much longer.</summary>
    public void MoveAway(SimMember machine, TimeSpan oneWay) => _distances[machine] = oneWay;

    public void MendAll() => MendAmong(_machines);

    /// <summary>Ends all faults, except the cuts of links to and from other machines.</summary>
    public void MendAmong(IReadOnlyList<SimMember> machines)
    {
        _distances.Clear();
        _holds.Clear();
        foreach ((SimMember, SimMember) link in _cuts.Keys.Where(link => machines.Contains(link.From) && machines.Contains(link.To)))
        {
            _cuts.Remove(link);
            _mendedAt[link] = scheduler.Now;
        }
        Slowest = null;
        EndLosses();
    }

    public void EndLosses() => (Loss, Doubles, Reorders) = (2, 2, false);

    /// <summary>For how long both directions have worked and the other has run; null if they do not now.</summary>
    public TimeSpan? ConnectedFor(SimMember from, SimMember to)
    {
        if (to.Running is null || !Reaches(from, to) || !Reaches(to, from))
            return null;
        TimeSpan since = Latest(from.LifeBegan, to.LifeBegan, _mendedAt.GetValueOrDefault((from, to)), _mendedAt.GetValueOrDefault((to, from)));
        return scheduler.Now - since;
    }

    /// <summary>Whether a message gets lost now.</summary>
    public bool Loses() => chance.Chance(Loss);

    /// <summary>Whether a request of a snapshot, or its response, gets lost. They are few, so a fault would rarely meet one.</summary>
    public bool BreaksUpload() => Loses() || chance.Chance(500);

    public bool Duplicates() => chance.Chance(Doubles);

    /// <summary>How long the next message on this link takes; in order, unless messages may overtake each other.</summary>
    public TimeSpan Delay(SimMember from, SimMember to)
    {
        TimeSpan now = scheduler.Now;
        TimeSpan arrival = now + chance.Between(s_fastest, Slowest ?? s_usual) + _distances.GetValueOrDefault(from)
            + _distances.GetValueOrDefault(to);
        if (!Reorders && arrival <= _lastArrival.GetValueOrDefault((from, to)))
            arrival = _lastArrival[(from, to)] + TimeSpan.FromTicks(1);
        _lastArrival[(from, to)] = arrival;
        return arrival - now;
    }

    private static TimeSpan Latest(params ReadOnlySpan<TimeSpan> moments)
    {
        TimeSpan latest = TimeSpan.Zero;
        foreach (TimeSpan moment in moments)
            latest = moment > latest ? moment : latest;
        return latest;
    }
}

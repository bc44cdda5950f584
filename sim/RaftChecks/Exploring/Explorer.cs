using Etcd.RaftChecks.Model;

namespace Etcd.RaftChecks.Exploring;

/// <param name="Depth">All orders of up to so many steps were tried.</param>
/// <param name="IsComplete">No longer order leads to another state.</param>
/// <param name="Failure">The broken rule with a shortest trace; null if there is none.</param>
internal sealed record Exploration(int States, int Depth, bool IsComplete, string? Failure);

/// <summary>Tries every order of steps within its bounds, breadth first. A lost message is one that an order never delivers.</summary>
internal sealed class Explorer
{
    private const int NoMessage = -1;

    private readonly Bounds _bounds;
    private readonly Cluster _start;
    private readonly MemberGraph _graph;

    public Explorer(Bounds bounds, Execution? plantedBug = null)
    {
        _bounds = bounds;
        _start = new Cluster(new ClusterSetup(bounds.Size, Preparation.FoundersOf(bounds), plantedBug));
        _graph = new MemberGraph(_start.Setup);
    }

    public Exploration Run()
    {
        List<ClusterState> level = [Prepare()];
        HashSet<ClusterState> seen = [.. level];
        for (int depth = 0; ; depth++)
        {
            List<ClusterState> next = [];
            foreach ((ClusterState state, Move move) in level.SelectMany(MovesFrom, static (state, move) => (state, move)))
            {
                try
                {
                    if (Follow(state, move) is { } reached && seen.Add(reached))
                        next.Add(reached);
                }
                catch (Exception failure)
                {
                    return new Exploration(seen.Count, depth, IsComplete: false, Describe(failure, state, move.Step));
                }
                if (seen.Count >= _bounds.MaxStates)
                    return new Exploration(seen.Count, depth, IsComplete: false, Failure: null);
            }
            if (next.Count == 0)
                return new Exploration(seen.Count, depth, IsComplete: true, Failure: null);
            level = next;
        }
    }

    private ClusterState Prepare()
    {
        List<Step> steps = [];
        _start.Stepped += steps.Add;
        new Preparation(_start, _bounds.Options).Reach(_bounds.Start);
        ILookup<ulong, Input> inputs = steps.ToLookup(static step => step.MemberId, static step => step.Input);
        return new ClusterState(
            [.. _start.Members.Select(member => _graph.StateOf(member, inputs[member.Id]))],
            [.. _start.Network.Select(packet => _graph.NumberOf(packet.Message)).Order()], _start.History, UsedEvents: 0);
    }

    private IEnumerable<Move> MovesFrom(ClusterState state)
    {
        for (int place = 0; place < state.Network.Length; place++)
            yield return new Move(_graph.DeliveryOf(state.Network[place]), place, state.UsedEvents);
        foreach (MemberState member in state.Members)
        {
            foreach (Input work in member.View.Role is null ? [new Input.Start(_bounds.Options)] : member.Work)
                yield return new Move(new Step(member.View.Id, work), NoMessage, state.UsedEvents);
        }
        for (int place = 0; place < _bounds.Events.Length; place++)
        {
            // Equal events happen in their order, because the other orders give the same states.
            if (IsUsed(place) || (place > 0 && _bounds.Events[place - 1] == _bounds.Events[place] && !IsUsed(place - 1)))
                continue;
            foreach (Step step in StepsFor(place, state))
                yield return new Move(step, NoMessage, state.UsedEvents | (1 << place));
        }

        bool IsUsed(int place) => (state.UsedEvents & (1 << place)) != 0;
    }

    private IEnumerable<Step> StepsFor(int eventPlace, ClusterState state) => _bounds.Events[eventPlace] == EventKind.Duplicate
        ? state.Network.Select(_graph.DeliveryOf)
        : state.Members.SelectMany(
            member => _bounds.InputsFor(eventPlace, member, state.History), static (member, input) => new Step(member.View.Id, input));

    /// <returns>Null if the step has no effect. Whatever could follow it can also happen without it.</returns>
    private ClusterState? Follow(ClusterState state, Move move)
    {
        MemberState before = state.Members[move.Step.MemberId - 1];
        (MemberState after, int[] sent) = _graph.Follow(before, move.Step.Input);
        if (after == before && sent.Length == 0)
            return null;
        MemberState[] members = [.. state.Members];
        members[move.Step.MemberId - 1] = after;
        int[] network = move.Delivered == NoMessage
            ? [.. state.Network, .. sent]
            : [.. state.Network.AsSpan(0, move.Delivered), .. state.Network.AsSpan(move.Delivered + 1), .. sent];
        Array.Sort(network);
        History history = ClusterRules.Check(state.History, before.View, Array.ConvertAll(members, static member => member.View));
        return new ClusterState(members, network, history, move.UsedEvents) { Previous = state, LastStep = move.Step };
    }

    private string Describe(Exception failure, ClusterState state, Step last) => string.Join('\n', [
        failure.Message, $"from {_bounds}, {_bounds.Options}", $"{_start}", "by these steps", .. state.Trace(),
        $"{last.MemberId}: {last.Input}"]);

    /// <param name="Delivered">The place of the message that leaves the network.</param>
    private readonly record struct Move(Step Step, int Delivered, int UsedEvents);
}

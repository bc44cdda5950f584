using Etcd.Protocol.Raft;
using Etcd.RaftChecks.Model;

namespace Etcd.RaftChecks.Exploring;

/// <summary>One state of one member.</summary>
/// <param name="inputs">Lead a new member to this state.</param>
internal sealed class MemberState(Member member, Input[] inputs)
{
    public Input[] Inputs => inputs;

    public MemberView View { get; } = member.View();

    public Input[] Work { get; } = [.. member.Work];

    public int UnsyncedRecords { get; } = member.Disk.Unsynced.Count;

    /// <summary>The results of the inputs that have been tried, with the numbers of the sent messages.</summary>
    public Dictionary<Input, (MemberState Next, int[] Sent)> Results { get; } = [];
}

/// <summary>The states of single members, and the inputs between them. Thousands of a cluster's states share each of them, so Raft runs
/// only once for a state and an input. A node cannot be copied: a new one repeats the inputs.</summary>
internal sealed class MemberGraph(ClusterSetup setup)
{
    private readonly Dictionary<UInt128, MemberState> _states = [];
    private readonly Dictionary<UInt128, int> _messageNumbers = [];
    private readonly List<Step> _deliveries = [];

    public MemberState StateOf(Member member, IEnumerable<Input> inputs)
    {
        UInt128 fingerprint = Fingerprint.Of(member);
        return _states.GetValueOrDefault(fingerprint) ?? (_states[fingerprint] = new MemberState(member, [.. inputs]));
    }

    /// <summary>Equal messages get the same number.</summary>
    public int NumberOf(Message message)
    {
        UInt128 fingerprint = Fingerprint.Of(message);
        if (_messageNumbers.TryAdd(fingerprint, _deliveries.Count))
            _deliveries.Add(new Step(message.To, new Input.Receive(message)));
        return _messageNumbers[fingerprint];
    }

    public Step DeliveryOf(int message) => _deliveries[message];

    /// <summary>Handles an input, and takes the Ready that follows.</summary>
    public (MemberState Next, int[] Sent) Follow(MemberState state, Input input)
    {
        if (state.Results.TryGetValue(input, out (MemberState, int[]) known))
            return known;
        var member = new Member(state.View.Id, setup);
        foreach (Input earlier in state.Inputs)
            member.Handle(earlier);
        List<Input> inputs = [input];
        List<Message> sent = [.. member.Handle(input)];
        while (member.CanTakeReady)
        {
            inputs.Add(new Input.TakeReady());
            sent.AddRange(member.Handle(inputs[^1]));
        }
        return state.Results[input] = (StateOf(member, state.Inputs.Concat(inputs)), [.. sent.Select(NumberOf)]);
    }
}

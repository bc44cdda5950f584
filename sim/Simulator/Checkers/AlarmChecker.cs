using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Simulation.Model;
using Etcd.Simulation.Runs;
using Google.Protobuf;

namespace Etcd.Simulation.Checkers;

/// <summary>The alarms follow the model. They reject exactly the entries that the model rejects, and no call without a reason.</summary>
/// <param name="hasQuotas">A member may report NOSPACE because of its own quota, before the alarm is raised.</param>
internal sealed class AlarmChecker(Findings findings, bool hasQuotas)
{
    private readonly List<Alarms> _states = [Alarms.None];

    /// <summary>Rejections that no state explains yet. A member that is preempted in an entry already acts on the alarm that it
    /// raises, so they are judged with the next state.</summary>
    private readonly List<(IMessage Request, EtcdError Error, string Words)> _doubts = [];

    public Alarms Newest => _states[^1];

    /// <summary>Adds the state after the next entry, and compares it with the alarms of the member that has applied the entry.</summary>
    public void Add(string whose, AlarmRequest? request, IEnumerable<AlarmMember> raised)
    {
        _states.Add(request is null ? Newest : Newest.Execute(request).After);
        if (!Newest.Raised.SequenceEqual(Sort(raised)))
            findings.Add("alarms: wrong state", $"at index {_states.Count - 1}, {whose} has [{string.Join(' ', raised)}], not {Newest}");
        SettleDoubts();
    }

    /// <inheritdoc cref="StateChecker.Continue"/>
    public void Continue(int index, Alarms alarms)
    {
        _states.Clear();
        _states.AddRange(Enumerable.Repeat(alarms, index + 1));
    }

    public void SettleDoubts()
    {
        foreach ((IMessage rejected, EtcdError error, string words) in _doubts)
        {
            if (!Newest.Rejections(rejected).Contains(error))
                findings.Add("alarms: wrong response", words);
        }
        _doubts.Clear();
    }

    /// <summary>Judges how the next entry ends, before it is added.</summary>
    /// <param name="request">Null unless the entry changes keys or leases.</param>
    public void CheckEntry(string whose, IMessage? request, EtcdError? error)
    {
        if (Newest.Rejections(request).FirstOrDefault() != (IsRejection(error) ? error : null))
            findings.Add("alarms: wrong entry", $"with {Newest}, {whose} ends entry {_states.Count} {request} with \"{error?.Message}\"");
    }

    /// <param name="applied">The member's own index when the call reached it. It may reject a write by its own state.</param>
    /// <param name="published">The cluster's index at that time.</param>
    public void CheckCall(string whose, int applied, int published, IMessage request, IMessage? response, EtcdError? error)
    {
        if (Math.Max(applied, published) >= _states.Count)
            return;
        if (request is AlarmRequest call && response is AlarmResponse listed && !Explains(published, call, listed))
            findings.Add("alarms: wrong response", Describe(published));
        // Locks and elections make several requests, whose entries are judged.
        if (!IsRejection(error) || request.Descriptor.File != AlarmRequest.Descriptor.File)
            return;
        bool mayBeOverQuota = hasQuotas && error == EtcdError.NoSpace && Alarms.NeedsSpace(request);
        if (!mayBeOverQuota && !_states.Skip(applied).Any(state => state.Rejections(request).Contains(error)))
            _doubts.Add((request, error!, Describe(applied)));

        string Describe(int first) => $"{whose}: {request.Descriptor.Name} {request} gave {(object?)error?.Message ?? response}; "
            + $"from index {first} on the model has {string.Join(", ", _states.Skip(first).Distinct())}";
    }

    private static bool IsRejection(EtcdError? error) => error == EtcdError.NoSpace || error == EtcdError.Corrupt;

    private static IEnumerable<(AlarmType, ulong)> Sort(IEnumerable<AlarmMember> alarms) =>
        alarms.Select(static alarm => (alarm.Alarm, alarm.MemberID)).Order();

    /// <summary>Whether a state of the call gives the response. If the request changes that state, the next entry has done so.</summary>
    private bool Explains(int first, AlarmRequest request, AlarmResponse response) =>
        Enumerable.Range(first, _states.Count - first).Any(index =>
            _states[index].Execute(request) is var (after, listed) && listed.SequenceEqual(Sort(response.Alarms))
            && (after == _states[index] || _states.ElementAtOrDefault(index + 1)?.Raised.SetEquals(after.Raised) == true));
}

using Etcd.Protocol.Kv;
using Etcd.Protocol.Rpc;
using Etcd.Simulation.Requests;
using Google.Protobuf;
using static Etcd.Protocol.Rpc.AlarmRequest.Types;

namespace ApiResponses;

/// <summary>What the responses so far say about the cluster.</summary>
internal sealed class ObservedState
{
    private readonly SortedDictionary<ByteString, KeyValue> _keys =
        new(Comparer<ByteString>.Create(static (left, right) => left.Span.SequenceCompareTo(right.Span)));

    private readonly Dictionary<string, int> _grantsByRole = [];

    public KnownState Known { get; private set; } = new(1, 0, []);

    public List<AlarmMember> Alarms { get; } = [];

    /// <summary>Revisions that may have deleted a key and put it again. Go's etcd loses that key in a compaction at one.</summary>
    public HashSet<long> UnsafeCompactions { get; } = [];

    public bool IsAuthOn { get; private set; }

    /// <summary>Two kinds of alarms have overlapped since there was none.</summary>
    public bool HadTwoAlarms { get; private set; }

    /// <summary>Go's sort is stable for up to twelve permissions, and a role keeps its order when it shrinks.</summary>
    public bool MayBeUnsorted(string role) => _grantsByRole.GetValueOrDefault(role) > 12;

    public void Observe(Call call, Response response)
    {
        if (response.Messages is [var message] && Responses.HeaderOf(message) is { } header && header.Revision > Known.Revision)
            Known = Known with { Revision = header.Revision };
        if (response.Messages is [RangeResponse range])
        {
            foreach (KeyValue pair in range.Kvs)
                _keys[pair.Key] = pair;
            Known = Known with { Keys = [.. _keys.Values] };
        }
        switch (response.IsOk ? call.Request : null)
        {
            case CompactionRequest compaction:
                Known = Known with { Compacted = compaction.Revision };
                break;
            case TxnRequest txn when Mutator.PartsOf(txn).Any(static part => part is DeleteRangeRequest { RangeEnd.Span: [0] }):
                UnsafeCompactions.Add(Known.Revision);
                break;
            case AuthRoleGrantPermissionRequest grant:
                _grantsByRole[grant.Name] = _grantsByRole.GetValueOrDefault(grant.Name) + 1;
                break;
            case AuthRoleDeleteRequest deletion:
                _grantsByRole.Remove(deletion.Role);
                break;
            case AuthEnableRequest or AuthDisableRequest:
                IsAuthOn = call.Request is AuthEnableRequest;
                break;
            case AlarmRequest { Action: not AlarmAction.Get } change when response.Single<AlarmResponse>().Alarms is [var alarm]:
                Alarms.Remove(alarm);
                if (change.Action == AlarmAction.Activate)
                    Alarms.Add(alarm);
                HadTwoAlarms = Alarms.DistinctBy(static each => each.Alarm).Count() > (HadTwoAlarms ? 0 : 1);
                break;
        }
    }
}

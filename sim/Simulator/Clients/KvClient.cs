using Etcd.Protocol.Errors;
using Etcd.Protocol.Kv;
using Etcd.Server;
using Etcd.Simulation.Cluster;
using Etcd.Simulation.Runs;
using Etcd.Simulation.Scheduling;
using Etcd.Store.Apply;
using Etcd.Store.Backend;
using Etcd.Store.Mvcc;

namespace Etcd.Simulation.Clients;

/// <summary>Reads and writes a few keys, one call at a time, now at this member, now at that, and notes what it saw.</summary>
internal sealed class KvClient(int number, World world)
{
    /// <summary>Few, so that clients meet; in two groups that transactions never join.</summary>
    private static readonly string[] s_keys = ["k/a0", "k/a1", "k/a2", "k/b0", "k/b1", "k/c0"];

    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan s_shortestPause = TimeSpan.FromMilliseconds(1);

    private readonly SimRandom _chance = SimRandom.For(world.Plan.Seed, $"client {number}");
    private readonly SimProcess _process = world.NewClientProcess($"client{number}");
    private readonly List<long> _seenRevisions = [1];
    private readonly Dictionary<string, (string? Value, long Version)> _lastSeen = [];
    private TimeSpan _longestPause;
    private int _values;

    public void Start()
    {
        _longestPause = TimeSpan.FromMilliseconds(_chance.Between(5, 300));
        _process.Soon("client", () => _ = RunAsync());
    }

    private async Task RunAsync()
    {
        while (!world.LoadIsOver)
        {
            SimMember target = world.PickMember(_chance);
            switch (_chance.Below(100))
            {
                case < 30:
                    await CallAsync(target, KvRequest.Of(new KvStep(KvAction.Put, Key(), NewValue())));
                    break;
                case < 38:
                    await CallAsync(target, KvRequest.Of(new KvStep(KvAction.Delete, Key())));
                    break;
                case < 60:
                    await CallAsync(target, KvRequest.Of(new KvStep(KvAction.Get, Key())));
                    break;
                case < 72:
                    await CallAsync(target, CompareAndSet());
                    break;
                case < 80:
                    await CallAsync(target, TwoKeys());
                    break;
                case < 88:
                    await ReadPastAsync(target, serializable: true, revision: 0);
                    break;
                case < 97:
                    await ReadPastAsync(target, serializable: _chance.Chance(5000), _chance.Pick(_seenRevisions));
                    break;
                default:
                    await WriteAndReadPastAsync(target);
                    break;
            }
            await world.PauseAsync(_process, _chance.Between(s_shortestPause, _longestPause));
        }
    }

    private string Key() => _chance.Pick(s_keys);

    private string NewValue() => $"{number}.{++_values}";

    private KvRequest CompareAndSet()
    {
        string key = Key();
        (string? value, long version) = _lastSeen.GetValueOrDefault(key);
        var compare = new KvCompare(key, value, value is not null && _chance.Chance(5000) ? version : null);
        return new KvRequest([compare], [new KvStep(KvAction.Put, key, NewValue())], [new KvStep(KvAction.Get, key)]);
    }

    private KvRequest TwoKeys()
    {
        (string one, string other) = _chance.Chance(5000) ? ("k/a0", "k/a1") : ("k/b0", "k/b1");
        return _chance.Below(3) switch
        {
            0 => KvRequest.Of(new KvStep(KvAction.Get, one), new KvStep(KvAction.Get, other)),
            1 => KvRequest.Of(new KvStep(KvAction.Put, one, NewValue()), new KvStep(KvAction.Put, other, NewValue())),
            _ => KvRequest.Of(new KvStep(KvAction.Delete, one), new KvStep(KvAction.Put, other, NewValue()), new KvStep(KvAction.Get, other)),
        };
    }

    private async Task CallAsync(SimMember target, KvRequest request)
    {
        KvCall call = world.History.Begin(number, request, world.Scheduler.Now);
        CallAnswer<KvResponse> answer = await world.ClientNetwork.CallAsync(_process, target, member => RunAsync(member, request), s_patience);
        world.Note(_process, $"{request} → {answer.Fate} {answer.Value} {answer.Error?.Message}");
        if (answer is { Fate: CallFate.Answered, Value: { } response })
        {
            world.Audit?.Acknowledged(target, request, response);
            call.Answer(response, world.Scheduler.Now);
            Remember(request, response);
        }
        else if (answer.Fate == CallFate.Refused)
        {
            call.Refuse();
        }
    }

    private void Remember(KvRequest request, KvResponse response)
    {
        _seenRevisions.Add(response.Revision);
        IReadOnlyList<KvStep> steps = response.Succeeded ? request.Then : request.Else;
        for (int i = 0; i < steps.Count; i++)
        {
            if (steps[i].Action == KvAction.Get)
                _lastSeen[steps[i].Key] = (response.Replies[i].Value, response.Replies[i].Version);
        }
    }

    private async Task<KvResponse> RunAsync(Member member, KvRequest request)
    {
        if (request.IsReadOnly)
            return await ReadAsync(member, request);
        (RequestKind kind, byte[] bytes) = KvCodec.Encode(request);
        ApplyResult result = await ProposeAsync(member, kind, bytes);
        return KvCodec.Decode(kind, result.Revision, result.TakeBody().Span);
    }

    private static async Task<KvResponse> ReadAsync(Member member, KvRequest request)
    {
        RejectAtLearner(member);
        await member.ReadBarrierAsync(CancellationToken.None);
        if (request is { Then: [{ } only] })
        {
            (IReadOnlyList<KeyValue> found, long revision) = Range(member, KvCodec.EncodeRange(only.Key, null, 0, serializable: false));
            return new KvResponse(true, [found is [{ } pair] ? new KvReply(pair.Value.ToStringUtf8(), pair.Version, pair.ModRevision, 0) : default], revision);
        }
        ApplyResult result = member.Kv.ReadOnlyTxn(KvCodec.EncodeTxn(request));
        if (result.Error is { } refusal)
            throw new EtcdException(refusal);
        return KvCodec.Decode(RequestKind.Txn, result.Revision, result.TakeBody().Span);
    }

    private static (IReadOnlyList<KeyValue> Found, long Revision) Range(Member member, byte[] request)
    {
        if (member.Kv.Range(request, out RangeReply? reply) is { } refusal)
            throw new EtcdException(refusal);
        using (reply)
            return (KvCodec.ReadRange(reply!), reply!.Revision);
    }

    /// <summary>As the API does it: a full disk refuses the write before it is proposed.</summary>
    private async Task<ApplyResult> ProposeAsync(Member member, RequestKind kind, byte[] bytes)
    {
        RejectAtLearner(member);
        if (member.Alarms.HasNoSpace || member.Backend.Health == BackendHealth.OutOfSpace)
            throw new EtcdException(EtcdError.NoSpace);
        ApplyResult result = await member.ProposeAsync(kind, bytes, world.Caller, CancellationToken.None);
        return result.Error is { } refusal ? throw new EtcdException(refusal) : result;
    }

    /// <summary>As the API does it.</summary>
    private static void RejectAtLearner(Member member)
    {
        if (member.Cluster.Current.Find(member.MemberId) is { IsLearner: true })
            throw new EtcdException(EtcdError.NotSupportedForLearner);
    }

    private async Task ReadPastAsync(SimMember target, bool serializable, long revision)
    {
        byte[] request = KvCodec.EncodeRange("k/", "k0", revision, serializable);
        CallAnswer<PastRead> answer = await world.ClientNetwork.CallAsync(
            _process,
            target,
            async member =>
            {
                if (!serializable)
                    await member.ReadBarrierAsync(CancellationToken.None);
                else if (member.Readiness < Readiness.Readable)
                    throw new EtcdException(EtcdError.NotReady);
                (IReadOnlyList<KeyValue> found, long header) = Range(member, request);
                return new PastRead(revision == 0 ? header : revision, header, found);
            },
            s_patience);
        if (answer is { Fate: CallFate.Answered, Value: { } read })
        {
            world.History.Add(read with { Reader = $"client {number} at {target.Name}" });
            _seenRevisions.Add(read.HeaderRevision);
        }
    }

    /// <summary>A transaction that writes a key and also reads an old revision.</summary>
    private async Task WriteAndReadPastAsync(SimMember target)
    {
        long revision = _chance.Pick(_seenRevisions);
        string read = Key();
        KvRequest request = KvRequest.Of(new KvStep(KvAction.Put, "k/c0", NewValue()), new KvStep(KvAction.Get, read));
        byte[] bytes = KvCodec.EncodeTxn(request, revision);
        KvCall call = world.History.Begin(number, KvRequest.Of(request.Then[0]), world.Scheduler.Now);
        CallAnswer<KvResponse> answer = await world.ClientNetwork.CallAsync(
            _process,
            target,
            async member =>
            {
                ApplyResult result = await ProposeAsync(member, RequestKind.Txn, bytes);
                return KvCodec.Decode(RequestKind.Txn, result.Revision, result.TakeBody().Span);
            },
            s_patience);
        if (answer.Fate == CallFate.Refused)
            call.Refuse();
        if (answer is not { Fate: CallFate.Answered, Value: { } response })
            return;
        call.Answer(response with { Replies = [response.Replies[0]] }, world.Scheduler.Now);
        world.History.Add(new PastKeyRead(read, revision, response.Replies[1].Value, $"a transaction of client {number} at {target.Name}"));
    }
}

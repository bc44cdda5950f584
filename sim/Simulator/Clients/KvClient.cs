using Etcd.Protocol.Rpc;
using Etcd.Simulation.Cluster;
using Etcd.Simulation.Runs;
using Etcd.Simulation.Scheduling;
using Google.Protobuf;

namespace Etcd.Simulation.Clients;

/// <summary>Reads and writes a few keys, one call at a time, now at this member, now at that, and notes what it saw.</summary>
internal sealed class KvClient(int number, World world)
{
    /// <summary>Few, so that clients meet; in two groups that transactions never join.</summary>
    private static readonly string[] s_keys = ["k/a0", "k/a1", "k/a2", "k/b0", "k/b1", "k/c0"];

    private static readonly TimeSpan s_shortestPause = TimeSpan.FromMilliseconds(1);

    private readonly SimRandom _chance = SimRandom.For(world.Plan.Seed, $"client {number}");
    private readonly ApiClient _client = new(world, $"client{number}");
    private readonly List<long> _seenRevisions = [1];
    private readonly Dictionary<string, (string? Value, long Version)> _lastSeen = [];
    private TimeSpan _longestPause;
    private int _values;

    public void Start()
    {
        _longestPause = TimeSpan.FromMilliseconds(_chance.Between(5, 300));
        _client.Start(RunAsync);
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
            await _client.PauseAsync(_chance.Between(s_shortestPause, _longestPause));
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
        CallAnswer<KvResponse> answer = await SendAsync(target, KvCodec.ToTxn(request));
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

    /// <summary>One operation without conditions goes as the plain request.</summary>
    private Task<CallAnswer<KvResponse>> SendAsync(SimMember target, TxnRequest txn)
    {
        return (txn is { Compare: [], Success: [var only] } ? only : null) switch
        {
            { RequestPut: { } put } => CallAsync<PutResponse>("KV/Put", put, static got => Of(got.Header, new())),
            { RequestRange: { } get } =>
                CallAsync<RangeResponse>("KV/Range", get, static got => Of(got.Header, new() { ResponseRange = got })),
            { RequestDeleteRange: { } delete } =>
                CallAsync<DeleteRangeResponse>("KV/DeleteRange", delete, static got => Of(got.Header, new() { ResponseDeleteRange = got })),
            _ => CallAsync<TxnResponse>("KV/Txn", txn, KvCodec.Decode),
        };

        static KvResponse Of(ResponseHeader header, ResponseOp response) => new(true, [KvCodec.Reply(response)], header.Revision);

        async Task<CallAnswer<KvResponse>> CallAsync<T>(string method, IMessage request, Func<T, KvResponse> decode)
            where T : class, IMessage, new()
        {
            CallAnswer<T> answer = await _client.CallAsync<T>(method, request, target);
            return new(answer.Fate, answer.Value is null ? null : decode(answer.Value), answer.Error);
        }
    }

    private async Task ReadPastAsync(SimMember target, bool serializable, long revision)
    {
        RangeRequest request = KvCodec.Range("k/", "k0", revision, serializable);
        if ((await _client.CallAsync<RangeResponse>("KV/Range", request, target)).Value is not { Header.Revision: var current } read)
            return;
        world.History.Add(
            new PastRead(revision == 0 ? current : revision, current, read.Kvs) { Reader = $"client {number} at {target.Name}" });
        _seenRevisions.Add(current);
    }

    /// <summary>A transaction that writes a key and also reads an old revision.</summary>
    private async Task WriteAndReadPastAsync(SimMember target)
    {
        long revision = _chance.Pick(_seenRevisions);
        string read = Key();
        KvRequest request = KvRequest.Of(new KvStep(KvAction.Put, "k/c0", NewValue()), new KvStep(KvAction.Get, read));
        KvCall call = world.History.Begin(number, KvRequest.Of(request.Then[0]), world.Scheduler.Now);
        CallAnswer<KvResponse> answer = await SendAsync(target, KvCodec.ToTxn(request, revision));
        if (answer.Fate == CallFate.Refused)
            call.Refuse();
        if (answer is not { Fate: CallFate.Answered, Value: { } response })
            return;
        call.Answer(response with { Replies = [response.Replies[0]] }, world.Scheduler.Now);
        world.History.Add(new PastKeyRead(read, revision, response.Replies[1].Value, $"a transaction of client {number} at {target.Name}"));
    }
}

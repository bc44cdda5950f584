using Etcd.Protocol.Errors;
using Etcd.Protocol.Kv;
using Etcd.Protocol.Rpc;
using Etcd.Simulation.Checkers;
using Etcd.Simulation.Requests;
using Etcd.Simulation.Runs;
using Etcd.Simulation.Scheduling;
using static Etcd.Protocol.Rpc.WatchCreateRequest.Types;

namespace Etcd.Simulation.Clients;

/// <summary>Begins and cancels random watches on one stream. When the stream breaks, it resumes them at another member.</summary>
internal sealed class WatchClient
{
    private const long WholeStream = -1;

    private readonly World _world;
    private readonly ApiClient _client;
    private readonly SimRandom _chance;
    private readonly RandomRequests _requests;
    private readonly List<WatchRecord> _wanted = [];

    // These describe the present stream.
    private readonly Queue<WatchRecord> _requested = new();
    private readonly Dictionary<long, WatchRecord> _created = [];
    private WatchResponse? _fragments;
    private WatchConnection? _stream;

    public WatchClient(int number, World world)
    {
        (_world, _client) = (world, new ApiClient(world, $"watcher{number}"));
        (_chance, _requests) = (_client.Chance, world.NewRequests(_client.Chance));
        _client.Slowness = _chance.OneOf(0, 200, 2000);
    }

    /// <summary>The watches that must get every event in the end.</summary>
    public IEnumerable<WatchRecord> Open => _wanted;

    private long Compacted => _world.States.Model[^1].Compacted;

    public void Start() => _client.Start(async () =>
    {
        int mostWatches = _chance.Magnitude(1, 15), restlessness = _chance.Magnitude(100, 3000);
        while (true)
        {
            await _client.PauseAsync(_chance.Milliseconds(_world.LoadIsOver ? 200 : 1, 500));
            if (_stream is not { IsOpen: true } || (!_world.LoadIsOver && _chance.Chance(restlessness / 8)))
                Connect();
            if (_world.LoadIsOver)
                continue;
            if (_created.Count > 0 && _chance.Chance(restlessness))
                Cancel(_chance.Pick([.. _created.Keys]));
            if (_wanted.Count < mostWatches)
                Begin();
            if (_chance.Chance(2000))
                _stream!.Send(new WatchRequest { ProgressRequest = new WatchProgressRequest() });
        }
    });

    private void Connect()
    {
        _stream?.Close();
        _requested.Clear();
        _created.Clear();
        (_fragments, _stream) = (null, new WatchConnection(_world, _client, _world.PickMember(_chance), Receive));
        _wanted.ForEach(Request);
    }

    private void Begin()
    {
        string[] keys = [.. new[] { _requests.KeyText(), _requests.KeyText() }.Order(StringComparer.Ordinal)];
        (string key, string? end) = _chance.OneOf<(string, string?)>(
            ("k/a0", null), ("k/", "l0"), (keys[0], null), (keys[0], keys[1] + "\0"), (keys[0], "\0"), ("\0", "\0"),
            (keys[_chance.Below(2)], keys[1]));
        long from = _chance.OneOf(0, _requests.Revision(), _requests.Revision(), _world.Log.Last + _chance.Magnitude(1, 63));
        var watch = new WatchRecord($"{_client.Process.Name} of {key}", key, end, _chance.Chance(1500), _chance.Chance(4000))
        {
            WithoutPuts = _chance.Chance(1500),
            From = from,
            Resume = from,
        };
        _wanted.Add(watch);
        _world.Watches.Add(watch);
        Request(watch);
    }

    private void Request(WatchRecord watch)
    {
        var create = new WatchCreateRequest
        {
            Key = KvCodec.Bytes(watch.Key),
            RangeEnd = KvCodec.Bytes(watch.RangeEnd ?? ""),
            StartRevision = watch.Resume,
            PrevKv = watch.WithPrevious,
            ProgressNotify = _chance.Chance(5000),
            Fragment = _chance.Chance(5000),
            WatchId = _chance.Chance(2000) ? _chance.Below(8) : 0,
            Filters = { watch.WithoutPuts ? [FilterType.Noput] : [], watch.WithoutDeletes ? [FilterType.Nodelete] : [] },
        };
        _requested.Enqueue(watch);
        _stream!.Send(new WatchRequest { CreateRequest = create });
    }

    private void Cancel(long id)
    {
        if (_wanted.Remove(_created[id]))
            _stream!.Send(new WatchRequest { CancelRequest = new WatchCancelRequest { WatchId = id } });
    }

    private void Receive(WatchResponse response)
    {
        if (response.Created)
            Created(_requested.Dequeue(), response);
        else if (response.WatchId == WholeStream)
            _created.Values.ToList().ForEach(each => Record(each, response));
        else if (!_created.TryGetValue(response.WatchId, out WatchRecord? watch))
            Fail("response for no watch", response, unless: response.Canceled);
        else if (response.Canceled)
            Canceled(watch, response);
        else if (Join(response) is { } whole)
            Record(watch, whole);
    }

    private WatchResponse? Join(WatchResponse response)
    {
        WatchResponse whole = _fragments ?? response;
        if (_fragments is not null)
            whole.Events.AddRange(response.Events);
        Fail("fragments are mixed", response, unless: whole.WatchId == response.WatchId);
        _fragments = response.Fragment ? whole : null;
        return response.Fragment ? null : whole;
    }

    private void Created(WatchRecord watch, WatchResponse response)
    {
        if (watch.RangeEnd == watch.Key && watch.Key != "\0")
        {
            Fail("empty range accepted", response, unless: response.Canceled);
            _wanted.Remove(watch);
            return;
        }
        if (response.Canceled)
        {
            Fail("rejected", response, unless: response.CancelReason.Contains("duplicate watch ID", StringComparison.Ordinal));
            Request(watch);
            return;
        }
        Fail("id used twice", response, unless: _created.TryAdd(response.WatchId, watch));
        if (watch.From == 0)
            watch.From = watch.Resume = response.Header.Revision + 1;
    }

    private void Record(WatchRecord watch, WatchResponse response)
    {
        watch.Add(response);
        foreach (Event change in response.Events)
        {
            KeyValue[] before = _world.States.Model[^1].At(change.Kv.ModRevision - 1) ?? [];
            new WatchChecker(_world.Log, _world.Findings).CheckPrevious(
                watch, change, before, mayLack: () => change.Kv.ModRevision <= Compacted || _world.BlamesDamage(_stream!.Machine));
        }
        long last = response.Events is [.., var newest] ? newest.Kv.ModRevision : response.Header.Revision;
        Fail("header behind its events", response, unless: response.Header.Revision >= last);
        watch.Resume = Math.Max(watch.Resume, last + 1);
    }

    private void Canceled(WatchRecord watch, WatchResponse response)
    {
        _created.Remove(response.WatchId);
        if (!_wanted.Contains(watch))
        {
            if (response.CompactRevision > 0)
                Connect(); // The request to cancel it is still under way.
            return;
        }
        bool isDamage = response.CancelReason == EtcdError.DatabaseDamaged.Message && _world.BlamesDamage(_stream!.Machine);
        bool isCompacted = response.CompactRevision > watch.Resume && response.CompactRevision <= Compacted;
        Fail("cancelled without need", response, unless: isDamage || isCompacted);
        if (!isCompacted)
        {
            _stream!.Close();
            return;
        }
        watch.Gaps.Add((watch.Resume, response.CompactRevision - 1));
        watch.Resume = response.CompactRevision;
        Request(watch);
    }

    private void Fail(string promise, WatchResponse response, bool unless)
    {
        if (!unless)
            _world.Findings.Add($"watch: {promise}", $"{_client.Process.Name} got {response}");
    }
}

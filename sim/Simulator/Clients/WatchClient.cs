using Etcd.Protocol.Rpc;
using Etcd.Simulation.Checkers;
using Etcd.Simulation.Cluster;
using Etcd.Simulation.Runs;
using Etcd.Simulation.Scheduling;
using Etcd.Store.Watch;

namespace Etcd.Simulation.Clients;

/// <summary>A client with one watch that it resumes where it stopped, at another member, whenever its stream breaks.</summary>
internal sealed class WatchClient
{
    private static readonly TimeSpan s_progressInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_lookInterval = TimeSpan.FromMilliseconds(200);

    private readonly World _world;
    private readonly SimRandom _chance;
    private readonly SimProcess _process;
    private readonly bool _isSlow;
    private WatchFeed? _feed;
    private SimMember? _target;
    private TimeSpan _lastDelivery;
    private readonly bool _probes;
    private int _stream;

    public WatchClient(int number, World world)
    {
        _world = world;
        _chance = SimRandom.For(world.Plan.Seed, $"watcher {number}");
        _process = world.NewClientProcess($"watcher{number}");
        _isSlow = _chance.Chance(3000);
        (string key, string? end) = _chance.Below(4) switch
        {
            0 => ("k/a0", null),
            1 => ("k/a", "k/b"),
            2 => ("k/b", "k/c"),
            _ => ("k/", "l0"),
        };
        Record = new WatchRecord($"watcher {number} of {key}", key, end, _chance.Chance(2000), _chance.Chance(4000))
        {
            From = _chance.Chance(5000) ? 2 : 0,
        };
        Record.Resume = Record.From;
        _probes = number == 0;
        world.Watches.Add(Record);
    }

    public WatchRecord Record { get; private set; }

    public void Start()
    {
        _process.Soon("watcher", Connect);
        _process.After(s_lookInterval, "look", Look);
        _process.After(s_progressInterval, "tick", Tick);
    }

    /// <summary>Now and then the stream breaks, or its member dies.</summary>
    private void Look()
    {
        _process.After(s_lookInterval, "look", Look);
        if (_feed is { IsOpen: true } && !_chance.Chance(_world.LoadIsOver ? 0 : _probes ? 2000 : 100))
            return;
        _feed?.Close();
        Connect();
    }

    private void Tick()
    {
        _process.After(s_progressInterval, "tick", Tick);
        if (_feed is not { IsOpen: true } feed)
            return;
        feed.NotifyProgress();
        if (_chance.Chance(3000))
            feed.RequestProgress();
    }

    private void Connect()
    {
        _feed = null;
        _target = _world.PickMember(_chance);
        if (_target.Running is null)
            return; // Look tries again.
        if (_probes && _world.HighestCompaction > 1)
            BeginAtCompaction();
        int stream = ++_stream;
        _feed = new WatchFeed(_target, response => Carry(stream, response), Pace);
        WatchFlags flags = WatchFlags.ProgressNotify
            | (Record.WithoutDeletes ? WatchFlags.NoDelete : WatchFlags.None)
            | (Record.WithPrevious ? WatchFlags.PreviousKeyValue : WatchFlags.None);
        _feed.Create(Record.Key, Record.RangeEnd, Record.Resume, flags);
    }

    /// <summary>At the oldest revision that is left: deletions are easily forgotten there.</summary>
    private void BeginAtCompaction()
    {
        Record = Record.StartOver(_world.HighestCompaction);
        _world.Watches.Add(Record);
    }

    private TimeSpan Pace() => _isSlow && _chance.Chance(500)
        ? _chance.Between(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(2))
        : _chance.Between(TimeSpan.FromMicroseconds(5), TimeSpan.FromMilliseconds(2));

    /// <summary>Responses of one stream arrive in order.</summary>
    private void Carry(int stream, WatchResponse response)
    {
        TimeSpan now = _world.Scheduler.Now;
        TimeSpan arrival = now + _world.ClientNetwork.Latency();
        _lastDelivery = arrival > _lastDelivery ? arrival : _lastDelivery + TimeSpan.FromTicks(1);
        _process.After(_lastDelivery - now, "watch response", () => Receive(stream, response));
    }

    private void Receive(int stream, WatchResponse response)
    {
        if (stream != _stream)
            return;
        if (response.Created)
        {
            if (Record.From == 0)
                (Record.From, Record.Resume) = (response.Header.Revision + 1, response.Header.Revision + 1);
            if (!response.Canceled)
                return;
        }
        if (response.Canceled)
        {
            Canceled(response);
            return;
        }
        Record.Add(response);
        long last = response.Events.Count > 0 ? response.Events[^1].Kv.ModRevision : response.Header.Revision;
        Record.Resume = Math.Max(Record.Resume, last + 1);
    }

    private void Canceled(WatchResponse response)
    {
        if (response.CancelReason == Protocol.Errors.EtcdError.DatabaseDamaged.Message
            && _world.Members.Exists(static one => one.HasDamage))
        {
            _feed?.Close();
            _feed = null;
            return;
        }
        if (response.CompactRevision == 0)
        {
            _world.Findings.Add("watch: refused", $"{Record.Watcher}: {response.CancelReason}");
            return;
        }
        if (response.CompactRevision <= Record.Resume)
            _world.Findings.Add("watch: cancelled without need", $"{Record.Watcher} wanted {Record.Resume}, compacted was {response.CompactRevision}");
        if (response.CompactRevision > _world.HighestCompaction)
            _world.Findings.Add("watch: cancelled without need", $"{Record.Watcher}: nobody compacted at {response.CompactRevision}");
        Record.Gaps.Add((Record.Resume, response.CompactRevision));
        Record.Resume = response.CompactRevision + 1;
        _feed?.Close();
        _feed = null; // Look connects again.
    }
}

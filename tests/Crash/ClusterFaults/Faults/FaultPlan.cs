using ClusterFaults.Hosts;
using Etcd.Client;

namespace ClusterFaults.Faults;

/// <summary>Chooses faults by a seed and makes them happen; the cluster repairs them afterwards.</summary>
/// <remarks>Plain hosts get only the faults of processes and partitions, and hosts with volatile disks only power cuts.</remarks>
internal sealed class FaultPlan
{
    /// <summary>Enough to make the database's file grow.</summary>
    private const int LargeWrites = 40;

    private readonly TestCluster _cluster;
    private readonly Random _random;
    private readonly (string Name, Func<Task> Strike)[] _kinds;
    private readonly SortedDictionary<string, int> _count = new(StringComparer.Ordinal);
    private int _next;

    public FaultPlan(TestCluster cluster, Random random)
    {
        (_cluster, _random) = (cluster, random);
        _kinds =
        [
            ("leader killed", async () => await OnLeaderAsync(static member => member.Kill())),
            ("member killed", () => OnAnyAsync(static member => member.Kill())),
            ("leader frozen", async () => await OnLeaderAsync(static member => member.Freeze())),
            ("leader cut off", async () => await OnLeaderAsync(CutOff)),
            ("leader cannot send", async () => await OnLeaderAsync(CutSending)),
            ("leader cannot receive", async () => await OnLeaderAsync(CutReceiving)),
            ("two members do not see each other", CutPairAsync),
            ("all killed", KillAllAsync),
            ("leader stopped in order", async () => await OnLeaderAsync(static member => member.StopInOrder())),
        ];
        if (cluster.Members[0].VolatileDisk is not null)
            _kinds = [("power cut of all", () => CutPowerAsync(cluster.Members)), ("power cut of one", () => CutPowerAsync([Any()]))];
        else if (cluster.Members[0].Disk is null)
            _kinds = [.. _kinds, ("member cut off from its clients", () => OnAnyAsync(member => cluster.Network.Cut(member.Host, TestNetwork.Clients)))];
        else
            _kinds = [.. _kinds, ("slow and lossy network", DisturbAsync), ("disk full", FillDiskAsync), ("clock jumps", JumpAsync)];
        _random.Shuffle(_kinds);
    }

    /// <summary>How many kinds there are.</summary>
    public int Kinds => _kinds.Length;

    /// <summary>How many have happened.</summary>
    public int Struck => _next;

    /// <summary>The name of the next fault.</summary>
    public string Next => _kinds[_next % _kinds.Length].Name;

    /// <summary>What happened, and how often.</summary>
    public string Figures => string.Join(", ", _count.Select(static kind => $"{kind.Key} {kind.Value}"));

    /// <summary>Makes the next fault happen and lets it last for a while.</summary>
    public async Task StrikeAsync()
    {
        (string name, Func<Task> strike) = _kinds[_next++ % _kinds.Length];
        _count[name] = _count.GetValueOrDefault(name) + 1;
        await strike();
        await Task.Delay(_random.Next(200, 3500)); // Shorter and longer than an election.
    }

    private async Task OnLeaderAsync(Action<MemberProcess> fault) => fault(await _cluster.LeaderAsync() ?? Any());

    private Task OnAnyAsync(Action<MemberProcess> fault)
    {
        fault(Any());
        return Task.CompletedTask;
    }

    private MemberProcess Any() => _cluster.Members[_random.Next(_cluster.Members.Count)];

    private void CutOff(MemberProcess member)
    {
        CutSending(member);
        CutReceiving(member);
    }

    private void CutSending(MemberProcess member)
    {
        foreach (MemberProcess other in Others(member))
            _cluster.Network.Cut(member.Host, other.Host);
    }

    private void CutReceiving(MemberProcess member)
    {
        foreach (MemberProcess other in Others(member))
            _cluster.Network.Cut(other.Host, member.Host);
    }

    private Task CutPairAsync()
    {
        MemberProcess one = Any(), other = Others(one).First();
        _cluster.Network.Cut(one.Host, other.Host);
        _cluster.Network.Cut(other.Host, one.Host);
        return Task.CompletedTask;
    }

    private Task KillAllAsync()
    {
        foreach (MemberProcess member in _cluster.Members)
            member.Kill();
        return Task.CompletedTask;
    }

    /// <summary>Slow syncs come first, so that the cut finds writes that are not synced.</summary>
    private async Task CutPowerAsync(IReadOnlyList<MemberProcess> hit)
    {
        foreach (MemberProcess member in hit)
            member.VolatileDisk!.Syncs.Delay(TimeSpan.FromMilliseconds(_random.Next(1, 50)));
        await Task.Delay(_random.Next(1000));
        foreach (MemberProcess member in hit)
            Assert.True(member.IsRunning, $"{member.Name} has exited\n{_cluster.Logs}");
        MemberProcess.KillTogether(hit);
        foreach (MemberProcess member in hit)
            member.VolatileDisk!.LosePower();
    }

    private Task DisturbAsync()
    {
        foreach (MemberProcess member in _cluster.Members)
            _cluster.Network.Disturb(member.Host, TimeSpan.FromMilliseconds(_random.Next(10, 60)), _random.Next(0, 6));
        return Task.CompletedTask;
    }

    /// <summary>Takes the room of one member, and writes what would need it.</summary>
    private async Task FillDiskAsync()
    {
        MemberProcess member = Any();
        member.Disk!.Fill();
        using EtcdClient client = _cluster.Connect(member, TimeSpan.FromSeconds(2));
        try
        {
            string large = new('x', 1 << 20);
            for (int i = 0; i < LargeWrites; i++)
                await client.Kv.PutAsync($"large/{i % 2}", large, CancellationToken.None);
        }
        catch (EtcdClientException)
        {
            // It refuses, or has stopped: either is right.
        }
    }

    /// <summary>Each member's clock goes its own way, by up to two hours.</summary>
    private Task JumpAsync()
    {
        foreach (MemberProcess member in _cluster.Members)
            member.Clock!.Set(TimeSpan.FromSeconds(_random.Next(-7200, 7200)));
        return Task.CompletedTask;
    }

    private IEnumerable<MemberProcess> Others(MemberProcess member) => _cluster.Members.Where(other => other != member);
}

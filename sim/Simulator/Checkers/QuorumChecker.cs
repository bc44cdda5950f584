using Etcd.Protocol.Rpc;
using Etcd.Simulation.Clients;
using Etcd.Simulation.Cluster;
using Etcd.Simulation.Runs;
using Etcd.Simulation.Scheduling;
using Etcd.Store.Membership;

namespace Etcd.Simulation.Checkers;

/// <summary>Heals a bare quorum, which must then commit. Each other member is switched off, or keeps its broken links.</summary>
internal sealed class QuorumChecker(World world)
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(60);

    private readonly SimRandom _chance = SimRandom.For(world.Plan.Seed, "quorum");
    private bool _isOver;

    /// <summary>When the load is over, and before everything heals.</summary>
    public void Check()
    {
        ClusterView cluster = world.States.Cluster;
        SimMember[] quorum = [.. world.Members.Where(each => IsFit(each, cluster)).OrderBy(_ => _chance.Next()).Take(cluster.Quorum)];
        if (quorum.Length < cluster.Quorum || quorum.Length == world.Members.Count)
            return;
        world.Network.MendAmong(quorum);
        SimMember[] off =
            [.. world.Members.Except(quorum).Where(each => each is { IsWanted: true, HasDamage: false } && _chance.Chance(6000))];
        foreach (SimMember machine in off)
        {
            machine.StaysOff = true;
            machine.CutPower();
        }
        world.Members.ForEach(static machine => machine.Heal());
        var client = new ApiClient(world, "last client");
        client.Start(() => WriteAsync(client, quorum));
        world.Scheduler.RunUntil(world.Scheduler.Now + s_patience, () => _isOver || world.Findings.All.Count > 0);
        if (!_isOver && !world.States.Cluster.Voters.Select(static voter => voter.Id).SequenceEqual(cluster.ConfState.Voters))
            world.Excuses.Add(Excuse.QuorumChanged);
        else if (!_isOver)
            world.Findings.Add("no progress with a quorum", string.Join("; ", quorum.Select(ClusterRun.Describe)));
        _isOver = true;
        foreach (SimMember machine in off)
            machine.StaysOff = false;
    }

    /// <summary>A member that has never run, or has missed a change of the membership, may need one of the others first.</summary>
    private static bool IsFit(SimMember machine, ClusterView cluster) =>
        machine is { IsWanted: true, HasDamage: false, HasWrongData: false, Running: { } member }
        && cluster.Find(machine.MemberId) is { IsLearner: false, ClientUrls.Count: > 0 }
        && member.Cluster.Current.ConfState.Voters.SequenceEqual(cluster.ConfState.Voters);

    private async Task WriteAsync(ApiClient client, SimMember[] quorum)
    {
        // Listing the alarms takes an entry, and no alarm prevents it.
        while (!_isOver
            && (await client.CallAsync<AlarmResponse>("Maintenance/Alarm", new AlarmRequest(), _chance.Pick(quorum))).Value is null)
            await client.PauseAsync(TimeSpan.FromMilliseconds(200));
        _isOver = true;
    }
}

using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Server;
using Etcd.Simulation.Clients;
using Etcd.Simulation.Cluster;
using Etcd.Simulation.Faults;
using Etcd.Simulation.Network;
using Etcd.Simulation.Scheduling;
using Etcd.Store.Apply;
using Etcd.Store.Auth;
using Google.Protobuf;
using Member = Etcd.Server.Member;

namespace Etcd.Simulation.Runs;

/// <summary>A healthy cluster whose leader hands over, stops, is killed, freezes or is cut off, again and again.</summary>
/// <remarks>No write, read or lease renewal at another member may fail, and each write must raise the revision once.</remarks>
internal sealed class LeaderChangeRun
{
    private const int Rounds = 6;
    private const long LeaseId = 1, LeaseSeconds = 100;

    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(20), s_moment = TimeSpan.FromMilliseconds(60);
    private static readonly FaultKind[] s_kinds =
        [FaultKind.MoveLeader, FaultKind.Restart, FaultKind.Kill, FaultKind.Pause, FaultKind.Isolation];

    private readonly Scheduler _scheduler;
    private readonly SimRandom _chance;
    private readonly VirtualNetwork _network;
    private readonly SimMember[] _members;
    private readonly Findings _findings = new();
    private bool _isUnderLoad;
    private int _runningClients, _puts;

    public LeaderChangeRun(ulong seed, TextWriter? text)
    {
        (_scheduler, _chance) = (new Scheduler(seed, new Trace(text)), SimRandom.For(seed, "healthy cluster"));
        _network = new VirtualNetwork(_scheduler, SimRandom.For(seed, "healthy network"));
        int size = _chance.Chance(3000) ? 5 : 3;
        MemberOptions settings = new() { DataDirectory = "/data", InitialCluster = World.InitialCluster(size), WalSegmentBytes = 64 << 10 };
        _members =
            [.. Enumerable.Range(0, size).Select(i => new SimMember(_scheduler, _network, i, World.For(i, settings), _findings, seed))];
    }

    private bool HasFailed => _findings.All.Count > 0;

    public IReadOnlyList<Finding> Run()
    {
        for (int round = 0; round < Rounds && Heal() is { } leader; round++)
        {
            if (round == 0)
                Grant(leader);
            Change(leader, _chance.Pick(s_kinds));
        }
        if (Heal()?.Running!.Kv.CurrentRevision is { } revision && revision != _puts + 1)
            _findings.Add("leader change: not exactly once", $"{_puts} puts have led to revision {revision}");
        return _findings.All;
    }

    /// <returns>The leader, as soon as all members serve; null after a finding.</returns>
    private SimMember? Heal()
    {
        _network.MendAll();
        _network.Loss = 0;
        foreach (SimMember member in _members)
            member.Heal();
        RunFor(s_moment);
        return RunUntil("all members serve", () => LeaderOf(_members) is not null) ? LeaderOf(_members) : null;
    }

    private void Grant(SimMember leader)
    {
        var grant = new LeaseGrantRequest { ID = LeaseId, TTL = LeaseSeconds };
        leader.Process!.Soon("grant", () => _ = ProposeAsync(leader.Running!, RequestKind.LeaseGrant, grant));
        RunFor(TimeSpan.FromSeconds(1));
    }

    private void Change(SimMember leader, FaultKind kind)
    {
        SimMember[] others = [.. _members.Where(member => member != leader)];
        (SimProcess life, _isUnderLoad) = (leader.Process!, true);
        foreach (SimMember member in others)
        {
            foreach (Func<Member, Task> call in (Func<Member, Task>[])[PutAsync, PutAsync, ReadAsync, RenewAsync])
                member.Process!.Soon("client", () => _ = RepeatAsync(member, call, kind));
        }
        RunFor(_chance.Between(TimeSpan.FromMilliseconds(1), s_moment));
        Hit(leader, others, kind);
        RunUntil($"a new leader after {kind}", () => LeaderOf(others) is not null && (kind != FaultKind.Restart || leader.Process != life));
        RunFor(s_moment);
        _isUnderLoad = false;
        RunUntil("the last responses", () => _runningClients == 0);
        if (life.PausedUntil > _scheduler.Now)
            _scheduler.RunUntil(life.PausedUntil); // Turns that were put off do not come earlier.
    }

    private void Hit(SimMember leader, SimMember[] others, FaultKind kind)
    {
        switch (kind)
        {
            case FaultKind.MoveLeader:
                leader.Process!.Soon("move leader", () => _ = leader.Running!.MoveLeaderAsync(others[0].MemberId, default).AsTask());
                break;
            case FaultKind.Restart:
                leader.Restart();
                break;
            case FaultKind.Kill:
                leader.Kill();
                break;
            case FaultKind.Pause:
                leader.Delays.Pause(TimeSpan.FromSeconds(8));
                break;
            default:
                foreach (SimMember other in others)
                {
                    _network.Cut(leader, other);
                    _network.Cut(other, leader);
                }
                break;
        }
    }

    private async Task RepeatAsync(SimMember machine, Func<Member, Task> call, FaultKind kind)
    {
        _runningClients++;
        try
        {
            while (_isUnderLoad)
            {
                await call(machine.Running!);
                await Task.Delay(_chance.Between(TimeSpan.FromMilliseconds(1), TimeSpan.FromMilliseconds(10)), machine.Clock!);
            }
        }
        catch (Exception failure)
        {
            _findings.Add("leader change: request failed", $"{call.Method.Name} at {machine.Name}, after {kind}: {failure.Message}");
        }
        _runningClients--;
    }

    private Task PutAsync(Member member) => ProposeAsync(member, RequestKind.Put, new PutRequest { Key = KvCodec.Bytes($"k{++_puts}") });

    private static Task ReadAsync(Member member) => member.ReadBarrierAsync(CancellationToken.None).AsTask();

    private static async Task RenewAsync(Member member)
    {
        if (await member.RenewLeaseAsync(LeaseId, CancellationToken.None) != LeaseSeconds)
            throw new EtcdException(EtcdError.LeaseNotFound);
    }

    private static async Task ProposeAsync(Member member, RequestKind kind, IMessage request)
    {
        if ((await member.ProposeAsync(kind, request.ToByteArray(), Identity.None, CancellationToken.None)).Error is { } error)
            throw new EtcdException(error);
    }

    /// <returns>The one among them that all of them follow.</returns>
    private static SimMember? LeaderOf(SimMember[] members) => members.FirstOrDefault(leader =>
        members.All(machine => machine.Running is { IsReady: true } member && member.LeaderId == leader.MemberId));

    private bool RunUntil(string what, Func<bool> holds)
    {
        _scheduler.RunUntil(_scheduler.Now + s_limit, () => HasFailed || holds());
        if (!HasFailed && !holds())
            _findings.Add("leader change: no recovery", $"waited in vain for: {what}");
        return !HasFailed;
    }

    private void RunFor(TimeSpan time) => _scheduler.RunUntil(_scheduler.Now + time);
}

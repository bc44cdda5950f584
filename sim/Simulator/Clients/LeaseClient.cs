using Etcd.Protocol.Rpc;
using Etcd.Simulation.Checkers;
using Etcd.Simulation.Cluster;
using Etcd.Simulation.Runs;
using Etcd.Simulation.Scheduling;

namespace Etcd.Simulation.Clients;

/// <summary>Takes a lease, attaches a key to it, renews it in time or just too late, and then lets it expire or revokes it.</summary>
internal sealed class LeaseClient(int number, World world)
{
    private static readonly TimeSpan s_timeToRenew = TimeSpan.FromSeconds(1.5);

    private readonly SimRandom _chance = SimRandom.For(world.Plan.Seed, $"lease client {number}");
    private readonly ApiClient _client = new(world, $"lessee{number}");
    private int _leases;

    public void Start() => _client.Start(RunAsync);

    private async Task RunAsync()
    {
        while (!world.LoadIsOver)
        {
            if (await GrantAsync() is { } lease && await AttachAsync(lease))
            {
                await KeepAliveAsync(lease);
                if (_chance.Chance(2500))
                    await RevokeAsync(lease);
            }
            await _client.PauseAsync(_chance.Between(TimeSpan.FromMilliseconds(50), TimeSpan.FromSeconds(2)));
        }
    }

    private async Task<LeaseLife?> GrantAsync()
    {
        long id = (number * 1_000_000L) + ++_leases;
        long ttlSeconds = _chance.Between(2, 8);
        TimeSpan invoked = world.Scheduler.Now;
        CallAnswer<LeaseGrantResponse> answer =
            await _client.CallAsync<LeaseGrantResponse>("Lease/LeaseGrant", new LeaseGrantRequest { ID = id, TTL = ttlSeconds });
        if (answer is not { Fate: CallFate.Answered, Value: { } granted })
            return null;
        var lease = new LeaseLife(id, $"l/{number}/{_leases}", TimeSpan.FromSeconds(granted.TTL));
        lease.Renewed(invoked, world.Scheduler.Now);
        world.Leases.Add(lease);
        if (_chance.Chance(5000))
            await AskTimeToLiveAsync(lease);
        return lease;
    }

    private async Task<bool> AttachAsync(LeaseLife lease)
    {
        var put = new PutRequest { Key = KvCodec.Bytes(lease.Key), Value = KvCodec.Bytes("held"), Lease = lease.Id };
        CallAnswer<PutResponse> answer = await _client.CallAsync<PutResponse>("KV/Put", put);
        return lease.KeyIsAttached = answer.Fate == CallFate.Answered;
    }

    private async Task KeepAliveAsync(LeaseLife lease)
    {
        for (int left = _chance.Below(12); left > 0 && !world.LoadIsOver; left--)
        {
            await _client.PauseAsync(_chance.Chance(1500)
                ? lease.Ttl + _chance.Between(TimeSpan.FromMilliseconds(-100), TimeSpan.FromMilliseconds(600))
                : lease.Ttl * _chance.Between(10, 60) / 100);
            CheckCheckpoint(lease);
            TimeSpan invoked = world.Scheduler.Now;
            SimMember target = world.PickMember(_chance);
            bool isInTime = target.Running is { Leases.IsPrimary: true } && invoked + s_timeToRenew < lease.PromisedUntil;
            CallAnswer<LeaseKeepAliveResponse> answer = await _client.CallAsync<LeaseKeepAliveResponse>(
                "Lease/LeaseKeepAlive", new LeaseKeepAliveRequest { ID = lease.Id }, target, 2 * ApiClient.Patience);
            if (answer.Value is { TTL: 0 })
            {
                CheckRemaining(lease, mostSeconds: 0);
                if (isInTime && HasHadQuorumSince(invoked - s_timeToRenew))
                    world.Findings.Add("lease: expired while its renewal waited", $"lease {lease.Id} at {target.Name}, since {invoked}");
                return;
            }
            if (answer.Fate == CallFate.Answered)
                lease.Renewed(invoked, world.Scheduler.Now);
            else
                lease.MayBeRenewed(world.Scheduler.Now + ApiClient.Patience); // It may still be under way.
            if (_chance.Chance(3000))
                await AskTimeToLiveAsync(lease);
        }
    }

    private bool HasHadQuorumSince(TimeSpan moment) => world.Faults.QuorumDisturbedUntil < moment && !world.LoadIsOver
        && world.Members.TrueForAll(machine => machine.Running is not null && machine.LifeBegan < moment);

    /// <summary>Checks that the lease would last as promised if the leader changed at this moment.</summary>
    private void CheckCheckpoint(LeaseLife lease)
    {
        // Any member but the undisputed leader may still have a checkpoint that the log has reset.
        if (world.Leader?.Running is not { Leases.IsPrimary: true } leader
            || !world.Members.TrueForAll(machine => machine.Running?.RaftTerm == leader.RaftTerm))
        {
            return;
        }
        TimeSpan promised = lease.PromisedUntil - world.Scheduler.Now;
        if (leader.Leases.ListCheckpoints().Exists(saved => saved.LeaseId == lease.Id && saved.RemainingSeconds < promised.TotalSeconds))
            world.Findings.Add("lease: checkpoint undoes a renewal", $"lease {lease.Id:x} was promised {promised.TotalSeconds:F3} s more");
    }

    private async Task RevokeAsync(LeaseLife lease)
    {
        lease.RevokeAsked = world.Scheduler.Now;
        await _client.CallAsync<LeaseRevokeResponse>("Lease/LeaseRevoke", new LeaseRevokeRequest { ID = lease.Id });
    }

    private async Task AskTimeToLiveAsync(LeaseLife lease)
    {
        var request = new LeaseTimeToLiveRequest { ID = lease.Id, Keys = true };
        if ((await _client.CallAsync<LeaseTimeToLiveResponse>("Lease/LeaseTimeToLive", request)).Value is { } response)
            CheckRemaining(lease, response.TTL + 1); // It is rounded down.
    }

    private void CheckRemaining(LeaseLife lease, long mostSeconds)
    {
        if (lease.PromisedUntil - world.Scheduler.Now is var promised && promised.TotalSeconds > mostSeconds)
            world.Findings.Add(
                "lease: ended early", $"lease {lease.Id} is said to have at most {mostSeconds} s, and was promised {promised}");
    }
}

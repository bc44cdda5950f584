using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Simulation.Checkers;
using Etcd.Simulation.Cluster;
using Etcd.Simulation.Runs;
using Etcd.Simulation.Scheduling;
using Etcd.Store.Apply;
using Google.Protobuf;
using Member = Etcd.Server.Member;

namespace Etcd.Simulation.Clients;

/// <summary>Takes a lease, attaches a key to it, keeps it alive for a while, then lets it expire or revokes it; again and again.</summary>
internal sealed class LeaseClient(int number, World world)
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(4);

    private readonly SimRandom _chance = SimRandom.For(world.Plan.Seed, $"lease client {number}");
    private readonly SimProcess _process = world.NewClientProcess($"lessee{number}");
    private int _leases;

    public void Start() => _process.Soon("lessee", () => _ = RunAsync());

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
            await world.PauseAsync(_process, _chance.Between(TimeSpan.FromMilliseconds(50), TimeSpan.FromSeconds(2)));
        }
    }

    private async Task<LeaseLife?> GrantAsync()
    {
        long id = (number * 1_000_000L) + ++_leases;
        long ttlSeconds = _chance.Between(2, 8);
        TimeSpan invoked = world.Scheduler.Now;
        CallAnswer<LeaseGrantResponse> answer = await CallAsync(async member =>
            LeaseGrantResponse.Parser.ParseFrom((await ProposeAsync(member, RequestKind.LeaseGrant, new LeaseGrantRequest { ID = id, TTL = ttlSeconds })).Body.Span));
        if (answer is not { Fate: CallFate.Answered, Value: { } granted })
            return null;
        var lease = new LeaseLife(id, $"l/{number}/{_leases}", TimeSpan.FromSeconds(granted.TTL));
        lease.Renewed(invoked, world.Scheduler.Now);
        world.Leases.Add(lease);
        return lease;
    }

    private async Task<bool> AttachAsync(LeaseLife lease)
    {
        var put = new PutRequest { Key = KvCodec.Bytes(lease.Key), Value = KvCodec.Bytes("held"), Lease = lease.Id };
        CallAnswer<ApplyResult> answer = await CallAsync(member => ProposeAsync(member, RequestKind.Put, put));
        return lease.KeyIsAttached = answer.Fate == CallFate.Answered;
    }

    private async Task KeepAliveAsync(LeaseLife lease)
    {
        for (int left = _chance.Below(12); left > 0 && !world.LoadIsOver; left--)
        {
            await world.PauseAsync(_process, lease.Ttl * _chance.Between(10, 60) / 100);
            CheckCheckpoint(lease);
            TimeSpan invoked = world.Scheduler.Now;
            CallAnswer<long> answer = await CallAsync(member => member.RenewLeaseAsync(lease.Id, CancellationToken.None).AsTask());
            if (answer is { Fate: CallFate.Answered, Value: > 0 })
                lease.Renewed(invoked, world.Scheduler.Now);
            else if (answer.Fate == CallFate.Unknown)
                lease.MayBeRenewed(world.Scheduler.Now + s_patience); // It may still be under way.
            else if (answer is { Fate: CallFate.Answered, Value: 0 })
                return;
        }
    }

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
        await CallAsync(member => ProposeAsync(member, RequestKind.LeaseRevoke, new LeaseRevokeRequest { ID = lease.Id }));
    }

    private Task<CallAnswer<T>> CallAsync<T>(Func<Member, Task<T>> call)
    {
        SimMember target = world.PickMember(_chance);
        return world.ClientNetwork.CallAsync(_process, target, call, s_patience);
    }

    private async Task<ApplyResult> ProposeAsync(Member member, RequestKind kind, IMessage request)
    {
        ApplyResult result = await member.ProposeAsync(kind, request.ToByteArray(), world.Caller, CancellationToken.None);
        return result.Error is { } refusal ? throw new EtcdException(refusal) : result;
    }
}

using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Simulation.Clients;
using Etcd.Simulation.Cluster;
using Etcd.Simulation.Runs;
using Etcd.Simulation.Scheduling;
using Etcd.Store.Apply;
using Etcd.Store.Membership;
using Google.Protobuf;

namespace Etcd.Simulation.Rebuilding;

/// <summary>All members of a settled cluster die in the middle of writes, at once or one after the other. One may be cut off.</summary>
internal sealed class Disaster(World world)
{
    /// <summary>Each of these keys is written once.</summary>
    public const string Prefix = "r/";

    private const int Writers = 3;

    private static readonly TimeSpan s_writing = TimeSpan.FromSeconds(3), s_dying = TimeSpan.FromSeconds(3);

    private readonly SimRandom _chance = SimRandom.For(world.Plan.Seed, "disaster");
    private readonly SimProcess _process = world.NewClientProcess("last writer");
    private int _keys;

    public World World => world;

    /// <summary>Those whose disks can be used.</summary>
    public IReadOnlyList<SimMember> Machines { get; } = [.. world.Members.Where(static machine => machine.IsWanted)];

    public ulong ClusterId { get; private set; }

    public IReadOnlyList<StoredMember> Members { get; private set; } = [];

    public List<(string Key, long Revision)> Acknowledged { get; } = [];

    public void Happen()
    {
        foreach (SimMember machine in Machines)
            machine.Heal();
        for (int i = 0; i < Writers; i++)
            _process.Soon("write", () => _ = WriteAsync());
        Scheduler scheduler = world.Scheduler;
        scheduler.RunUntil(scheduler.Now + s_writing);
        Server.Member witness = Machines.Select(static machine => machine.Running).First(static member => member is not null)!;
        (ClusterId, Members) = (witness.ClusterId, witness.Cluster.Current.Members);
        if (_chance.Chance(6000))
            CutOff(_chance.Pick(Machines));
        TimeSpan? together = _chance.Chance(5000) ? _chance.Between(TimeSpan.Zero, s_dying) : null;
        foreach (SimMember machine in Machines)
            world.At(scheduler.Now + (together ?? _chance.Between(TimeSpan.Zero, s_dying)), $"{machine.Name} is lost", () => Lose(machine));
        scheduler.RunUntil(scheduler.Now + s_dying + TimeSpan.FromMilliseconds(100));
    }

    private void CutOff(SimMember lagging)
    {
        foreach (SimMember other in Machines.Where(machine => machine != lagging))
        {
            world.Network.Cut(lagging, other);
            world.Network.Cut(other, lagging);
        }
    }

    private void Lose(SimMember machine)
    {
        machine.IsWanted = false;
        if (_chance.Chance(7000))
            machine.CutPower();
        else
            machine.Kill();
    }

    private async Task WriteAsync()
    {
        while (true)
        {
            string key = $"{Prefix}{++_keys}";
            byte[] put = new PutRequest { Key = KvCodec.Bytes(key), Value = KvCodec.Bytes("last") }.ToByteArray();
            CallAnswer<long> answer = await world.ClientNetwork.CallAsync(
                _process,
                _chance.Pick(Machines),
                async member =>
                {
                    ApplyResult result = await member.ProposeAsync(RequestKind.Put, put, world.Caller, CancellationToken.None);
                    return result.Error is { } refusal ? throw new EtcdException(refusal) : result.Revision;
                },
                TimeSpan.FromMilliseconds(100));
            if (answer.Fate == CallFate.Answered)
                Acknowledged.Add((key, answer.Value));
            await world.PauseAsync(_process, _chance.Between(TimeSpan.FromMilliseconds(1), TimeSpan.FromMilliseconds(50)));
        }
    }
}

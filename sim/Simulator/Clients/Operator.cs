using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Simulation.Cluster;
using Etcd.Simulation.Runs;
using Etcd.Simulation.Scheduling;
using Etcd.Store.Apply;
using Etcd.Store.Mvcc;
using Google.Protobuf;
using Member = Etcd.Server.Member;

namespace Etcd.Simulation.Clients;

/// <summary>Compacts, defragments, compares hashes.</summary>
internal sealed class Operator(World world)
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(4);

    private readonly SimRandom _chance = SimRandom.For(world.Plan.Seed, "operator");
    private readonly SimProcess _process = world.NewClientProcess("operator");

    public void Start()
    {
        var pace = TimeSpan.FromMilliseconds(_chance.Between(300, 4000));
        _process.Soon("operator", () => _ = RunAsync(pace));
    }

    private async Task RunAsync(TimeSpan pace)
    {
        while (!world.LoadIsOver)
        {
            await world.PauseAsync(_process, _chance.Between(pace / 4, pace * 2));
            SimMember target = world.PickMember(_chance);
            switch (_chance.Below(10))
            {
                case < 5:
                    await CompactAsync(target);
                    break;
                case < 7:
                    await CallAsync(target, Defragment);
                    break;
                default:
                    await HashAsync(0, isSettled: false);
                    break;
            }
        }
    }

    /// <summary>Asks every member for its hash, of one revision.</summary>
    /// <param name="revision">0 for the current one of the first.</param>
    /// <param name="isSettled">Nothing is under way any more.</param>
    public async Task HashAsync(long revision, bool isSettled)
    {
        foreach (SimMember target in world.Members.ToArray())
        {
            CallAnswer<KeyValueHash> answer = await CallAsync(target, member =>
                member.Kv.HashKv(revision, out KeyValueHash hash) is { } refusal ? throw new EtcdException(refusal) : Task.FromResult(hash));
            if (answer.Fate != CallFate.Answered)
                continue;
            if (isSettled && target.Running is { } settled)
                world.Hashes.AddSettled(target.Name, settled.Kv.CompactedRevision);
            world.Hashes.Add(target.Name, answer.Value);
            revision = answer.Value.Revision;
        }
    }

    private async Task CompactAsync(SimMember target)
    {
        long revision = Math.Max(1, world.Log.Last - _chance.Below(_chance.Chance(4000) ? 4 : 60));
        world.HighestCompaction = Math.Max(world.HighestCompaction, revision);
        byte[] request = new CompactionRequest { Revision = revision, Physical = _chance.Chance(3000) }.ToByteArray();
        await CallAsync(target, async member =>
        {
            ApplyResult result = await member.ProposeAsync(RequestKind.Compaction, request, world.Caller, CancellationToken.None);
            return result.Error is { } refusal ? throw new EtcdException(refusal) : result.Revision;
        });
    }

    private static async Task<bool> Defragment(Member member)
    {
        await member.DefragmentAsync(CancellationToken.None);
        return true;
    }

    private Task<CallAnswer<T>> CallAsync<T>(SimMember target, Func<Member, Task<T>> call) =>
        world.ClientNetwork.CallAsync(_process, target, call, s_patience);
}

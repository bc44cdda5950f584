using Etcd.Protocol.Rpc;
using Etcd.Server;
using Etcd.Simulation.Clients;
using Etcd.Simulation.Mutations;
using Etcd.Simulation.Runs;
using Etcd.Simulation.Scheduling;
using Etcd.Store.Apply;
using Google.Protobuf;

namespace Etcd.Simulation.Tests.Checkers;

public sealed class HashCheckerTests
{
    private readonly World _world = new(new RunPlan(11, 2, 0, TimeSpan.Zero, [], PlantedBug.None), new Scheduler(1, new Trace(null)))
    {
        Settings = new MemberOptions { DataDirectory = "/data", InitialCluster = World.InitialCluster(2), WalSegmentBytes = 64 << 10 },
    };

    [Fact]
    public void LastRevisionIsCompacted_OneMemberHasRestarted_NothingIsFound()
    {
        _world.Add().Boot(TimeSpan.Zero);
        _world.Add().Boot(TimeSpan.Zero);
        Idle();
        Propose(RequestKind.Put, new PutRequest { Key = KvCodec.Bytes("k") });
        Propose(RequestKind.Compaction, new CompactionRequest { Revision = 2 });
        _world.Members[1].Restart();
        Idle();
        _world.At(_world.Scheduler.Now, "hash", () => _ = new Operator(_world).HashAsync(2, isSettled: true));
        Idle();
        Assert.Empty(_world.Findings.All);
    }

    private void Idle() => _world.Scheduler.RunUntil(_world.Scheduler.Now + TimeSpan.FromSeconds(5));

    private void Propose(RequestKind kind, IMessage request)
    {
        _world.Leader!.Process!.Soon(
            "call", () => _ = _world.Leader.Running!.ProposeAsync(kind, request.ToByteArray(), _world.Caller, default).AsTask());
        Idle();
    }
}

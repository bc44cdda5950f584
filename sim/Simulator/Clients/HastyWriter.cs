using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Simulation.Cluster;
using Etcd.Simulation.Runs;
using Etcd.Simulation.Scheduling;
using Etcd.Store.Apply;
using Etcd.TestKit.Histories;
using Google.Protobuf;
using Member = Etcd.Server.Member;

namespace Etcd.Simulation.Clients;

/// <summary>Writes a key of its own again and again, with deadlines that often pass, and repeats a write when Go's client would.</summary>
/// <remarks>That client tries the next member after a refused connection, and after "deadline exceeded" while its own deadline has not passed:
/// it takes both for a promise that the write did not happen.</remarks>
internal sealed class HastyWriter(int number, World world)
{
    /// <summary>A server's clock may be ahead of the client's by that much when the deadline comes.</summary>
    private static readonly TimeSpan s_ahead = TimeSpan.FromMilliseconds(20);

    private static readonly TimeSpan s_shortest = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan s_usual = TimeSpan.FromMilliseconds(600);

    /// <summary>Longer than a member lets a client wait.</summary>
    private static readonly TimeSpan s_patient = TimeSpan.FromSeconds(15);

    private readonly SimRandom _chance = SimRandom.For(world.Plan.Seed, $"hasty writer {number}");
    private readonly SimProcess _process = world.NewClientProcess($"hasty{number}");

    public void Start() => _process.Soon("hasty writer", () => _ = RunAsync());

    private async Task RunAsync()
    {
        for (int sequence = 1; !world.LoadIsOver; sequence++)
        {
            var write = new HastyWrite($"w/{number}", sequence, world.Scheduler.Now);
            world.HastyWrites.Add(write);
            await WriteAsync(write, world.Scheduler.Now + (_chance.Chance(500) ? s_patient : _chance.Between(s_shortest, s_usual)));
            await world.PauseAsync(_process, _chance.Between(s_shortest, s_usual));
        }
    }

    private async Task WriteAsync(HastyWrite write, TimeSpan deadline)
    {
        var put = new PutRequest { Key = KvCodec.Bytes(write.Key), Value = KvCodec.Bytes(write.Value) };
        while (deadline - world.Scheduler.Now is var left && left > TimeSpan.Zero)
        {
            SimMember target = world.PickMember(_chance);
            TimeSpan early = _chance.Between(TimeSpan.Zero, s_ahead);
            CallAnswer<ApplyResult> answer = await world.ClientNetwork.CallAsync(_process, target, member => PutAsync(member, target, put, left - early), left);
            world.Note(_process, $"put {write.Value} at {target.Name} → {answer.Fate} {answer.Value.Revision} {answer.Error?.Message}");
            if (answer.Fate == CallFate.Answered)
                write.Acknowledge(answer.Value.Revision, world.Scheduler.Now);
            else if (answer.Fate == CallFate.Refused || answer.Error is not null)
                write.Refuse(answer.Fate == CallFate.Refused, world.Scheduler.Now);
            else
                write.GiveUp();
            bool isConnectionRefused = answer is { Fate: CallFate.Refused, Error: null };
            if (!isConnectionRefused && answer.Error != EtcdError.DeadlineExceeded)
                return;
            await world.PauseAsync(_process, s_shortest);
        }
    }

    private async Task<ApplyResult> PutAsync(Member member, SimMember target, PutRequest put, TimeSpan timeout)
    {
        using var deadline = new CancellationTokenSource(timeout > TimeSpan.Zero ? timeout : TimeSpan.FromTicks(1), target.Clock!);
        ApplyResult result = await member.ProposeAsync(RequestKind.Put, put.ToByteArray(), world.Caller, deadline.Token);
        return result.Error is { } refusal ? throw new EtcdException(refusal) : result;
    }
}

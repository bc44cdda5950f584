using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Simulation.Runs;
using Etcd.Simulation.Scheduling;
using Etcd.TestKit.Histories;

namespace Etcd.Simulation.Clients;

/// <summary>Writes a key of its own again and again, with deadlines that often pass, and repeats a write when Go's client would.</summary>
/// <remarks>That client tries the next member after a refused connection, and after "deadline exceeded" while its own deadline has not passed:
/// it takes both for a promise that the write did not happen.</remarks>
internal sealed class HastyWriter(int number, World world)
{
    private static readonly TimeSpan s_shortest = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan s_usual = TimeSpan.FromMilliseconds(600);

    /// <summary>Longer than a member lets a client wait.</summary>
    private static readonly TimeSpan s_patient = TimeSpan.FromSeconds(15);

    private readonly SimRandom _chance = SimRandom.For(world.Plan.Seed, $"hasty writer {number}");
    private readonly ApiClient _client = new(world, $"hasty{number}");

    public void Start() => _client.Start(RunAsync);

    private async Task RunAsync()
    {
        for (int sequence = 1; !world.LoadIsOver; sequence++)
        {
            var write = new HastyWrite($"w/{number}", sequence, world.Scheduler.Now);
            world.HastyWrites.Add(write);
            await WriteAsync(write, world.Scheduler.Now + (_chance.Chance(500) ? s_patient : _chance.Between(s_shortest, s_usual)));
            await _client.PauseAsync(_chance.Between(s_shortest, s_usual));
        }
    }

    private async Task WriteAsync(HastyWrite write, TimeSpan deadline)
    {
        var put = new PutRequest { Key = KvCodec.Bytes(write.Key), Value = KvCodec.Bytes(write.Value) };
        while (deadline - world.Scheduler.Now is var left && left > TimeSpan.Zero)
        {
            CallAnswer<PutResponse> answer = await _client.CallAsync<PutResponse>("KV/Put", put, patience: left);
            if (answer.Fate == CallFate.Answered)
                write.Acknowledge(answer.Value!.Header.Revision, world.Scheduler.Now);
            else if (answer.Fate == CallFate.Refused || answer.Error is not null)
                write.Refuse(answer.Fate == CallFate.Refused, world.Scheduler.Now);
            else
                write.GiveUp();
            bool isConnectionRefused = answer is { Fate: CallFate.Refused, Error: null };
            if (!isConnectionRefused && answer.Error != EtcdError.DeadlineExceeded)
                return;
            await _client.PauseAsync(_chance.Milliseconds(5, 300));
        }
    }
}

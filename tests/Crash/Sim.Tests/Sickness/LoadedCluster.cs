using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Server;
using Etcd.Simulation.Clients;
using Etcd.Simulation.Cluster;
using Etcd.Simulation.Network;
using Etcd.Simulation.Runs;
using Etcd.Simulation.Scheduling;
using Etcd.Store.Apply;
using Etcd.Store.Auth;
using Google.Protobuf;
using Member = Etcd.Server.Member;

namespace Etcd.Simulation.Tests.Sickness;

/// <summary>Three members on the virtual clock. Each has clients of its own, which put and read on a schedule and never retry.</summary>
internal sealed class LoadedCluster
{
    private readonly Scheduler _scheduler = new(1, new Trace(null));
    private readonly Findings _findings = new();
    private readonly List<(SimMember Machine, TimeSpan Began, TimeSpan Took)> _calls = [];
    private int _puts;

    /// <param name="beforeBoot">Called for each machine.</param>
    public LoadedCluster(Func<int, MemberOptions, MemberOptions>? settings = null, Action<SimMember>? beforeBoot = null)
    {
        Network = new VirtualNetwork(_scheduler, SimRandom.For(1, "network")) { Loss = 0 };
        MemberOptions options = new()
        {
            DataDirectory = "/data",
            InitialCluster = World.InitialCluster(3),
            WalSegmentBytes = 1 << 20,
            SnapshotCount = 100_000, // The simulator's snapshots would not wait for a hung disk.
        };
        Members =
        [
            .. Enumerable.Range(0, 3).Select(i =>
                new SimMember(
                    _scheduler, Network, i, settings?.Invoke(i, World.For(i, options)) ?? World.For(i, options), _findings, seed: 1)),
        ];
        foreach (SimMember machine in Members)
        {
            beforeBoot?.Invoke(machine);
            machine.Boot(TimeSpan.Zero);
        }
        Idle(4);
    }

    public VirtualNetwork Network { get; }

    public IReadOnlyList<SimMember> Members { get; }

    public SimMember Leader => Members.Where(static machine => machine.Running is { } member && member.LeaderId == member.MemberId)
        .MaxBy(static machine => machine.Running!.RaftTerm)!;

    public SimMember[] Followers => [.. Members.Where(machine => machine != Leader)];

    public ulong Term => Members.Max(static machine => machine.Running?.RaftTerm ?? 0);

    public List<string> Failures { get; } = [];

    public void Idle(double seconds)
    {
        _scheduler.RunUntil(_scheduler.Now + TimeSpan.FromSeconds(seconds));
        Assert.Empty(_findings.All);
    }

    /// <param name="rate">Puts a second at each member, and as many reads.</param>
    public void Load(double seconds, int rate = 10)
    {
        for (int i = 0; i < seconds * rate; i++)
        {
            foreach (SimMember machine in Members.Where(static machine => machine.Running is { IsReady: true }))
                Call(machine);
            Idle(1.0 / rate);
        }
    }

    public void Call(SimMember machine)
    {
        TimeSpan began = _scheduler.Now;
        machine.Process!.Soon("put", () => _ = MeasureAsync(machine, began, PutAsync));
        machine.Process.Soon("read", () => _ = MeasureAsync(machine, began, static member => member.ReadBarrierAsync(default).AsTask()));
    }

    /// <summary>Runs a call in a member's turn, and the clock until it has ended.</summary>
    public T Ask<T>(SimMember machine, Func<Member, ValueTask<T>> call) => _scheduler.Call(machine, member => call(member).AsTask());

    public void Cut(SimMember one, SimMember other)
    {
        Network.Cut(one, other);
        Network.Cut(other, one);
    }

    public void MoveLeaderTo(SimMember target)
    {
        SimMember leader = Leader;
        leader.Process!.Soon("move", () => _ = leader.Running!.MoveLeaderAsync(target.MemberId, default).AsTask());
        Idle(1);
        Assert.Same(target, Leader);
    }

    /// <summary>Loads the cluster for two more seconds. The clients of these members get all their responses, and quickly.</summary>
    public void AssertQuickAt(params IEnumerable<SimMember> machines)
    {
        const int Seconds = 2, Rate = 10;
        TimeSpan began = _scheduler.Now;
        Load(Seconds, Rate);
        Assert.Empty(Failures);
        Assert.All(machines, machine =>
        {
            TimeSpan[] times = [.. _calls.Where(call => call.Machine == machine && call.Began >= began).Select(static call => call.Took)];
            Assert.Equal(2 * Seconds * Rate, times.Length);
            Assert.InRange(times.Max().TotalMilliseconds, 0, 30);
        });
    }

    /// <summary>Ends all faults. Each put has then raised the revision once.</summary>
    public void AssertEachPutAppliedOnce()
    {
        Network.MendAll();
        Network.Loss = 0;
        foreach (SimMember machine in Members)
            machine.Heal();
        Idle(10);
        Assert.Empty(Failures);
        Assert.All(Members, machine => Assert.Equal(_puts + 1, machine.Running!.Kv.CurrentRevision));
    }

    public IEnumerable<string> ListProblems() => Members.SelectMany(static machine => machine.Running!.Health.Run()
        .SelectMany(result => result.Problems.Select(problem => $"{machine.Name} {problem.Summary}: {problem.Cause}")));

    private async Task PutAsync(Member member)
    {
        byte[] put = new PutRequest { Key = KvCodec.Bytes($"k{++_puts % 100}") }.ToByteArray();
        if ((await member.ProposeAsync(RequestKind.Put, put, Identity.None, CancellationToken.None)).Error is { } error)
            throw new EtcdException(error);
    }

    private async Task MeasureAsync(SimMember machine, TimeSpan began, Func<Member, Task> call)
    {
        try
        {
            await call(machine.Running!);
            _calls.Add((machine, began, _scheduler.Now - began));
        }
        catch (EtcdException failure)
        {
            Failures.Add($"{machine.Name} at {began}: {failure.Message}");
        }
    }
}

using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Server;
using Etcd.Simulation.Clients;
using Etcd.Simulation.Cluster;
using Etcd.Simulation.Network;
using Etcd.Simulation.Scheduling;
using Etcd.Store.Apply;
using Etcd.Store.Auth;
using Etcd.Store.Backend;
using Etcd.Store.Mvcc;
using Google.Protobuf;
using Member = Etcd.Server.Member;

namespace Etcd.Simulation.Runs;

/// <summary>A cluster whose members are restored from the same snapshot, from different ones, or not at all, and start in any order.</summary>
/// <remarks>Members that serve clients must have the same data at the same index; and if all began alike, all must serve.</remarks>
internal sealed class RestoreRun
{
    private const int Snapshots = 3;

    private static readonly TimeSpan s_length = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan s_look = TimeSpan.FromMilliseconds(250);

    private readonly RunPlan _plan;
    private readonly Scheduler _scheduler;
    private readonly SimRandom _chance;
    private readonly VirtualNetwork _network;
    private readonly SimProcess _operator;
    private readonly Findings _findings = new();
    private readonly Dictionary<ulong, (string Member, KeyValueHash Hash)> _servedAtIndex = [];
    private int _puts;

    public RestoreRun(RunPlan plan, TextWriter? text)
    {
        (_plan, _scheduler, _chance) = (plan, new Scheduler(plan.Seed, new Trace(text)), SimRandom.For(plan.Seed, "restore"));
        _network = new VirtualNetwork(_scheduler, SimRandom.For(plan.Seed, "restore network"));
        _operator = new SimProcess(_scheduler, "operator") { Crashed = exception => _findings.Add("simulator", exception.ToString()) };
    }

    public IReadOnlyList<Finding> Run()
    {
        byte[]?[] origins = [null, .. TakeSnapshots()];
        byte[]? common = _chance.Pick(origins);
        byte[]?[] chosen = [.. Enumerable.Range(0, _plan.Members).Select(_ => _chance.Chance(5000) ? common : _chance.Pick(origins))];
        bool areAlike = chosen.Distinct().Count() == 1, isWritten = _chance.Chance(5000);
        SimMember[] members = [.. chosen.Select((origin, i) => Start(i, origin, areAlike))];
        SimMember restarted = _chance.Pick(members);
        _operator.After(_chance.Between(TimeSpan.FromSeconds(1), s_length / 3), "restart", restarted.Restart);
        for (TimeSpan end = _scheduler.Now + s_length; _scheduler.Now < end && _findings.All.Count == 0;)
        {
            RunFor(s_look);
            foreach (SimMember member in members.Where(static member => member.Running is { IsReady: true }))
            {
                Compare(member);
                if (isWritten)
                    Put(member);
            }
        }
        if (areAlike && members.FirstOrDefault(static member => member.Running is not { IsReady: true, Alarms.HasCorrupt: false }) is { } idle)
            _findings.Add("restore: no service", $"all members began with the same data, and {idle.Name} does not serve");
        return _findings.All;
    }

    private List<byte[]> TakeSnapshots()
    {
        SimMember source = Add(_plan.Members, $"m{_plan.Members}={World.PeerUrl(_plan.Members)}");
        source.Boot(TimeSpan.Zero);
        RunFor(TimeSpan.FromSeconds(1));
        List<byte[]> snapshots = [];
        for (int i = 0; i < Snapshots; i++)
        {
            for (int puts = _chance.Between(1, 4); puts > 0; puts--)
                Put(source);
            RunFor(s_look);
            source.Process!.Soon("snapshot", () => snapshots.Add(Copy(source.Running!.Backend)));
            RunFor(s_look);
        }
        source.Kill();
        return snapshots;
    }

    private static byte[] Copy(ReadOnlyBackend backend)
    {
        using BackendSnapshot snapshot = backend.OpenSnapshot();
        byte[] database = new byte[snapshot.Length];
        for (int at = 0; at < database.Length;)
            at += snapshot.Read(database.AsSpan(at));
        return database;
    }

    private SimMember Start(int machine, byte[]? origin, bool areAlike)
    {
        SimMember member = Add(machine, World.InitialCluster(_plan.Members));
        member.HasWrongData = !areAlike;
        if (origin is not null)
            member.Restore(origin);
        member.Boot(_chance.Between(TimeSpan.FromMilliseconds(1), _chance.Chance(3000) ? s_length / 3 : s_look));
        return member;
    }

    private SimMember Add(int machine, string cluster)
    {
        var settings = new MemberOptions { DataDirectory = "/data", InitialCluster = cluster, WalSegmentBytes = 64 << 10 };
        return new SimMember(_scheduler, _network, machine, World.For(machine, settings), _findings, _plan.Seed);
    }

    private void Compare(SimMember machine)
    {
        Member member = machine.Running!;
        if (member.Kv.HashKv(0, out KeyValueHash hash) is not null || _servedAtIndex.TryAdd(member.AppliedIndex, (machine.Name, hash)))
            return;
        if (_servedAtIndex[member.AppliedIndex] is var other && other.Hash != hash)
            _findings.Add("restore: different data served", $"at index {member.AppliedIndex}, {machine.Name} has {hash} and {other.Member} has {other.Hash}");
    }

    private void Put(SimMember machine)
    {
        Member member = machine.Running!;
        byte[] request = new PutRequest { Key = KvCodec.Bytes($"k{++_puts}") }.ToByteArray();
        machine.Process!.Soon("put", () => _ = PutAsync(member, request));
    }

    private static async Task PutAsync(Member member, byte[] request)
    {
        try
        {
            await member.ProposeAsync(RequestKind.Put, request, Identity.None, CancellationToken.None);
        }
        catch (EtcdException)
        {
            // The leader has exited, or this member has.
        }
    }

    private void RunFor(TimeSpan time) => _scheduler.RunUntil(_scheduler.Now + time);
}

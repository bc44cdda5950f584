using Etcd.Archive.Format;
using Etcd.Archive.Reading;
using Etcd.Archive.Recovery;
using Etcd.Encryption;
using Etcd.Restoring.Job;
using Etcd.Server;
using Etcd.Server.Archiving;
using Etcd.Simulation.Archiving;
using Etcd.Simulation.Checkers;
using Etcd.Simulation.Clock;
using Etcd.Simulation.Cluster;
using Etcd.Simulation.Network;
using Etcd.Simulation.Runs;
using Etcd.Simulation.Scheduling;
using Etcd.TestKit.Disks;
using Etcd.TestKit.Keys;

namespace Etcd.Simulation.Forking;

/// <summary>Two sites that share only an archive: the first goes dark, the second replaces it, and the first returns.</summary>
internal sealed class ForkRun
{
    private const int FirstMembers = 3, SecondSite = 9;
    private const string SnapshotPath = "/snapshot.db";

    private readonly ForkPlan _plan;
    private readonly Scheduler _scheduler;
    private readonly SimRandom _chance;
    private readonly SimBucket _bucket;
    private readonly ForkChecker _checker;
    private readonly Findings _findings = new();
    private readonly Site _first = new("the first site"), _second = new("the second site");

    public ForkRun(ForkPlan plan, TextWriter? text = null)
    {
        (_plan, _scheduler, _chance) = (plan, new Scheduler(plan.Seed, new Trace(text)), SimRandom.For(plan.Seed, "sites"));
        var service = new SimProcess(_scheduler, "bucket") { Crashed = exception => _findings.Add("simulator", exception.ToString()) };
        _bucket = new SimBucket(service, SimRandom.For(plan.Seed, "bucket"));
        _checker = new ForkChecker(_bucket.Objects, _findings, () => Pass(1));
    }

    private IKeySource[] KeySources => _plan.Encrypts ? [new MemoryKeySource()] : [];

    public IReadOnlyList<Finding> Run()
    {
        var network = new VirtualNetwork(_scheduler, SimRandom.For(_plan.Seed, "first network"));
        for (int i = 0; i < FirstMembers; i++)
            _first.Machines.Add(NewMachine(network, i, Settings(FirstMembers, bucketClient: i), _plan.Seed));
        _first.Boot();
        _checker.ExpectNoFork(_first, seconds: _chance.Between(15, 30));
        CutOffFromArchive(static _ => true);
        if (!_plan.KeepsRunning)
            _first.CutPower();
        Pass(15);
        StartSecond();
        _checker.ExpectNoFork(_second, _plan.AwaySeconds);

        CutOffFromArchive(static _ => false);
        _first.Boot();
        if (_plan.IsFenced)
            CheckFenceAndLiftIt();
        if (_plan.Kind == ForkKind.Copied)
            _checker.ExpectNoFork(_first, seconds: 70);
        else
            CheckForkAndEndIt();
        return [.. _findings.All.Select(finding => finding with { Words = $"{finding.Words}; {_plan}" })];
    }

    private static void Copy(CrashDisk from, CrashDisk to, string folder)
    {
        to.CreateDirectory(folder);
        foreach (string path in from.List(folder).Select(name => Path.Combine(folder, name)))
        {
            if (from.DirectoryExists(path))
                Copy(from, to, path);
            else
                to.Install(path, from.ReadAllBytes(path));
        }
    }

    private void CheckFenceAndLiftIt()
    {
        // One member can learn of the fence only from its peers.
        int blind = _chance.Between(0, FirstMembers);
        CutOffFromArchive(machine => machine == blind);
        if (_plan.KeepsRunning)
        {
            _checker.ExpectFence(_first);
            Pass(1);
        }
        _checker.ExpectWrites(_first, areTaken: false);
        _checker.ExpectArchived(_second);

        CutOffFromArchive(static _ => true);
        RestartFirst();
        _checker.ExpectWrites(_first, areTaken: false);
        SimMember asked = _chance.Pick(_first.Machines);
        asked.Process!.Soon("unfence", () => _ = asked.Running!.UnfenceAsync(CancellationToken.None));
        Pass(2);
        CutOffFromArchive(static _ => false);
        RestartFirst();
    }

    private void CheckForkAndEndIt()
    {
        _checker.ExpectFork(_first, _second);
        _checker.ExpectWrites(_first, areTaken: true);
        _checker.ExpectWrites(_second, areTaken: true);
        (_plan.FirstStays ? _second : _first).CutPower();
        _checker.ExpectForkToEnd(_plan.FirstStays ? _first : _second);
    }

    private void StartSecond()
    {
        var network = new VirtualNetwork(_scheduler, SimRandom.For(_plan.Seed, "second network"));
        SimMember machine = NewMachine(network, 0, Settings(members: 1, SecondSite), _plan.Seed + 1), origin = _first.Machines[0];
        Timeline old = Restored.Timelines(_bucket.Objects)[^1];
        if (_plan.Kind is ForkKind.Forced or ForkKind.Recovered or ForkKind.RestoredInPlace)
        {
            origin.CutPower();
            _first.Machines.Remove(origin);
            machine.TakeOver(origin);
        }
        else if (_plan.Kind is ForkKind.TakenOver or ForkKind.Copied)
        {
            Copy((CrashDisk)origin.Disk, (CrashDisk)machine.Disk, origin.Options.MemberDirectory);
            machine.Options.Archive.IdentifyFolder = static _ => SecondSite;
            machine.Options.Archive.TakeOver = _plan.Kind == ForkKind.TakenOver ? Claim.CodeOf(old.End.Head) : "";
        }
        else if (_plan.Kind == ForkKind.FromSnapshot)
        {
            ((CrashDisk)machine.Disk).Install(SnapshotPath, ((CrashDisk)origin.Disk).ReadAllBytes(origin.Options.DatabasePath));
        }
        machine.ForcesNewCluster = _plan.Kind is ForkKind.Forced or ForkKind.TakenOver or ForkKind.Copied;
        if (!machine.ForcesNewCluster)
            Restore(machine);
        machine.JumpClock(_plan.Skew);
        _second.Machines.Add(machine);
        _second.Boot();
        Pass(_plan.Kind == ForkKind.TakenOver ? 5 : 0); // The code counts only until the first site writes again.
    }

    private void Restore(SimMember machine)
    {
        using var keys = new Keyring(KeySources, random: _chance.Bytes);
        string data = machine.Options.DataDirectory;
        RestoreSource source = _plan.Kind switch
        {
            ForkKind.Recovered => SurvivorSource.InPlace(machine.Disk, data, "", keys, default) with { Archive = _bucket.Objects },
            ForkKind.FromSnapshot => new SnapshotSource(SnapshotPath) { SkipsHashCheck = true, Archive = _bucket.Objects },
            _ => new ArchiveMoment(_bucket.Objects, new RecoveryTarget()),
        };
        var request = new RestoreJobRequest(source, data, NewMembers.Alone(machine.Name, machine.Options.PeerUrls, token: "restored"))
        {
            Fencing = _plan.SparesFirst ? Fencing.None : default,
            ComparesOldData = _plan.Kind == ForkKind.RestoredInPlace,
            DiscardsLaterWrites = true,
            AssumesSilentArchive = true,
        };
        using var job = new RestoreJob(request, machine.Disk, keys, new StoppedClock(SimClock.Start + _scheduler.Now));
        job.PrepareAsync(default).GetAwaiter().GetResult();
        job.FenceAsync(default).GetAwaiter().GetResult();
        job.Complete();
    }

    private MemberOptions Settings(int members, int bucketClient) => new()
    {
        DataDirectory = "/data",
        InitialCluster = World.InitialCluster(members),
        WalSegmentBytes = 64 << 10,
        SnapshotCount = (ulong)_chance.Between(10, 400),
        SnapshotCatchUpEntries = 5,
        Archive = new ArchiveOptions { Store = _bucket.For(bucketClient), Retention = TimeSpan.FromSeconds(45) },
    };

    private SimMember NewMachine(VirtualNetwork network, int number, MemberOptions settings, ulong seed) =>
        new(_scheduler, network, number, World.For(number, settings), _findings, seed) { KeySources = () => KeySources };

    private void CutOffFromArchive(Func<int, bool> ofFirstSite) =>
        _bucket.IsUnreachable = (machine, _) => machine != SecondSite && ofFirstSite(machine);

    private void RestartFirst()
    {
        _first.CutPower();
        _first.Boot();
    }

    private void Pass(int seconds)
    {
        for (; seconds > 0; seconds--)
        {
            if (!_plan.IsIdle)
            {
                _first.Write();
                _second.Write();
            }
            _scheduler.RunUntil(_scheduler.Now + TimeSpan.FromSeconds(1));
        }
    }
}

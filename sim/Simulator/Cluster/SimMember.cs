using Etcd.Certificates.Errors;
using Etcd.Encryption;
using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Restoring.Offline.Restore;
using Etcd.Server;
using Etcd.Server.Boot;
using Etcd.Server.Lifecycle;
using Etcd.Server.Peers;
using Etcd.Simulation.Checkers;
using Etcd.Simulation.Clock;
using Etcd.Simulation.Disks;
using Etcd.Simulation.Managed;
using Etcd.Simulation.Network;
using Etcd.Simulation.Pods;
using Etcd.Simulation.Runs;
using Etcd.Simulation.Scheduling;
using Etcd.TestKit.Disks;

namespace Etcd.Simulation.Cluster;

/// <summary>One machine: a disk that outlives processes, and the member that runs on it, if one does.</summary>
internal sealed class SimMember
{
    private static readonly TimeSpan s_supervisorPause = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan s_laterBoot = TimeSpan.FromSeconds(1), s_longestStop = TimeSpan.FromSeconds(1);

    private readonly Scheduler _scheduler;
    private readonly MemberOptions _options;
    private readonly Findings _findings;
    private readonly VirtualNetwork _network;
    private readonly SimProcess _machine;
    private readonly SimRandom _keyChance;
    private SimClock? _clock;
    private CancellationTokenSource? _stop;
    private TimeSpan _resignedAt;
    private bool _bootIsPlanned;
    private bool _hasStarted;

    /// <summary>The last run got as far as its peer port.</summary>
    private bool _hasOpened;
    private int _lives;

    public SimMember(Scheduler scheduler, VirtualNetwork network, int number, MemberOptions options, Findings findings, ulong seed)
    {
        (_scheduler, _network, _options, _findings, Number) = (scheduler, network, options, findings, number);
        network.Add(this);
        Promises = new PromiseChecker(options.Name, findings);
        Chance = SimRandom.For(seed, $"machine {number}");
        _keyChance = SimRandom.For(seed, $"keys of machine {number}");
        Skew = TimeSpan.FromMilliseconds(Chance.Between(-3000, 3000));
        Drive = new Drive(Chance);
        _machine = new SimProcess(scheduler, $"machine{number}")
        {
            Crashed = exception => findings.Add("simulator", exception.ToString()),
            IsOutside = true,
        };
        Delays = new MachineDelays(this, scheduler, _machine);
    }

    /// <inheritdoc cref="World.Reached"/>
    public List<string>? Reached { get; init; }

    public int Number { get; }

    public string Name => _options.Name;

    public SimRandom Chance { get; }

    public Drive Drive { get; }

    public CrashDisk Disk => Drive.Files;

    public MachineDelays Delays { get; }

    /// <summary>Of the current run; null while nothing runs.</summary>
    public SimExecutor? Executor { get; private set; }

    /// <summary>For the next start.</summary>
    public MemberOptions Options => _options;

    /// <summary>What <see cref="Vary"/> gave the last start.</summary>
    public MemberOptions? StartOptions { get; private set; }

    public LogLevel LogLevel { get; init; } = LogLevel.Info;

    /// <summary>The operator's keys for the next start; none leaves the member's files plain.</summary>
    public Func<IReadOnlyList<IKeySource>> KeySources { get; set; } = static () => [];

    /// <summary>Changes the settings for one start.</summary>
    public Func<MemberOptions, MemberOptions> Vary { get; init; } = static options => options;

    /// <summary>Null outside a <see cref="World"/>.</summary>
    public Witness? Witness { get; set; }

    /// <inheritdoc cref="SimClock.Speed"/>
    public int ClockSpeed { get; init; } = 100;

    /// <summary>The data keys of the last run.</summary>
    public Keyring Keys { get; private set; } = Keyring.None;

    /// <summary>Each start is one of Go's etcd or of ours, by chance.</summary>
    public bool MayRunGo { get; init; }

    /// <summary>Only releases of Go's etcd that have a v2 store may run here.</summary>
    public bool NeedsV2 { get; init; } = true;

    /// <summary>Null while ours runs.</summary>
    public GoPeer? AsGo { get; private set; }

    /// <summary>The next start has <c>--force-new-cluster</c>.</summary>
    public bool ForcesNewCluster { get; set; }

    /// <summary>Null without <c>--ca-dir</c>.</summary>
    public ManagedMachine? Managed { get; set; }

    /// <summary>Null without <c>--statefulset</c>.</summary>
    public SimPod? Pod { get; set; }

    /// <inheritdoc cref="SimProcess.Carrier"/>
    public SimCarrier? Carrier { get; init; }

    /// <summary>Why the last start failed; null if it did not.</summary>
    public Exception? BootFailure { get; private set; }

    /// <summary>How far the machine's time of day is off.</summary>
    public TimeSpan Skew { get; private set; }

    /// <summary>Null while no member runs.</summary>
    public Member? Running { get; private set; }

    /// <summary>The clock of <see cref="Process"/>; null while nothing runs.</summary>
    public TimeProvider? Clock => _clock;

    /// <summary>The life of <see cref="Running"/>; its turns are the member's.</summary>
    public SimProcess? Process { get; private set; }

    /// <summary>The network as <see cref="Process"/> sees it; null while nothing runs.</summary>
    public PeerPort? Port => Ports?.Port;

    /// <summary>Of the current run; null while nothing runs.</summary>
    public SimPorts? Ports { get; private set; }

    public VirtualNetwork Network => _network;

    public TimeSpan LifeBegan { get; private set; }

    /// <summary>Where this life has asked for the members, and a fault has kept the last response from it.</summary>
    public HashSet<string> SilentUrls { get; } = [];

    /// <summary>Raised for each run once its member has started.</summary>
    public event Action<SimMember>? Started;

    /// <summary>Raised at the end of each run and of each life.</summary>
    public event Action<SimMember>? Ended;

    /// <summary>Whether it is to be started again after it ended. Off when it was removed from the cluster.</summary>
    public bool IsWanted { get; set; } = true;

    /// <summary>It does not start for a while, but will return.</summary>
    public bool StaysOff { get; set; }

    public bool Answers(string peerUrl) => _options.PeerUrls.Contains(peerUrl);

    /// <summary>A client or the leader asked for its removal: it may stop for that reason.</summary>
    public bool IsBeingRemoved { get; set; }

    /// <summary>Its disk was wiped, or holds other data than those of the others: it may refuse to run.</summary>
    public bool HasWrongData { get; set; }

    /// <summary>One of its files was damaged: it may stop for a repair, or refuse to run if that was its log.</summary>
    public bool HasDamage { get; set => (field, WasDamaged) = (value, WasDamaged || value); }

    /// <summary>Damage may remain in a file that the member has not read yet.</summary>
    public bool WasDamaged { get; private set; }

    /// <summary>Of the last member that ran here; 0 before the first.</summary>
    public ulong MemberId { get; private set; }

    public PromiseChecker Promises { get; private set; }

    /// <summary>A member that has company may show entries that a crash then takes from its log.</summary>
    private bool MayServeAhead => StartOptions is { ServesAheadOfDisk: true } && _network.Machines > 1;

    public void Boot(TimeSpan after)
    {
        if (_bootIsPlanned || Process is not null || !IsWanted || StaysOff)
            return;
        _bootIsPlanned = true;
        _machine.After(after, "boot", () =>
        {
            _bootIsPlanned = false;
            if (Process is null && IsWanted && !StaysOff)
                StartLife();
        });
    }

    /// <summary>kill -9.</summary>
    public void Kill()
    {
        EndLife();
        Disk.EndProgram();
    }

    /// <summary>kill -9 in the middle of a turn, whose rest has no effect.</summary>
    public void KillInTurn()
    {
        Drive.SwitchOffForKill();
        SimProcess life = Process!;
        life.Die();
        _machine.After(TimeSpan.Zero, "the process ends", () =>
        {
            if (Process == life)
                EndOfBrokenDisk();
        });
    }

    /// <summary>What was not synced is kept, lost or garbled.</summary>
    public void CutPower()
    {
        EndLife();
        Drive.LosePower(_options.LogDirectory);
    }

    public void Restart()
    {
        if (Process is { } process)
            process.Soon("stop", () => _stop?.Cancel());
    }

    /// <summary>The machine gets an empty disk, and keeps its flags. Unless it is a pod, it also keeps its certificates.</summary>
    public void Wipe()
    {
        EndLife();
        CrashDisk old = Disk;
        Drive.Wipe();
        if (Managed is not null && Pod is null)
            Drive.Copy(old, ManagedMachine.Layout.Root);
        HasWrongData = true;
        ForgetPromises();
    }

    /// <summary>Its later lives need not keep the vote and the revision of the earlier ones.</summary>
    private void ForgetPromises() => Promises = new PromiseChecker(Name, _findings);

    /// <summary>Before the first start: the disk gets the files that another machine has at this moment.</summary>
    public void CopyDiskOf(SimMember original)
    {
        using IDisposable quiet = original.Drive.HoldFaults();
        foreach (string folder in new[] { _options.DataDirectory, ManagedMachine.Layout.Root }.Where(original.Disk.DirectoryExists))
            Drive.Copy(original.Disk, folder);
    }

    /// <summary>Before the first start: this is the same machine as one of an earlier run.</summary>
    public void TakeOver(SimMember old) => (Drive.Files, Skew, WasDamaged, _hasStarted) = (old.Disk, old.Skew, old.WasDamaged, true);

    /// <summary><c>etcdutl snapshot restore</c>, before the first start.</summary>
    public void Restore(byte[] database)
    {
        const string Path = "/snapshot.db";
        using (IFile file = Disk.OpenFile(Path, FileOpenMode.Truncate))
            file.Write(0, database);
        var request = new RestoreRequest
        {
            SnapshotPath = Path,
            SkipsHashCheck = true,
            DataDirectory = _options.DataDirectory,
            Name = Name,
            PeerUrls = _options.PeerUrls,
            InitialCluster = _options.InitialCluster,
            InitialClusterToken = _options.InitialClusterToken,
        };
        new SnapshotRestore(Disk, request, new SimClock(_machine), Logger.None).RunAsync(CancellationToken.None).GetAwaiter().GetResult();
    }

    /// <summary>Leaves so much free room on the disk; null: enough again.</summary>
    public void LimitDisk(long? freeBytes)
    {
        Drive.Limit(freeBytes);
        if (freeBytes is null)
            Boot(s_laterBoot); // If it did not start for want of room.
    }

    public void JumpClock(TimeSpan by)
    {
        Skew += by;
        _clock?.Skew = Skew;
    }

    /// <summary>Every fault ends.</summary>
    public void Heal()
    {
        Drive.Heal();
        Delays.EndAll();
        Boot(TimeSpan.FromMilliseconds(10));
    }

    private void StartLife()
    {
        var process = new SimProcess(_scheduler, $"{Name}.{++_lives}")
        {
            Crashed = OnCrash,
            AfterTurn = LookAfter,
            Carrier = Carrier,
            Witness = Witness,
        };
        Process = process;
        AsGo?.LeaveFiles(this);
        AsGo = MayRunGo && Chance.Chance(4000) ? new GoPeer(Name, _findings) { HasV2Store = NeedsV2 || Chance.Chance(5000) } : null;
        LifeBegan = _scheduler.Now;
        SilentUrls.Clear();
        process.Soon("start", () => _ = RunAsync(process));
    }

    /// <summary>One life of the program. It is the only place that calls the product's lifecycle.</summary>
    private async Task RunAsync(SimProcess process)
    {
        (_clock, _stop) = (new SimClock(process) { Skew = Skew, Speed = ClockSpeed }, new CancellationTokenSource());
        var log = new Logger(new SimLogSink(process, Reached), LogLevel, _clock);
        MemberOptions options = Vary(_options with { ForceNewCluster = _options.ForceNewCluster || ForcesNewCluster });
        StartOptions = options;
        Action<string> used = new LayoutChecker(options, _findings).Check;
        var files = new ForgetfulDisk(Disk, Managed is null ? used : used + Managed.Used)
        {
            ReportedFreeBytes = () => Drive.FreeBytes,
            Compresses = () => Drive.MayCompress,
        };
        try
        {
            IDeployment deployment = Pod?.Deploy(files, options, _clock, log) ?? Managed?.Deploy(files, options, _clock, log)
                ?? new PlainDeployment(options);
            Exited(await new MemberRunner(deployment, run => NewPorts(run, process), files, _clock, log).RunAsync(_stop.Token));
        }
        catch (Exception exception)
        {
            OnCrash(exception); // Nothing awaits this method.
        }
    }

    private SimPorts NewPorts(MemberRun run, SimProcess process)
    {
        (Executor, _hasOpened) = (new SimExecutor(process), false);
        return Ports = new SimPorts(run, new PeerPort(_network, this, process), new PeerLine(_network, this, process))
        {
            Complete = Complete,
            PeerPortOpened = OnStarted,
            Resigned = () => _resignedAt = _scheduler.Now,
            Closed = OnClosed,
        };
    }

    private MemberOptions Complete(MemberOptions setup)
    {
        Keys = new Keyring(KeySources(), random: _keyChance.Bytes);
        setup = setup with { Executor = Executor!, Keys = Keys };
        return AsGo is null ? setup : GoPeer.Restrict(setup);
    }

    private void OnStarted(SimPorts ports)
    {
        Running = ports.Run.Member;
        if (MemberId != 0 && MemberId != Running.MemberId && (Pod is not null || Managed is not null))
        {
            Reached?.Add("rejoined under a new id");
            HasWrongData = Pod is not null;
            ForgetPromises();
        }
        (_hasStarted, _hasOpened, MemberId, BootFailure) = (true, true, Running.MemberId, null);
        Delays.RunStarted();
        Witness?.Started();
        Started?.Invoke(this);
        _ = CheckPromisesAsync(Running);
    }

    private async Task CheckPromisesAsync(Member member)
    {
        try
        {
            await Promises.StartedAsync(member);
        }
        catch (Exception exception)
        {
            OnCrash(exception); // Nothing awaits this method.
        }
    }

    /// <summary>Only the archive's last segment and a removed member's last messages may delay a stop.</summary>
    private void OnClosed()
    {
        TimeSpan took = _scheduler.Now - (_resignedAt > Delays.LastPauseEnd ? _resignedAt : Delays.LastPauseEnd);
        if (_stop!.IsCancellationRequested && Running is { Archive: null } && !IsBeingRemoved && took > s_longestStop)
            _findings.Add("slow stop", $"{Name} took {took} to stop");
        EndRun();
    }

    private void Exited(RunOutcome outcome)
    {
        if (Process is { IsPreempted: true } or { IsDead: true })
        {
            KillInTurn();
        }
        else if (outcome.End == RunEnd.Stopped)
        {
            Kill();
            Boot(s_supervisorPause);
        }
        else if (outcome.Cause is not (null or IOException or BootException or PkiException))
        {
            OnCrash(outcome.Cause);
        }
        else if (_hasOpened || outcome.End == RunEnd.Removed)
        {
            BootFailure = _hasOpened ? null : outcome.Cause;
            // Its removal may have been rejected. Only a member that really was removed stays off.
            IsWanted &= !(IsBeingRemoved && outcome.End == RunEnd.Removed);
            EndOfBrokenDisk();
        }
        else
        {
            BootFailed(outcome.Cause!);
        }
    }

    private void BootFailed(Exception exception)
    {
        BootFailure = exception;
        _scheduler.Trace.Event(_scheduler.Now, Name, $"does not start: {exception.Message}");
        if (!ExitChecker.MayFailToStart(this, exception) && (_hasStarted || !_options.JoinExisting))
        {
            string fix = exception is BootException { Fix: { } text } ? $"; {text}" : "";
            _findings.Add("boot", $"{Name} does not start: {exception.Message}{fix}");
            IsWanted = false;
        }
        EndOfBrokenDisk();
    }

    /// <summary>After each turn: has the power failed, or has the member stopped itself?</summary>
    private void LookAfter()
    {
        Witness?.TurnEnded();
        if (Disk.IsOff)
            EndOfBrokenDisk();
        else if (Running is { Stopped.IsCompleted: true } member)
            Stopped(member.Stopped.GetAwaiter().GetResult());
        else if (Running is { Readiness: >= Readiness.Readable } readable)
            Promises.Shown(readable.Kv.CurrentRevision, readable.IsReady, MayServeAhead);
    }

    /// <summary>Judges why the member has stopped. Unless its disk or an invariant broke, the runner decides what follows.</summary>
    private void Stopped(Exception? reason)
    {
        if (reason is null && _stop!.IsCancellationRequested)
            return;
        bool hasDiskFailed = Drive.Explains(reason);
        bool isExpected = ExitChecker.MayStop(this, reason);
        if (!isExpected && !hasDiskFailed)
            _findings.Add("member stopped", $"{Name} stopped: {reason}");
        if (reason is null || (isExpected && !hasDiskFailed))
            EndRun();
        else
            EndOfBrokenDisk();
    }

    private void OnCrash(Exception exception)
    {
        if (!Disk.IsOff && !(exception is IOException && Drive.HasFailed))
            _findings.Add("crash", $"nothing in {Name} caught: {exception}");
        if (Process is { IsPreempted: true } or { IsDead: true })
            KillInTurn();
        else
            EndOfBrokenDisk();
    }

    /// <summary>The supervisor restarts the member, or the operator the machine. Without a reboot, the kernel's cache still has what a
    /// failed sync has not written.</summary>
    private void EndOfBrokenDisk()
    {
        if (Drive.IsOffForKill || (Drive is { HasFailed: true, Files.IsOff: false } && Chance.Chance(5000)))
        {
            Kill();
            Drive.ForgetFaults();
            Boot(s_supervisorPause);
            return;
        }
        CutPower();
        Boot(s_laterBoot);
    }

    private void EndLife()
    {
        if (Process is not { } process)
            return;
        process.Die();
        (Process, _clock) = (null, null);
        EndRun();
    }

    private void EndRun()
    {
        (Running, Ports, Executor) = (null, null, null);
        Ended?.Invoke(this);
    }
}

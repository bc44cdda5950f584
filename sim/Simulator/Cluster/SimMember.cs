using Etcd.Encryption;
using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Offline.Restore;
using Etcd.Pki.Errors;
using Etcd.Server;
using Etcd.Server.Boot;
using Etcd.Server.Peers;
using Etcd.Server.Repairing;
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
    private CrashDisk _disk;
    private SimExecutor? _executor;
    private SimObserver? _observer;
    private SimClock? _clock;
    private SimProcess? _stopping;
    private bool _bootIsPlanned;
    private bool _diskWasFaulty;
    private bool _hasStarted;
    private bool _diskIsFine;
    private int _lives;
    private TimeSpan _diskLatency;

    public SimMember(Scheduler scheduler, VirtualNetwork network, int number, MemberOptions options, Findings findings, ulong seed)
    {
        (_scheduler, _network, _options, _findings, Number) = (scheduler, network, options, findings, number);
        network.Add(this);
        Promises = new PromiseChecker(options.Name, findings);
        Chance = SimRandom.For(seed, $"machine {number}");
        _keyChance = SimRandom.For(seed, $"keys of machine {number}");
        Skew = TimeSpan.FromMilliseconds(Chance.Between(-3000, 3000));
        _disk = NewDisk(new CrashDisk((int)Chance.Next()));
        _machine = new SimProcess(scheduler, $"machine{number}") { Crashed = exception => findings.Add("simulator", exception.ToString()) };
    }

    /// <inheritdoc cref="World.Reached"/>
    public List<string>? Reached { get; init; }

    public int Number { get; }

    public string Name => _options.Name;

    public SimRandom Chance { get; }

    public IFileSystem Disk => _disk;

    /// <summary>For the next start.</summary>
    public MemberOptions Options => _options;

    /// <summary>The operator's keys for the next start; none leaves the member's files plain.</summary>
    public Func<IReadOnlyList<IKeySource>> KeySources { get; set; } = static () => [];

    /// <summary>Each start is one of Go's etcd or of ours, by chance.</summary>
    public bool MayRunGo { get; init; }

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

    /// <inheritdoc cref="ForgetfulDisk.ReportedFreeBytes"/>
    public long? ReportedFreeBytes { get; set; }

    /// <summary>Its disk says that it is of a kind that may compress, such as ZFS.</summary>
    public bool DiskMayCompress { get; set; }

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
    public PeerPort? Port { get; private set; }

    public TimeSpan LifeBegan { get; private set; }

    /// <summary>Raised for each life once its member has started.</summary>
    public event Action<SimMember>? Started;

    /// <summary>Raised at the end of each life.</summary>
    public event Action<SimMember>? Ended;

    /// <summary>Whether it is to be started again after it ended. Off when it was removed from the cluster.</summary>
    public bool IsWanted { get; set; } = true;

    public bool Answers(string peerUrl) => _options.PeerUrls.Contains(peerUrl);

    /// <summary>A client asked for its removal: it may stop for that reason.</summary>
    public bool IsBeingRemoved { get; set; }

    /// <summary>Its disk was wiped, or holds other data than those of the others: it may refuse to run.</summary>
    public bool HasWrongData { get; set; }

    /// <summary>One of its files was damaged: it may stop for a repair, or refuse to run if that was its log.</summary>
    public bool HasDamage { get; set; }

    /// <summary>Of the last member that ran here; 0 before the first.</summary>
    public ulong MemberId { get; private set; }

    public PromiseChecker Promises { get; private set; }

    public void Boot(TimeSpan after)
    {
        if (_bootIsPlanned || Process is not null || !IsWanted)
            return;
        _bootIsPlanned = true;
        _machine.After(after, "boot", () =>
        {
            _bootIsPlanned = false;
            if (Process is null && IsWanted)
                StartLife();
        });
    }

    /// <summary>kill -9.</summary>
    public void Kill()
    {
        EndLife();
        _disk.EndProgram();
    }

    /// <summary>What was not synced is kept, lost or garbled.</summary>
    public void CutPower()
    {
        EndLife();
        ReplaceDisk();
    }

    public void Restart()
    {
        if (Running is not { } member || Process is not { } process)
            return;
        process.Soon("stop", () => _ = StopAsync(member, process));
    }

    public void Pause(TimeSpan time)
    {
        if (Process is { } process)
            process.PausedUntil = _scheduler.Now + time;
    }

    public void StallDisk(TimeSpan time)
    {
        _executor?.Stall("-wal", _scheduler.Now + time);
        _executor?.Stall("-commit", _scheduler.Now + time);
    }

    public void StallApply(TimeSpan time) => _executor?.Stall("-apply", _scheduler.Now + time);

    /// <summary>Every sync takes so long, also after a restart.</summary>
    public void SlowDisk(TimeSpan latency)
    {
        _diskLatency = latency;
        _executor?.Slow("-wal", latency);
        _executor?.Slow("-commit", latency);
    }

    /// <summary>The machine gets an empty disk, and keeps its flags and certificates.</summary>
    public void Wipe()
    {
        EndLife();
        CrashDisk old = _disk;
        _disk = NewDisk(new CrashDisk((int)Chance.Next()));
        if (Managed is not null)
            Copy(old, ManagedMachine.Layout.Root);
        (HasWrongData, Promises) = (true, new PromiseChecker(Name, _findings));
    }

    /// <summary>The member that starts next has a new id.</summary>
    public void ForgetPromises() => Promises = new PromiseChecker(Name, _findings);

    /// <summary>Before the first start: this is the same machine as one of an earlier run.</summary>
    public void TakeOver(SimMember old) => (_disk, Skew, _hasStarted) = (old._disk, old.Skew, true);

    /// <summary><c>etcdutl snapshot restore</c>, before the first start.</summary>
    public void Restore(byte[] database)
    {
        const string Path = "/snapshot.db";
        using (IFile file = _disk.OpenFile(Path, FileOpenMode.Truncate))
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
        new SnapshotRestore(_disk, request, new SimClock(_machine), Logger.None).RunAsync(CancellationToken.None).GetAwaiter().GetResult();
    }

    /// <summary>The disk operation after so many more fails in this way.</summary>
    public void FailDisk(int afterOperations, DiskFault fault)
    {
        int left = afterOperations;
        _disk.Fault = _ =>
        {
            if (left-- > 0)
                return DiskFault.None;
            _disk.Fault = null;
            _diskWasFaulty = true;
            return fault;
        };
    }

    /// <summary>Until the result is disposed, the disk does not fail: what happens to it is not the member's doing.</summary>
    public IDisposable HoldDiskFaults() => new HeldFaults(_disk);

    /// <summary>kill -9 in the middle of the disk operation after so many more.</summary>
    public void KillInDiskOperation(int afterOperations)
    {
        FailDisk(afterOperations, DiskFault.PowerCut);
        _diskIsFine = true;
    }

    /// <summary>Leaves so much free room on the disk; null: enough again.</summary>
    public void LimitDisk(long? freeBytes)
    {
        _disk.CapacityBytes = freeBytes is { } free ? _disk.UsedBytes + free : long.MaxValue;
        if (freeBytes is not null)
            _diskWasFaulty = true;
        else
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
        _disk.Fault = null;
        _disk.CapacityBytes = long.MaxValue;
        if (Process is { } process)
            process.PausedUntil = TimeSpan.Zero;
        _executor?.Stall("", TimeSpan.Zero);
        SlowDisk(TimeSpan.Zero);
        Boot(TimeSpan.FromMilliseconds(10));
    }

    private async Task StopAsync(Member member, SimProcess process)
    {
        if (_stopping == process)
            return;
        _stopping = process;
        try
        {
            await member.ResignAsync();
            // Only the archive's last segment may take time. Jobs that the stop cancels need a turn to end.
            TimeSpan began = _scheduler.Now;
            await member.DisposeAsync();
            if (member.Archive is null && _scheduler.Now - (began > process.PausedUntil ? began : process.PausedUntil) > s_longestStop)
                _findings.Add("slow stop", $"{Name} took {_scheduler.Now - began} to stop");
        }
        catch (Exception exception)
        {
            OnCrash(exception); // Nothing awaits this method.
            return;
        }
        Kill();
        Boot(s_supervisorPause);
    }

    private void StartLife()
    {
        var process = new SimProcess(_scheduler, $"{Name}.{++_lives}") { Crashed = OnCrash, AfterTurn = LookAfter, Carrier = Carrier };
        Process = process;
        AsGo = MayRunGo && Chance.Chance(4000) ? new GoPeer(Name, _findings) : null;
        LifeBegan = _scheduler.Now;
        process.Soon("start", () => _ = StartAsync(process));
    }

    private async Task StartAsync(SimProcess process)
    {
        _executor = new SimExecutor(process);
        _observer = new SimObserver();
        _clock = new SimClock(process) { Skew = Skew };
        Port = new PeerPort(_network, this, process);
        try
        {
            Running = await StartMemberAsync(process, Port, _clock);
            (_hasStarted, MemberId, BootFailure) = (true, Running.MemberId, null);
            SlowDisk(_diskLatency);
            Started?.Invoke(this);
            await Promises.StartedAsync(Running);
        }
        catch (Exception exception) when (exception is IOException or BootException or PkiException)
        {
            BootFailed(exception);
        }
        catch (Exception exception)
        {
            OnCrash(exception); // Nothing awaits this method.
        }
    }

    /// <summary>The only place that calls the product's start.</summary>
    private Task<Member> StartMemberAsync(SimProcess process, PeerPort port, SimClock clock)
    {
        var log = new Logger(new SimLogSink(process, Reached), LogLevel.Info, clock);
        var line = new PeerLine(_network, this, process);
        MemberOptions options = _options with { Executor = _executor!, Keys = new Keyring(KeySources(), random: _keyChance.Bytes) };
        options = AsGo is null ? options : GoPeer.Restrict(options);
        options.ForceNewCluster |= ForcesNewCluster;
        Action<string> used = new LayoutChecker(options, _findings).Check;
        var files = new ForgetfulDisk(_disk, Managed is null ? used : used + Managed.Used)
        {
            ReportedFreeBytes = () => ReportedFreeBytes,
            Compresses = () => DiskMayCompress,
        };
        return Pod?.StartAsync(files, options, clock, log, Start)
            ?? Managed?.StartAsync(files, options, line.OfferAsync, clock, log, () => Start(options))
            ?? Start(options);

        Task<Member> Start(MemberOptions setup) =>
            Member.StartAsync(files, setup, new PeerLinks(port, line), _observer!, clock, log, CancellationToken.None);
    }

    private void BootFailed(Exception exception)
    {
        BootFailure = exception;
        _scheduler.Trace.Event(_scheduler.Now, Name, $"does not start: {exception.Message}");
        if (!_disk.IsOff && !_diskWasFaulty && !HasWrongData && !IsExplainedByDamage(exception)
            && (_hasStarted || !_options.JoinExisting))
        {
            string cure = exception is BootException { Cure: { } text } ? $"; {text}" : "";
            _findings.Add("boot", $"{Name} does not start: {exception.Message}{cure}");
            IsWanted = false;
        }
        EndOfBrokenDisk();
    }

    /// <summary>While encryption is switched on, a member that has no key yet cannot take the database of one that has.
    /// One that was removed gets none.</summary>
    private bool IsExplainedByDamage(Exception failure) => HasDamage
        && (failure is LostLogException
            || (failure is BootException { Cure: var cure }
                && (cure.Contains("--encryption-key", StringComparison.Ordinal)
                    || (IsBeingRemoved && cure.Contains("to let it return as a new member", StringComparison.Ordinal)))));

    /// <summary>After each turn: has the power failed, or has the member stopped itself?</summary>
    private void LookAfter()
    {
        if (_disk.IsOff)
            EndOfBrokenDisk();
        else if (Running is { Stopped.IsCompleted: true } member)
            Stopped(member.Stopped.GetAwaiter().GetResult());
        else if (Running is { Readiness: >= Readiness.Readable } readable)
            Promises.Shown(readable.Kv.CurrentRevision);
    }

    private void Stopped(Exception? reason)
    {
        if (HasDamage && reason is DamageException && !_disk.IsOff && !_diskWasFaulty)
        {
            Kill(); // The program starts it again by itself.
            Boot(TimeSpan.FromMilliseconds(10));
            return;
        }
        // Its removal may have been refused; only who really was removed stops without a complaint.
        if (IsBeingRemoved && reason is null && !_disk.IsOff)
            IsWanted = false;
        else if (!_diskWasFaulty && _observer is { SawDiskTrouble: false } && reason is not null && !(HasWrongData && reason is BootException))
            _findings.Add("member stopped", $"{Name} stopped: {reason}");
        EndOfBrokenDisk();
    }

    private void OnCrash(Exception exception)
    {
        if (!_disk.IsOff && !(exception is IOException && _diskWasFaulty))
            _findings.Add("crash", $"nothing in {Name} caught: {exception}");
        EndOfBrokenDisk();
    }

    private void EndOfKilledProcess()
    {
        Kill();
        (_diskIsFine, _diskWasFaulty) = (false, _disk.CapacityBytes != long.MaxValue);
        Boot(s_supervisorPause);
    }

    /// <summary>The operator switches the machine off and on: a disk that refused a sync may show bytes that it has not.</summary>
    private void EndOfBrokenDisk()
    {
        if (_disk.IsOff && _diskIsFine)
        {
            EndOfKilledProcess();
            return;
        }
        EndLife();
        ReplaceDisk();
        _diskWasFaulty = _disk.CapacityBytes != long.MaxValue;
        Boot(s_laterBoot);
    }

    private void EndLife()
    {
        if (Process is not { } process)
            return;
        process.Die();
        (Process, Running, Port, _executor, _clock) = (null, null, null, null, null);
        Ended?.Invoke(this);
    }

    private void ReplaceDisk()
    {
        _diskIsFine = false;
        _disk = NewDisk(_disk.AfterPowerCut((int)Chance.Next(), UnsyncedFates.All, FatesOf));
    }

    /// <summary>Sectors of the log are there or not. Noise in its tail cannot be told from damage to what was acknowledged: there the
    /// member refuses to start, as etcd does, and no cluster of one would survive that. Noise in an audit log may hit signed lines,
    /// which verification must report.</summary>
    private static UnsyncedFates FatesOf(string path) =>
        Path.GetExtension(path) is ".wal" or ".log" ? UnsyncedFates.Dropped | UnsyncedFates.Kept : UnsyncedFates.All;

    private void Copy(CrashDisk from, string folder)
    {
        _disk.CreateDirectory(folder);
        _disk.SyncDirectory(Path.GetDirectoryName(folder)!);
        foreach (string path in from.List(folder).Select(name => Path.Combine(folder, name)))
        {
            if (from.DirectoryExists(path))
                Copy(from, path);
            else
                _disk.Install(path, from.ReadAllBytes(path));
        }
    }

    private static CrashDisk NewDisk(CrashDisk disk)
    {
        disk.CreateDirectory("/data");
        disk.SyncDirectory("/");
        return disk;
    }
}

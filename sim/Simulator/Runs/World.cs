using Etcd.Encryption;
using Etcd.Foundation.Logging;
using Etcd.Server;
using Etcd.Simulation.Archiving;
using Etcd.Simulation.Checkers;
using Etcd.Simulation.Clients;
using Etcd.Simulation.Clock;
using Etcd.Simulation.Cluster;
using Etcd.Simulation.Faults;
using Etcd.Simulation.Managed;
using Etcd.Simulation.Model;
using Etcd.Simulation.Network;
using Etcd.Simulation.Rebuilding;
using Etcd.Simulation.Requests;
using Etcd.Simulation.Rights;
using Etcd.Simulation.Scheduling;
using Etcd.Store.Auth;
using Etcd.TestKit.Histories;

namespace Etcd.Simulation.Runs;

/// <summary>What everybody in a run shares.</summary>
internal sealed class World
{
    private readonly SimProcess _world;
    private readonly FeedChecker _feeds;
    private readonly TimeSpan _past;
    private int _machines;

    public World(RunPlan plan, Scheduler scheduler, World? former = null)
    {
        (Plan, Scheduler, Former) = (plan, scheduler, former);
        if (former is not null)
            (_machines, _past, KeySources) = (former._machines, former.Scheduler.Now, former.KeySources);
        Findings = new Findings();
        ClientNetwork = new ClientNetwork(SimRandom.For(plan.Seed, "client network"), Findings);
        Network = new VirtualNetwork(scheduler, SimRandom.For(plan.Seed, "network"));
        Log = new RevisionLog(Findings);
        Leases = new LeaseBook();
        Audit = plan.Audits ? new AuditChecker(Findings) : null;
        Delays = new DelayChecker(Findings);
        Confirmations = new ConfirmationChecker(this);
        Hashes = new HashChecker(Findings);
        _feeds = new FeedChecker(SimRandom.For(plan.Seed, "feeds"), Findings, Excuses);
        _world = new SimProcess(scheduler, "world") { Crashed = failure => Findings.Add("simulator", $"{failure}"), IsOutside = true };
        States = new StateChecker(this);
        Rights = new AccessChecker(this);
        Faults = new FaultInjector(this);
        Replacer = new MemberReplacer(this);
        Managed = plan.IsManaged ? new ManagedCluster(this) : null;
    }

    public RunPlan Plan { get; }

    public Scheduler Scheduler { get; }

    /// <summary>That of the lost cluster, if this one is rebuilt from it.</summary>
    public World? Former { get; }

    /// <summary>The time of day at virtual time zero.</summary>
    public DateTimeOffset Began => SimClock.Start + _past;

    /// <summary>By a clock that is right.</summary>
    public DateTimeOffset TimeOfDay => Began + Scheduler.Now;

    /// <summary>Null unless <c>etcd init</c> has made the cluster.</summary>
    public ManagedCluster? Managed { get; }

    /// <summary>Of the writes that do not pass the API.</summary>
    public Identity Caller => Plan.IsManaged || Plan.ChangesUsers ? Identity.Server with { AuthRevision = long.MaxValue } : Identity.None;

    public Findings Findings { get; }

    public StateChecker States { get; }

    public AccessChecker Rights { get; }

    /// <summary>Null unless the run has clients that change and use rights.</summary>
    public UserLoad? Users { get; set; }

    public FaultInjector Faults { get; }

    /// <summary>How often each method of the API has reached a member.</summary>
    public Dictionary<string, int> Calls { get; } = [];

    public ClientNetwork ClientNetwork { get; }

    public VirtualNetwork Network { get; }

    public History History { get; } = new();

    public RevisionLog Log { get; }

    public List<WatchRecord> Watches { get; } = [];

    public LeaseBook Leases { get; }

    public List<HastyWrite> HastyWrites { get; } = [];

    /// <summary>When some member's process was stopped, or its messages were held.</summary>
    public List<(TimeSpan From, TimeSpan To)> Freezes { get; } = [];

    public DelayChecker Delays { get; }

    public ConfirmationChecker Confirmations { get; }

    public HashChecker Hashes { get; }

    /// <summary>Null if the members write no audit log.</summary>
    public AuditChecker? Audit { get; }

    public List<SimMember> Members { get; } = [];

    public MemberReplacer Replacer { get; }

    /// <summary>What all members have in common. Names, addresses and drawn settings come on top.</summary>
    public MemberOptions? Settings { get; set; }

    /// <summary>Null if the members do not archive.</summary>
    public SimBucket? Bucket { get; set; }

    /// <summary>What members get at their next start; empty while they do not encrypt.</summary>
    public IReadOnlyList<IKeySource> KeySources { get; set; } = [];

    /// <summary>What the run got to, of the things that faults may prevent.</summary>
    public List<string> Reached { get; } = [];

    /// <summary>Those that the run has needed.</summary>
    public HashSet<Excuse> Excuses { get; } = [];

    /// <summary>Whether injected damage can explain what a machine has just reported. After its repair, that takes an excuse.</summary>
    public bool BlamesDamage(SimMember machine)
    {
        if (machine is { WasDamaged: true, HasDamage: false })
            Excuses.Add(Excuse.LeftoverDamage);
        return machine.WasDamaged;
    }

    public bool LoadIsOver { get; set; }

    public SimProcess NewClientProcess(string name) =>
        new(Scheduler, name) { Crashed = exception => Findings.Add("simulator", $"{name}: {exception}") };

    public RandomRequests NewRequests(SimRandom chance) => new(Plan.Seed, () =>
    {
        KeySpace newest = States.Model is [.., var last] ? last : KeySpace.Empty;
        return new KnownState(Log.Last, newest.Compacted, newest.Keys);
    }, chance);

    public Moment NewestMoment() => new(States.Model is [.., var last] ? last : KeySpace.Empty, Rights.Newest);

    /// <summary>Any machine, running or not.</summary>
    public SimMember PickMember(SimRandom chance) => chance.Pick(Members);

    public SimMember? Leader => Members.Find(static m => m.Running is { } member && member.LeaderId == member.MemberId);

    /// <summary>The highest term in which a leader has sent entries, and that leader.</summary>
    public (ulong Term, ulong Id) LastLeader { get; set; }

    /// <summary>The leader of two voters has removed itself, and the other has missed or lost that commit.</summary>
    public bool HasStrandedLastVoter => States.RemovedLeader is > 0 and var removed && States.Cluster.ConfState.Voters is [var last]
        && Members.Exists(machine => machine.MemberId == last && machine.Running?.Cluster.Current.IsRemoved(removed) == false);

    /// <summary>One disk is lost or damaged at a time. A member that none of the others remembers as having run cannot be told from a new
    /// one.</summary>
    public bool CanLoseADisk(SimMember target) =>
        !LoadIsOver && !Replacer.IsBusy && Members.Count >= 3 && Members.Contains(target)
        && Members.TrueForAll(machine => machine is { HasWrongData: false, HasDamage: false, Running: { IsReady: true } member }
            && member.Cluster.Current.Members.Count == Members.Count
            && member.Cluster.Current.Members.All(static one => !one.IsLearner && one.ClientUrls.Count > 0));

    public Task PauseAsync(SimProcess process, TimeSpan time)
    {
        var over = new TaskCompletionSource();
        process.After(time, "pause ends", over.SetResult);
        return over.Task;
    }

    public void Note(SimProcess process, string words)
    {
        if (Scheduler.Trace.HasText)
            Scheduler.Trace.Words(Scheduler.Now, process.Name, words);
    }

    /// <summary>An address, not a name: a joining member looks names up when its list differs from the cluster's.</summary>
    public static string PeerUrl(int machine) => $"http://192.0.2.{machine}:2380";

    public string UrlOf(int machine) =>
        Plan.IsManaged ? PeerUrl(machine).Replace("http", "https", StringComparison.Ordinal) : PeerUrl(machine);

    /// <summary><c>--initial-cluster</c> for the first machines.</summary>
    public static string InitialCluster(int members) => string.Join(',', Enumerable.Range(0, members).Select(static i => $"m{i}={PeerUrl(i)}"));

    /// <summary>Settings with a machine's name and addresses.</summary>
    public static MemberOptions For(int machine, MemberOptions settings) =>
        settings with { Name = $"m{machine}", PeerUrls = [PeerUrl(machine)], ClientUrls = [$"http://m{machine}:2379"] };

    /// <summary>Number of the machine that is added next.</summary>
    public int NextMachine => _machines;

    /// <summary>Adds a machine that does not run yet.</summary>
    public SimMember Add(bool joins = false, string initialCluster = "") => Add(_machines++, joins, initialCluster, old: null);

    /// <summary>Adds a machine of <see cref="Former"/>, with its disk and its clock.</summary>
    public SimMember TakeOver(SimMember old) => Add(old.Number, old.Options.JoinExisting, old.Options.InitialCluster, old);

    /// <summary>Adds an empty machine at the address of one of <see cref="Former"/>.</summary>
    public SimMember Reinstall(SimMember old) => Add(old.Number, joins: false, initialCluster: "", old: null);

    private SimMember Add(int number, bool joins, string initialCluster, SimMember? old)
    {
        MemberOptions options = For(number, Settings!) with { JoinExisting = joins, InitialCluster = joins ? initialCluster : Settings!.InitialCluster };
        options = options with { PeerUrls = [UrlOf(number)], Archive = options.Archive with { Store = Bucket?.For(number) } };
        options = Audit is null ? options : options with { Audit = AuditChecker.Options };
        ulong seed = Plan.Seed + (ulong)_past.Ticks; // A machine that is taken over must not draw the same data keys again.
        var settings = SimRandom.For(seed, $"settings {number}");
        if (settings.Chance(2000) && Plan.Rebuild == RebuildKind.None)
            options = options with { WalDirectory = "/wal" };
        var member = new SimMember(Scheduler, Network, number, options, Findings, seed)
        {
            Vary = given => DrawSettings(given, Plan.SharesSettings ? SimRandom.For(seed, "shared") : settings),
            ClockSpeed = settings.OneOf(100, 100, 99, 90),
            LogLevel = settings.Chance(300) ? LogLevel.Debug : LogLevel.Info,
            Reached = Reached,
            KeySources = () => KeySources,
            MayRunGo = Plan.MixesWithGo,
            NeedsV2 = Plan.UsesV2 || Plan.Downgrades,
            Carrier = Plan.CarriesSteps ? new SimCarrier(SimRandom.For(Plan.Seed, $"carrier {number}")) : null,
        };
        member.Drive.ReportedFreeBytes = settings.Chance(7000) ? 1L << 40 : null;
        if (old is not null)
            member.TakeOver(old);
        member.JumpClock(_past);
        Managed?.Add(member);
        Members.Add(member);
        member.Started += _feeds.Follow;
        member.Witness = new Witness(this, member);
        return member;
    }

    private MemberOptions DrawSettings(MemberOptions given, SimRandom chance)
    {
        MemberOptions drawn = DrawnSettings.ForMember(given, Plan, chance);
        return Plan.HasQuotas && !LoadIsOver ? DrawnSettings.WithQuota(drawn, chance) : drawn;
    }

    /// <summary>At a virtual time, outside of every client and member.</summary>
    public void At(TimeSpan time, string what, Action run) => _world.After(time - Scheduler.Now, what, run);
}

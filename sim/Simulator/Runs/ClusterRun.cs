using Etcd.Foundation.FailPoints;
using Etcd.Server;
using Etcd.Simulation.Checkers;
using Etcd.Simulation.Clients;
using Etcd.Simulation.Cluster;
using Etcd.Simulation.Forking;
using Etcd.Simulation.Managed;
using Etcd.Simulation.Rebuilding;
using Etcd.Simulation.Rights;
using Etcd.Simulation.Scheduling;
using Etcd.TestKit.Histories;

namespace Etcd.Simulation.Runs;

/// <summary>One run: a cluster, clients, faults; then calm; then the checks.</summary>
/// <remarks>A cluster that is rebuilt after a disaster gets a second, shorter run of its own.</remarks>
internal sealed class ClusterRun
{
    private const int Watchers = 3, Lessees = 4, HastyWriters = 3, Lockers = 3;

    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan s_calm = TimeSpan.FromSeconds(14);
    private static readonly TimeSpan s_rebuiltLoad = TimeSpan.FromSeconds(25);

    private readonly RunPlan _plan;
    private readonly Scheduler _scheduler;
    private readonly World _world;
    private readonly List<WatchClient> _watchers = [];
    private readonly Operator _operator;
    private readonly ArchiveChecker? _archive;
    private readonly EncryptionChecker? _encryption;

    private ClusterRun(RunPlan plan, TextWriter? text, World? former = null)
    {
        _plan = plan;
        _scheduler = new Scheduler(plan.Seed, new Trace(text));
        _world = new World(plan, _scheduler, former);
        _operator = new Operator(_world);
        _archive = plan.Archives ? new ArchiveChecker(_world) : null;
        _encryption = plan.Encrypts ? new EncryptionChecker(_world) : null;
    }

    /// <summary>The run has met one of the product's documented limits.</summary>
    private bool NeedsOperator => _world.HasStrandedLastVoter || _archive is { IsOrphaned: true };

    /// <param name="text">Where to write what happens; null: nowhere.</param>
    public static RunResult Run(RunPlan plan, TextWriter? text = null)
    {
        Planted.Choose(plan.Bug.ToString());
        SeededSecrets.Begin(plan.Seed);
        Limit.Seed = plan.Seed;
        try
        {
            var first = new ClusterRun(plan, text);
            first.Begin();
            RunResult result = first.Finish();
            if (result.Findings.Count == 0 && plan.Rebuild != RebuildKind.None && !first.NeedsOperator)
                result = result.Then(first.LoseAndRebuild(text));
            Limit.Seed = null;
            if (result.Findings.Count == 0 && plan.ChangesLeaders)
                result = result with { Findings = new LeaderChangeRun(plan.Seed, text).Run() };
            if (result.Findings.Count == 0 && plan.Forks)
                result = result with { Findings = new ForkRun(ForkPlan.Draw(plan.Seed), text).Run() };
            if (result.Findings.Count == 0 && plan.RestoresSnapshots)
                result = result with { Findings = new RestoreRun(plan, text).Run() };
            return result;
        }
        finally
        {
            Planted.Choose(null);
            Limit.Seed = null;
            ParsedOnce.Forget();
        }
    }

    private RunResult LoseAndRebuild(TextWriter? text)
    {
        var disaster = new Disaster(_world);
        disaster.Happen();
        if (Failed())
            return Result();
        text?.WriteLine($"the cluster is lost; virtual time begins again for {_plan.Rebuild}");
        return new ClusterRun(_plan with { Load = s_rebuiltLoad }, text, _world).RunRebuilt(disaster);
    }

    /// <remarks>Without watchers and lease holders, whose checks need the history from its first revision.</remarks>
    private RunResult RunRebuilt(Disaster disaster)
    {
        Configure(founders: 1);
        _world.Log.Suspend();
        var checker = new RebuildChecker(disaster, _world);
        if (new Rebuild(disaster, _world).Run() is { } promise)
            checker.CheckStart(promise);
        if (Failed())
            return Result();
        _world.States.IsRebuilt = true;
        _world.Reached.Add($"rebuilt by {_plan.Rebuild}");
        StartClients(watchers: 0, lessees: 0);
        _world.Replacer.Grow();
        _world.Faults.Plan();
        RunResult result = Finish();
        if (!Failed() && !NeedsOperator)
            checker.CheckEnd();
        return result with { Findings = _world.Findings.All };
    }

    private RunResult Finish()
    {
        _scheduler.RunUntil(_plan.Load, Failed);
        _world.LoadIsOver = true;
        if (!Failed())
            _archive?.CheckBases();
        if (!Failed())
            new QuorumChecker(_world).Check();
        Recover();
        if (_world.HasStrandedLastVoter)
        {
            _world.Excuses.Add(Excuse.StrandedLastVoter);
            CheckSafety(hasEnded: false);
            foreach (SimMember machine in _world.Members.FindAll(static each => each is { HasDamage: false, HasWrongData: false }))
            {
                if (machine.Running is { } member)
                    _world.States.CompareKeys(machine.Name, member.Rooms, member.AppliedIndex);
            }
            _encryption?.CheckMembersThatAreDone();
            _archive?.CheckContent();
            _world.Audit?.Check(_world.Members);
            return Result();
        }
        TimeSpan calmSince = WaitForCalm();
        if (!Failed())
            HashAtTheEnd();
        CheckSafety(hasEnded: !Failed(), calmSince);
        if (!Failed())
            new CalmChecker(_world).Check();
        if (!Failed())
            new LeakChecker(_world).Check();
        if (!Failed())
            _world.Managed?.Check();
        if (!Failed())
            _encryption?.Check();
        if (!Failed())
            _archive?.Check();
        if (!Failed())
            _world.Audit?.Check(_world.Members);
        if (!Failed())
            new HistoryChecker(_world).Check();
        if (!Failed() && _plan.ChecksLeadership)
            new LeadershipChecker(_world).Check();
        if (!Failed() && (_plan.Rebuild == RebuildKind.None || _world.Former is not null))
            _world.Managed?.CheckRejoin();
        return Result();
    }

    private RunResult Result() =>
        new(
            _plan,
            _world.Findings.All,
            _scheduler.Trace.Hash,
            _scheduler.Now,
            _scheduler.Turns,
            _world.Calls,
            _world.Log.Revisions.Count(),
            _world.Hashes.Compared,
            _world.Faults.Injected,
            _world.Reached,
            _world.Excuses);

    private bool Failed() => _world.Findings.All.Count > 0;

    private void Begin()
    {
        int founders = _plan.Grows ? 1 : _plan.Members;
        SimRandom chance = Configure(founders);
        for (int i = 0; i < founders; i++)
            _world.Add().Boot(chance.Between(TimeSpan.FromMilliseconds(1), TimeSpan.FromMilliseconds(500)));
        _world.Managed?.Init(_world.Members[0]);
        StartClients(Watchers, Lessees);
        for (int i = 0; i < Lockers && _plan.TakesLocks; i++)
            new LockClient(i, _world).Start();
        if (_plan.RaisesAlarms)
            new AlarmClient(_world).Start();
        if (_plan.Grows)
            _world.Replacer.Grow();
        _world.Faults.Plan();
    }

    private SimRandom Configure(int founders)
    {
        var chance = SimRandom.For(_plan.Seed, "settings");
        string cluster = string.Join(',', Enumerable.Range(0, founders).Select(i => $"m{i}={_world.UrlOf(i)}"));
        _world.Settings = new MemberOptions { DataDirectory = "/data", InitialCluster = cluster, WalSegmentBytes = 64 << 10 };
        _world.Settings.Autopilot.PromotesLearners = _plan.PromotesLearners;
        _world.Settings.Autopilot.StableAfter = TimeSpan.FromSeconds(2);
        _world.Settings.Autopilot.RemovesDeadAfter = _plan.RemovesDead ? chance.Milliseconds(3000, 8000) : TimeSpan.Zero;
        _archive?.Begin();
        _encryption?.Begin();
        return chance;
    }

    private void StartClients(int watchers, int lessees)
    {
        for (int i = 0; i < _plan.Clients; i++)
        {
            new KvClient(i, _world).Start();
            new RandomClient(i, _world).Start();
        }
        for (int i = 0; i < watchers; i++)
        {
            var watcher = new WatchClient(i, _world);
            _watchers.Add(watcher);
            watcher.Start();
        }
        for (int i = 0; i < lessees; i++)
            new LeaseClient(i, _world).Start();
        for (int i = 0; i < HastyWriters; i++)
            new HastyWriter(i, _world).Start();
        _world.Users = _plan.ChangesUsers ? new UserLoad(_world) : null;
        _world.Users?.Start();
        new BarrierChecker(_world).Start();
        _operator.Start();
        _world.Managed?.Start();
    }

    /// <summary>Ends all faults and waits until every member has what the others have.</summary>
    private void Recover()
    {
        _world.Network.MendAll();
        foreach (SimMember member in _world.Members)
        {
            member.IsWanted &= !member.HasWrongData || member.Managed is not null; // A managed member rejoins.
            member.Heal();
            if (member.StartOptions?.Backend.QuotaBackendBytes != member.Options.Backend.QuotaBackendBytes)
                member.Restart();
        }
        if (Failed())
            return;
        _world.At(_scheduler.Now, "missing machines", _world.Replacer.BootMissing);
        TimeSpan deadline = _scheduler.Now + s_patience;
        // Clients get the answers to their last calls first.
        _scheduler.RunUntil(_scheduler.Now + TimeSpan.FromSeconds(5), Failed);
        _scheduler.RunUntil(deadline, () => Failed() || HasSettled());
        if (!Failed() && !HasSettled() && !_world.HasStrandedLastVoter)
        {
            _world.Findings.Add(
                "no recovery", $"after {s_patience.TotalSeconds} s without faults: {string.Join("; ", _world.Members.Select(Describe))}");
        }
    }

    /// <summary>Waits until one leader has led long enough for all leases to end. It may first hand over to a fitter member.</summary>
    /// <returns>Since when the time of every lease has run.</returns>
    private TimeSpan WaitForCalm()
    {
        TimeSpan since, deadline = _scheduler.Now + s_patience;
        do
        {
            // With the smallest limit, a new leader spreads the expiries of many leases to three a second.
            var spread = TimeSpan.FromSeconds((_world.Leader?.Running!.Leases.Count ?? 0) / 3);
            (since, ulong term) = (_scheduler.Now + spread, _world.States.Term);
            _scheduler.RunUntil(since + s_calm, () => Failed() || _world.States.Term != term);
            if (since - spread > deadline)
                _world.Findings.Add("leadership does not settle", $"term {term} began long after the last fault");
        }
        while (!Failed() && _scheduler.Now < since + s_calm);
        return since;
    }

    private bool HasSettled()
    {
        if (_world.Leader?.Running is not { } leader)
            return false;
        _world.Replacer.ForgetRemoved(leader);
        // A learner that runs gets its vote, unless the leader leaves that to the operator.
        if (_plan.PromotesLearners
            && _world.Members.Exists(m => m.IsWanted && leader.Cluster.Current.Find(m.MemberId) is { IsLearner: true }))
            return false;
        return _world.Members.TrueForAll(m => !m.IsWanted || (!m.HasDamage && m.Running is { } member && member.LeaderId == leader.MemberId
            && member.AppliedIndex == leader.CommittedIndex));
    }

    public static string Describe(SimMember member) => member.Running is { } running
        ? $"{member.Name}: term {running.RaftTerm}, leader {running.LeaderId:x}, "
            + $"committed {running.CommittedIndex}, applied {running.AppliedIndex}"
        : $"{member.Name}: down, {member.BootFailure?.Message}";

    /// <param name="hasEnded">The cluster has recovered, so open watches must have all events, and leases must have ended.</param>
    private void CheckSafety(bool hasEnded, TimeSpan calmSince = default)
    {
        Findings findings = _world.Findings;
        if (!Failed())
        {
            _world.States.SettleDoubts();
            _world.States.Alarms.SettleDoubts();
        }
        if (!Failed())
            new LeaseChecker(_world.Log, findings).Check(_world.Leases, hasEnded ? calmSince : _scheduler.Now, _scheduler.Now);
        new RevisionChecker(_world.Log, findings).Check(_world.History);
        var values = _world.Log.Revisions.SelectMany(static r => r.Changes.Where(static c => c.Value is not null).Select(c => (r.Revision, c.Value!)));
        foreach ((string promise, string words) in HastyWriteJudge.Judge(_world.HastyWrites, values, _world.Log.MissingUpTo, _world.Freezes))
            findings.Add(promise, words);
        HashSet<WatchRecord> open = [.. _watchers.SelectMany(static watcher => watcher.Open)];
        foreach (WatchRecord watch in _world.Watches.Where(static watch => watch.From > 0))
            new WatchChecker(_world.Log, findings).Check(watch, !hasEnded || !open.Contains(watch) ? 0 : _world.Log.Last);
        string? problem = new LinearizabilityChecker().Check(_world.History.Calls);
        if (problem == LinearizabilityChecker.GaveUp)
            _world.Excuses.Add(Excuse.UndecidedHistory);
        else if (problem is not null)
            findings.Add("not linearizable", problem);
    }

    private void HashAtTheEnd()
    {
        Task? hashing = null;
        _world.At(_scheduler.Now, "hash", () => hashing = _operator.HashAsync(_world.Log.Last, isSettled: true));
        _scheduler.RunUntil(_scheduler.Now + s_patience, () => hashing?.IsCompleted == true);
        if (hashing?.IsCompleted != true)
            _world.Findings.Add("no recovery", "the members do not report their hashes");
    }
}

using Etcd.Archive;
using Etcd.Archive.Format;
using Etcd.Archive.Reading;
using Etcd.Archive.Recovery;
using Etcd.Encryption;
using Etcd.Enrollment.Archiving;
using Etcd.Enrollment.Authority;
using Etcd.Enrollment.Joining;
using Etcd.Offline;
using Etcd.Offline.Recover;
using Etcd.Offline.Restore;
using Etcd.Pki.Managed;
using Etcd.Restoring;
using Etcd.Simulation.Archiving;
using Etcd.Simulation.Cluster;
using Etcd.Simulation.Managed;
using Etcd.Simulation.Runs;
using Etcd.Simulation.Scheduling;
using Etcd.Store.Membership;
using Etcdutl.Recover;

namespace Etcd.Simulation.Rebuilding;

/// <summary>What the manual promises of a rebuilt cluster's data.</summary>
/// <param name="Revision">It has every change of the lost cluster up to this one.</param>
/// <param name="HasAllAcknowledged">And every write that was acknowledged.</param>
/// <param name="MemberId">Of its only member; null after a restore.</param>
internal sealed record Promise(long Revision, bool HasAllAcknowledged, ulong? MemberId);

/// <summary>Does to the disks of a lost cluster what <c>etcdutl</c> does, in the same steps, and starts the new members.</summary>
internal sealed class Rebuild(Disaster lost, World world)
{
    private readonly SimRandom _chance = SimRandom.For(world.Plan.Seed, "rebuild");
    private readonly TimeProvider _clock = new StoppedClock(world.Began);

    /// <returns>Null if a tool has failed, which is a finding.</returns>
    public Promise? Run()
    {
        try
        {
            return world.Plan.Rebuild switch
            {
                RebuildKind.Recover => Recover(),
                RebuildKind.ForceNewCluster => Force(),
                RebuildKind.InitFrom => InitFrom(world.Bucket!.Objects),
                _ => Restore(world.Bucket!.Objects),
            };
        }
        catch (Exception failure)
        {
            world.Findings.Add("rebuild: failed", failure.ToString());
            return null;
        }
    }

    private Promise Force()
    {
        SimMember survivor = _chance.Pick(lost.Machines);
        Start(survivor).ForcesNewCluster = true;
        return PromiseOf([survivor], survivor);
    }

    private Promise Recover()
    {
        SimMember one = _chance.Pick(lost.Machines);
        SimMember[] survivors = [.. lost.Machines.Where(machine => machine == one || _chance.Chance(6000))];
        using Keyring keys = NewKeys();
        SurvivorDirectory[] directories =
            [.. survivors.Select(machine => SurvivorDirectory.Read(machine.Disk, machine.Options.DataDirectory, "", keys, default))];
        if (directories.Select(static each => each.Damage).FirstOrDefault(static damage => damage is not null) is { } damage)
            throw new OfflineException($"a survivor that has only crashed counts as damaged: {damage}");
        Survivor[] all = [.. directories.Select(static each => each.Survivor!)];
        int freshest = Array.IndexOf(all, SurvivorChoice.Choose(all));
        SimMember chosen = survivors[freshest];
        var self = new StoredMember(chosen.MemberId) { Name = chosen.Name, PeerUrls = chosen.Options.PeerUrls };
        using (var replacement = new MemberReplacement(chosen.Disk, chosen.Options.DataDirectory, ""))
        {
            long highest = all.Max(static each => each.Revision);
            new MemberRecovery(chosen.Disk, directories[freshest], self, keys, _clock) { HighestRevision = highest }
                .Build(replacement, default);
            replacement.Complete(_clock.GetUtcNow(), static _ => { });
        }
        chosen.CutPower(); // The command has ended, so its result must be durable.
        Start(chosen);
        return PromiseOf(survivors, chosen);
    }

    /// <summary>What a member has shown to readers is in its log, and each acknowledged write is in the logs of most voters.</summary>
    private Promise PromiseOf(SimMember[] survivors, SimMember chosen)
    {
        ulong[] voters = [.. lost.Members.Where(static member => !member.IsLearner).Select(static member => member.Id)];
        bool areHalf = 2 * survivors.Count(machine => voters.Contains(machine.MemberId)) >= voters.Length;
        return new Promise(survivors.Max(static machine => machine.Promises.HighestShown), areHalf, chosen.MemberId);
    }

    private Promise Restore(IObjectStore store)
    {
        IReadOnlyList<Timeline> timelines = Restored.Timelines(store);
        long? wanted = PickRevision(timelines);
        var target = new RecoveryTarget { Revision = wanted };
        long replayed = 0;
        foreach (SimMember machine in lost.Machines)
        {
            RecoveryPlan plan = new RecoveryPlanner(store, timelines).PlanAsync(target, default).GetAwaiter().GetResult();
            (RestorePoint point, _, replayed) = Restore(machine, lost.Machines, plan, timelines, setup: null);
            target = new RecoveryTarget { Timeline = point.Timeline, Index = point.Index }; // The printed --point.
            machine.CutPower();
            Start(machine);
        }
        return PromiseOf(timelines, wanted, replayed);
    }

    private Promise InitFrom(IObjectStore store)
    {
        IReadOnlyList<Timeline> timelines = Restored.Timelines(store);
        var target = new RecoveryTarget { Revision = PickRevision(timelines) };
        RecoveryPlan plan = new RecoveryPlanner(store, timelines).PlanAsync(target, default).GetAwaiter().GetResult();
        using Keyring keys = NewKeys();
        StoredSetup setup = StoredSetup.FindAsync(timelines, plan.Timeline, keys, default).GetAwaiter().GetResult()
            ?? throw new OfflineException("the archive has no set-up");
        var authority = ClusterAuthority.Parse(SetupSource.Parse(setup.Payload.Span).Authority);
        SimMember old = _chance.Pick(lost.Machines), machine = world.Reinstall(old);
        if (authority != AuthorityFolder.Read(ManagedMachine.Layout.AuthorityFolder, new ManagedFiles(old.Disk)))
            throw new OfflineException($"the archive has other CAs than {old.Name} had");

        (_, ulong id, long replayed) = Restore(machine, [machine], plan, timelines, setup);
        machine.Managed!.SetUp(authority, new MemberRecord(MemberStage.Running, id, []), _clock);
        machine.CutPower();
        machine.Boot(TimeSpan.FromMilliseconds(1));
        return PromiseOf(timelines, target.Revision, replayed);
    }

    /// <summary>The newest state may be later than the last mark, if a segment filled up before the next one.</summary>
    private static Promise PromiseOf(IReadOnlyList<Timeline> timelines, long? wanted, long replayed) =>
        new(wanted ?? Math.Max(timelines[^1].Spans[^1].To.Revision, replayed), HasAllAcknowledged: false, MemberId: null);

    /// <returns>Null for the newest.</returns>
    private long? PickRevision(IReadOnlyList<Timeline> timelines)
    {
        RecoverableSpan span = _chance.Pick(timelines[^1].Spans);
        return _chance.Chance(5000) ? null : _chance.Between((int)span.From.Revision, (int)span.To.Revision + 1);
    }

    private (RestorePoint Point, ulong MemberId, long Revision) Restore(
        SimMember machine, IEnumerable<SimMember> all, RecoveryPlan plan, IReadOnlyList<Timeline> timelines, StoredSetup? setup)
    {
        using Keyring keys = NewKeys();
        using var replacement = new MemberReplacement(machine.Disk, machine.Options.DataDirectory, "");
        if (!keys.IsEmpty && plan.Timeline.Head.EncryptedSince is not null && plan.Bases.Any(static start => start.KeyNames is null))
            keys.Use(keys.Create(_clock.GetUtcNow(), default));
        var replay = new Replay(plan, machine.Disk, replacement.Draft.Database, _clock) { Keys = keys };
        ReplayedState state = replay.RunAsync(default).GetAwaiter().GetResult();
        TimelineName name = plan.Timeline.Name;
        var point = RestorePoint.After(timelines, name.Number, state.Index, RestorePoint.UsualBump);
        if (setup?.IsAfter(name, state.Index) == true)
            LaterClients.Apply(state.Auth, SetupSource.Parse(setup.Payload.Span));
        long revision = state.Kv.AppliedRevision;
        state.Dispose();

        string listed = string.Join(',', all.Select(static each => $"{each.Name}={each.Options.PeerUrls[0]}"));
        if (!InitialCluster.TryParse(listed, out InitialCluster? cluster, out string? error)
            || !cluster.TryMakeMembers(point.Token(name.Id), out IReadOnlyList<StoredMember>? members, out error))
        {
            throw new OfflineException(error);
        }
        var restore = new MemberRestore(machine.Disk, replacement.Draft, default) { Keys = keys, Removed = state.Cluster.Current.Removed };
        restore.ReadContent(); // Takes the database's data key.
        ulong id = restore.Write(members, machine.Name, point.Revision, state.V2, state.Cluster.Current.Version).NodeId;
        Claim.RestoredFrom(plan.Timeline.Reader.Store.Url, name, timelines[^1].End.Head).Write(machine.Disk, replacement.DraftMember);
        replacement.Complete(_clock.GetUtcNow(), static _ => { });
        return (point, id, revision);
    }

    private Keyring NewKeys() => new(world.KeySources, random: _chance.Bytes);

    private SimMember Start(SimMember old)
    {
        SimMember machine = world.TakeOver(old);
        machine.Boot(_chance.Between(TimeSpan.FromMilliseconds(1), TimeSpan.FromSeconds(2)));
        return machine;
    }

    /// <summary>A replay may ask for the time on threads of the pool, which the simulator's clock rejects.</summary>
    private sealed class StoppedClock(DateTimeOffset now) : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => now;
    }
}

using Etcd.Archive;
using Etcd.Archive.Reading;
using Etcd.Archive.Recovery;
using Etcd.Encryption;
using Etcd.Enrollment.Archiving;
using Etcd.Enrollment.Authority;
using Etcd.Enrollment.Joining;
using Etcd.Pki.Managed;
using Etcd.Restoring.Job;
using Etcd.Restoring.Offline;
using Etcd.Restoring.Offline.Recover;
using Etcd.Simulation.Archiving;
using Etcd.Simulation.Clock;
using Etcd.Simulation.Cluster;
using Etcd.Simulation.Managed;
using Etcd.Simulation.Runs;
using Etcd.Simulation.Scheduling;
using Etcd.Store.Membership;
using Etcd.TestKit.Disks;

namespace Etcd.Simulation.Rebuilding;

/// <summary>What the manual promises of a rebuilt cluster's data.</summary>
/// <param name="Revision">It has every change of the lost cluster up to this one.</param>
/// <param name="HasAllAcknowledged">And every write that was acknowledged.</param>
/// <param name="MemberId">Of its only member; null after a restore.</param>
internal sealed record Promise(long Revision, bool HasAllAcknowledged, ulong? MemberId);

/// <summary>Runs the commands' <see cref="RestoreJob"/> on the disks of a lost cluster, and starts the new members.</summary>
internal sealed class Rebuild(Disaster lost, World world)
{
    private const int MostDiskOperations = 90;

    private readonly SimRandom _faults = SimRandom.For(world.Plan.Seed, "failed restores");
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
        IObjectStore? archive = ChooseArchive(chosen, directories[freshest]);
        long archived = archive is null ? 0 : Restored.Timelines(archive).Select(static each => each.Head.Mark.Revision).LastOrDefault();
        RestoreReport report = RunJob(chosen, jobKeys =>
        {
            var source = SurvivorSource.InPlace(chosen.Disk, chosen.Options.DataDirectory, "", jobKeys, default);
            source = source with { HighestRevision = all.Max(static each => each.Revision), Archive = archive };
            return new RestoreJobRequest(source, chosen.Options.DataDirectory, NewMembers.Alone(self));
        });
        if (report.Data.Plan is not null)
            world.Reached.Add("recovered writes from the archive");
        Start(chosen);
        Promise promise = PromiseOf(survivors, chosen);
        return promise with { Revision = Math.Max(promise.Revision, archived) };
    }

    /// <summary>The operator goes on without an archive that ends in a gap. Any other rejection is a finding.</summary>
    private IObjectStore? ChooseArchive(SimMember survivor, SurvivorDirectory directory)
    {
        var source = new SurvivorSource(directory) { Archive = world.Bucket?.Objects };
        try
        {
            ArchiveComparison.MakeAsync(source, survivor.Disk, default).GetAwaiter().GetResult();
            return source.Archive;
        }
        catch (OfflineException) when (Restored.Timelines(source.Archive!) is [.., var last] && !HasBaseAfterLastGap(last))
        {
            return null;
        }

        static bool HasBaseAfterLastGap(Timeline timeline) => timeline.Bases.Any(one => one.Anchor.ChainStart == timeline.Head.ChainStart);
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
        string listed = string.Join(',', lost.Machines.Select(static each => $"{each.Name}={each.Options.PeerUrls[0]}"));
        if (!InitialCluster.TryParse(listed, out InitialCluster? cluster, out string? error))
            throw new OfflineException(error);
        SourceData? data = null;
        foreach (SimMember machine in lost.Machines)
        {
            var source = new ArchiveMoment(store, new RecoveryTarget { Revision = wanted }) { Point = data?.Point };
            var request = new RestoreJobRequest(source, machine.Options.DataDirectory, NewMembers.Together(machine.Name, _ => cluster))
            {
                KeepsMemberCertificates = true,
                ComparesOldData = true,
                DiscardsLaterWrites = true,
            };
            data = RunJob(machine, _ => request).Data;
            Start(machine);
        }
        return PromiseOf(timelines, wanted, data!.Content.Revision);
    }

    private Promise InitFrom(IObjectStore store)
    {
        IReadOnlyList<Timeline> timelines = Restored.Timelines(store);
        var source = new ArchiveMoment(store, new RecoveryTarget { Revision = PickRevision(timelines) });
        SimMember old = _chance.Pick(lost.Machines), machine = world.Reinstall(old);
        var alone = NewMembers.Alone(machine.Name, machine.Options.PeerUrls, token: "restored");
        RestoreReport report = RunJob(machine, _ => new RestoreJobRequest(source, machine.Options.DataDirectory, alone));
        ClusterAuthority authority = new CaChoice(_clock) { ArchiveUrl = store.Url }.Choose(report.Setup).Authority;
        if (authority != AuthorityFolder.Read(ManagedMachine.Layout.AuthorityFolder, ManagedMachine.OpenFiles(old.Disk, NewKeys(), _clock)))
            throw new OfflineException($"the archive has other CAs than {old.Name} had");

        machine.Managed!.SetUp(authority, new MemberRecord(MemberStage.Running, report.MemberId, []), _clock);
        machine.CutPower();
        machine.Boot(TimeSpan.FromMilliseconds(1));
        return PromiseOf(timelines, source.Moment.Revision, report.Data.Content.Revision);
    }

    /// <summary>The newest state may be later than the last mark, if a segment filled up before the next one.</summary>
    private static Promise PromiseOf(IReadOnlyList<Timeline> timelines, long? wanted, long replayed) =>
        new(wanted ?? Math.Max(timelines[^1].Spans[^1].To.Revision, replayed), HasAllAcknowledged: false, MemberId: null);

    /// <returns>Null for the newest.</returns>
    private long? PickRevision(IReadOnlyList<Timeline> timelines)
    {
        RecoverableSpan span = _chance.Pick(timelines[^1].Spans);
        return _chance.Chance(5000) ? null : _chance.Between(span.From.Revision, span.To.Revision + 1);
    }

    /// <summary>Runs a restore. The disk may fail or lose power in it, and the operator then repeats it.</summary>
    private RestoreReport RunJob(SimMember machine, Func<Keyring, RestoreJobRequest> request)
    {
        while (true)
        {
            var disk = (CrashDisk)machine.Disk;
            long failing = _faults.Chance(6000) ? disk.Operations + _faults.Between(1, MostDiskOperations) : long.MaxValue;
            DiskFault fault = _faults.Pick<DiskFault>([DiskFault.PowerCut, DiskFault.NoSpace, DiskFault.Error]);
            disk.Fault = operation => operation.Ordinal == failing ? fault : DiskFault.None;
            try
            {
                using Keyring keys = NewKeys();
                using var job = new RestoreJob(request(keys) with { AssumesSilentArchive = true }, disk, keys, _clock);
                RestoreReport report = job.PrepareAsync(default).GetAwaiter().GetResult();
                job.FenceAsync(default).GetAwaiter().GetResult();
                job.Complete();
                return report;
            }
            catch (Exception failure) when (disk.Operations >= failing && (disk.IsOff || RestoreJob.Explain(failure) is not null))
            {
                world.Reached.Add("repeated a failed restore");
            }
            finally
            {
                disk.Fault = null;
                machine.CutPower(); // The result of a command that has ended must be durable.
            }
        }
    }

    private Keyring NewKeys() => new(world.KeySources, random: _chance.Bytes);

    private SimMember Start(SimMember old)
    {
        SimMember machine = world.TakeOver(old);
        machine.Boot(_chance.Between(TimeSpan.FromMilliseconds(1), TimeSpan.FromSeconds(2)));
        return machine;
    }
}

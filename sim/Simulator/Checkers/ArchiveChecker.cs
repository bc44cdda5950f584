using Etcd.Archive;
using Etcd.Archive.Format;
using Etcd.Archive.Reading;
using Etcd.Archive.Recovery;
using Etcd.Encryption;
using Etcd.Foundation.Remedies;
using Etcd.Simulation.Archiving;
using Etcd.Simulation.Cluster;
using Etcd.Simulation.Runs;
using Etcd.Simulation.Scheduling;

namespace Etcd.Simulation.Checkers;

/// <summary>Lets the members archive to a bucket that fails and stalls. When all is calm the archive must be whole and current, no proof
/// may have failed, and the revisions that it offers must be those that the cluster had.
/// A rebuilt cluster must have begun timeline 2.</summary>
internal sealed class ArchiveChecker(World world)
{
    private const int RevisionsPerSpan = 3, BasesPerSpan = 3;

    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(120);

    private readonly SimRandom _chance = SimRandom.For(world.Plan.Seed, "archive");
    private readonly SimBucket _bucket = new(world.NewClientProcess("bucket"), SimRandom.For(world.Plan.Seed, "bucket"))
    {
        Objects = world.Former?.Bucket?.Objects ?? new(),
    };

    /// <summary>No member's disk names the timeline, and all members ask the operator (docs/adr/0043).</summary>
    public bool IsOrphaned { get; private set; }

    private int OwnTimeline => world.Former is null ? 1 : 2;

    /// <summary>Before the first member is added.</summary>
    public void Begin()
    {
        world.Bucket = _bucket;
        world.Settings!.Archive.BaseInterval = TimeSpan.FromSeconds(_chance.Between(3, 60));
        world.Settings.Archive.ProofInterval = TimeSpan.FromSeconds(_chance.Between(3, 30));
        world.Settings.Archive.Retention = TimeSpan.FromSeconds(_chance.Between(20, 120));
        _bucket.Objects.BeforeRequest = (_, name, _) =>
        {
            if (name.Contains("/proofs/", StringComparison.Ordinal))
                world.At(world.Scheduler.Now, "proof", () => CheckProof(name));
            return Task.CompletedTask;
        };
        for (TimeSpan at = TimeSpan.Zero; at < world.Plan.Load; at += _chance.Between(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(10)))
            world.At(at, "the bucket changes", Disturb);
        world.At(world.Plan.Load, "the bucket heals", Heal);
    }

    private bool IsClaimUnsaved => world.Reached.Contains(SimLogSink.ClaimUnsaved);

    public void Check()
    {
        IReadOnlyList<Timeline> timelines = [];
        ulong index = world.States.PublishedIndex;
        for (TimeSpan end = world.Scheduler.Now + s_patience; !IsCurrent(timelines = Restored.Timelines(_bucket.Objects), index);)
        {
            if (world.Scheduler.Now >= end)
            {
                IEnumerable<Problem> problems = world.Members.SelectMany(static m => m.Running?.Archive?.Problems ?? []);
                IsOrphaned = timelines is [var only]
                    && (world.States.Cluster.IsRemoved(only.Head.WriterId) || (only.Head.Sequence == 1 && IsClaimUnsaved))
                    && world.Members.Where(static each => each.IsWanted).All(LacksClaimAndSaysSo);
                if (IsOrphaned)
                    world.Excuses.Add(Excuse.OrphanedTimeline);
                else
                    world.Findings.Add("archive: behind", $"it does not reach revision {world.Log.Last}: {string.Join("; ", problems)}");
                break;
            }
            world.Scheduler.RunUntil(world.Scheduler.Now + TimeSpan.FromSeconds(1));
        }
        CheckContent();
    }

    /// <summary>What the archive has must be intact and right, however far it reaches.</summary>
    public void CheckContent()
    {
        IReadOnlyList<Timeline> timelines = Restored.Timelines(_bucket.Objects);
        foreach (Timeline timeline in timelines)
        {
            var check = new ArchiveCheck(timeline, progress: null) { Keys = new Keyring(world.KeySources) };
            foreach (ArchiveException damage in check.RunAsync(default).GetAwaiter().GetResult())
                world.Findings.Add("archive: damaged", damage.Message);
        }
        foreach (RecoverableSpan span in timelines.Where(each => each.Name.Number == OwnTimeline).SelectMany(static own => own.Spans))
        {
            for (int i = 0; i < RevisionsPerSpan; i++)
                CheckRevision(i == 0 ? span.To.Revision : _chance.Between(span.From.Revision, span.To.Revision + 1));
        }
    }

    /// <summary>Each base must lead to the cluster's whole state, whoever wrote it, and also in the middle of faults.</summary>
    public void CheckBases()
    {
        IReadOnlyList<Timeline> timelines = Restored.Timelines(_bucket.Objects);
        foreach (RecoverableSpan span in timelines.Where(each => each.Name.Number == OwnTimeline).SelectMany(static own => own.Spans))
        {
            try
            {
                var target = new RecoveryTarget { Timeline = OwnTimeline, Index = span.To.Index };
                RecoveryPlan plan = Restored.Plan(_bucket.Objects, target);
                foreach (BaseHeader start in plan.Bases.TakeLast(BasesPerSpan))
                    CheckRestore(plan with { Bases = [start] });
            }
            catch (ArchiveException failure)
            {
                world.Findings.Add("archive: not restored", $"index {span.To.Index}: {failure.Message}");
            }
        }
    }

    private static bool LacksClaimAndSaysSo(SimMember machine) =>
        !machine.Disk.FileExists(Path.Combine(machine.Options.MemberDirectory, Claim.FileName))
        && machine.Running?.Archive?.Problems.Any(static one => one.Fix.Contains("--archive-take-over", StringComparison.Ordinal)) == true;

    private void CheckRestore(RecoveryPlan plan)
    {
        using Archive.Recovery.ReplayedState state = Restored.Replay(plan, new Keyring(world.KeySources));
        world.States.CompareRestored($"a restore from base {plan.Bases[0].Name}", state.Rooms, state.Index);
    }

    private bool IsCurrent(IReadOnlyList<Timeline> timelines, ulong index) =>
        timelines is [.., { Spans: [.., var last] } own] && own.Name.Number == OwnTimeline
        && last.To.Revision >= world.Log.Last && last.To.Index >= index;

    private void Heal()
    {
        (_bucket.FailuresPer10000, _bucket.LongestDelay) = (0, TimeSpan.FromMilliseconds(20));
        _bucket.IsUnreachable = static (_, _) => false;
    }

    private void Disturb()
    {
        Heal();
        int cutOff = _chance.Between(0, world.Plan.Members + 1);
        switch (_chance.Between(0, 6))
        {
            case 0:
                _bucket.FailuresPer10000 = 2000;
                break;
            case 1:
                _bucket.LongestDelay = TimeSpan.FromSeconds(2);
                break;
            case 2:
                _bucket.IsUnreachable = (machine, _) => machine == cutOff || cutOff == world.Plan.Members;
                break;
        }
    }

    private void CheckProof(string name)
    {
        Func<string, string, CancellationToken, Task>? watching = _bucket.Objects.BeforeRequest;
        _bucket.Objects.BeforeRequest = null;
        Hashed<Proof>? proof = ArchiveObject.ReadHeaderAsync<Proof>(_bucket.Objects, name, default).GetAwaiter().GetResult();
        if (proof is { Header.Failure.Length: > 0 })
            world.Findings.Add("archive: proof failed", proof.Header.Failure);
        _bucket.Objects.BeforeRequest = watching;
    }

    private void CheckRevision(long revision)
    {
        Restored restored;
        try
        {
            var target = new RecoveryTarget { Timeline = OwnTimeline, Revision = revision };
            restored = Restored.From(_bucket.Objects, target, new Keyring(world.KeySources));
        }
        catch (ArchiveException failure)
        {
            world.Findings.Add("archive: not restored", $"revision {revision}: {failure.Message}");
            return;
        }
        if (restored.Revision != revision)
            world.Findings.Add("archive: wrong data", $"revision {revision} was asked for, and {restored.Revision} restored");
        foreach ((string key, LoggedChange expected, LoggedChange actual) in world.Log.Differences(restored.Keys, revision))
            world.Findings.Add("archive: wrong data", $"at {revision}, {key} was {expected}, not {actual}");
    }
}

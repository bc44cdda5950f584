using Etcd.Foundation.Health;
using Etcd.Foundation.Logging;
using Etcd.Server.Snapshots;
using Etcd.Wal;

namespace Etcd.Server.Repairing;

/// <summary>Watches the files that only the next start reads: the newest .snap file, and the log's segments since. The member has their
/// content in memory, so a new snapshot can take the place of a lost one.</summary>
internal sealed class ReplayFiles(MemberParts member, Logger log)
{
    private const long MostVerifiedBytes = 4 << 20;

    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(30);

    private readonly FreshSnapshot _snapshot = new(member.Booted.Log, member.Snapshots, member.Apply, member.Applied, member.Proposer, log);
    private readonly Lock _lock = new();
    private volatile Loss? _loss;
    private long? _lookedAt;
    private bool _hasMarkedV2Keys;

    private ulong StartIndex => Math.Max(member.Booted.Start.Index, member.Booted.Log.SnapshotIndex);

    public static void Attach(MemberParts member, Logger log)
    {
        var files = new ReplayFiles(member, log);
        member.Upkeep.Timers.Every(DamageWatch.Interval, "files of the replay", files.Step);
        member.Health.Add("start-log", HealthRisk.Restart, files.FindProblems, new SharedRefresh(() => files.Look(TimeSpan.Zero)).RunAsync);
    }

    private void Step()
    {
        Look(_loss is null ? s_pause : HealthChecks.RefreshPause);
        if (_loss is { SnapshotHelps: true } && member.Options.RepairsItself && !member.Booted.OwesRepair)
        {
            if (_snapshot.Advance(member.Stopping) is not null)
                Look(TimeSpan.Zero);
        }
        else
        {
            _snapshot.Reset();
        }
        if (!_hasMarkedV2Keys && member.Booted.Rooms.V2.HasUserData)
            _hasMarkedV2Keys = new DamageMarks(member.Files, member.Options).HasV2Keys = true;
    }

    /// <param name="pause">A result that is younger stays.</param>
    private void Look(TimeSpan pause)
    {
        lock (_lock)
        {
            if (_lookedAt is { } last && member.Clock.GetElapsedTime(last) < pause)
                return;
            ulong start = StartIndex;
            Loss? loss = FindLoss(start);
            // A snapshot meanwhile lets the purger delete those files.
            if (start != StartIndex)
                return;
            if (loss is not null && _loss is null)
                log.Error("a file that the next start needs is lost", ("error", loss.Cause), ("fix", FixOf(loss)));
            (_loss, _lookedAt) = (loss, member.Clock.GetTimestamp());
        }
    }

    private Loss? FindLoss(ulong start)
    {
        MemberOptions options = member.Options;
        try
        {
            ulong tail = member.Booted.Log.TailFirstIndex;
            if (WalReader.SegmentRange(member.Files, options.LogDirectory, start) is not { } range || range.Last < tail)
                return new Loss($"a *.wal file in {options.LogDirectory} is missing", SnapshotHelps: false);
            if (range.First > start)
                return new Loss($"the oldest *.wal files in {options.LogDirectory} were deleted too early", SnapshotHelps: true);
            return start == 0 || member.Booted.Snapshots.IsSound(start, MostVerifiedBytes)
                ? null
                : new Loss($"the .snap file of index {start} in {options.SnapDirectory} is lost or damaged", SnapshotHelps: true);
        }
        catch (WalException)
        {
            return null; // The whole log is gone, which the check start-files reports.
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return new Loss(failure.Message, SnapshotHelps: false);
        }
    }

    private IEnumerable<HealthProblem> FindProblems() => _loss is not { } loss ? [] :
        [new(Severity.Error, "could not start again on its log: a file is lost or damaged") { Cause = loss.Cause, Fix = FixOf(loss) }];

    private string FixOf(Loss loss) => loss.SnapshotHelps && member.Options.RepairsItself
        ? "do not stop it: while there is a quorum, it replaces the file within seconds. Find out what has deleted or damaged it"
        : "do not stop it. Put the file back; or save a snapshot, and then replace the member, or restore a lone one from that snapshot";

    private sealed record Loss(string Cause, bool SnapshotHelps);
}

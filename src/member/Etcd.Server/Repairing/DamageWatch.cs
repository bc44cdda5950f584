using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Threading;
using Etcd.Server.Boot;
using Etcd.Server.Membership;
using Etcd.Server.Peers;
using Etcd.Store.AtRest;
using Etcd.Store.Backend;
using Etcd.Store.Membership;

namespace Etcd.Server.Repairing;

/// <summary>Looks for damage in a running member's database, and decides what follows from it (ADR 0053).</summary>
/// <remarks>The member stops for a repair only if the others are a healthy quorum. Until then it votes, and serves what it can
/// verify.</remarks>
internal sealed class DamageWatch(
    BootedMember booted, IFileSystem files, PeerQuestions questions, LeadershipCalls leadership, Func<Task<bool>>? hasKeyAsync,
    MemberOptions options, MemberEnd end, TimeProvider clock, Logger log, CancellationToken stopping) : IDisposable
{
    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    private const int ScrubBytes = 1 << 20;

    /// <summary>A transfer that fails holds the writes up for an election timeout.</summary>
    private static readonly TimeSpan s_betweenHandovers = TimeSpan.FromSeconds(30);

    /// <summary>How long a repair that has left no file to delete is reported.</summary>
    private static readonly TimeSpan s_recent = TimeSpan.FromHours(1);

    private readonly DatabaseDamage _database = new(booted.Rooms.Backend);
    private readonly LocalRepair _local = new(booted.Rooms.Backend, options, log);
    private readonly Reminder _reminder = new(clock, TimeSpan.FromMinutes(10));
    private readonly Lock _lock = new();
    private IBackgroundJob? _job;
    private volatile CorruptException? _beyondLocalRepair;
    private long _scrubOffset, _scrubPasses;
    private int _localRepairs = booted.WasRepairedWithoutCopy ? 1 : 0;
    private long _repairedAt = clock.GetTimestamp();
    private long? _handoverAt;

    public bool IsDamaged => booted.Damage.First is not null || HasQuarantine;

    public bool HasQuarantine => _database.QuarantinedCount > 0;

    public DamageStatus Status => new(
        IsDamaged || booted.OwesRepair, _database.QuarantinedCount, Volatile.Read(ref _scrubPasses),
        RecentLocalRepairs + (files.FileExists(options.DamagedDatabasePath) ? 1 : 0))
    {
        HasLostItsLog = HasFolder(MemberLayout.LostPrefix),
        HasDataBeforeRestore = HasFolder(MemberLayout.MemberBeforeRestorePrefix),
    };

    private int RecentLocalRepairs =>
        clock.GetElapsedTime(Volatile.Read(ref _repairedAt)) < s_recent ? Volatile.Read(ref _localRepairs) : 0;

    private bool HasFolder(string prefix) => files.DirectoryExists(options.DataDirectory)
        && files.List(options.DataDirectory).Any(name => Path.GetFileName(name).StartsWith(prefix, StringComparison.Ordinal));

    private IReadOnlyList<StoredMember> Members => booted.Rooms.Cluster.Current.Members;

    /// <summary>Verifies the next part of the file.</summary>
    public void Scrub()
    {
        if (booted.Damage.First is null)
            RunInBackground(ScrubNext);
    }

    public async Task LookAsync()
    {
        if (booted.Damage.First is not { } damage)
        {
            if (HasQuarantine)
                RunInBackground(RemindOfQuarantine);
            else if (booted.OwesRepair && (await PlanAsync()).Source is not null)
                await StopForRepairAsync(new CorruptException(options.SnapDirectory, -1, "the newest .snap file was lost"));
            return;
        }
        bool isAlone = Members.Count == 1;
        RepairPlan plan = await PlanAsync();
        if (damage != booted.Damage.First)
            return;
        if (plan.Source is not null)
            await StopForRepairAsync(damage);
        else if (damage != _beyondLocalRepair && options.KeepsChecksums)
            RunInBackground(() => RepairHere(damage, isAlone));
        else
            await WaitForRepairAsync(damage, plan.Obstacle);
    }

    /// <summary>Returns when nothing reads the database any more. After the member's token was cancelled.</summary>
    public void Dispose()
    {
        lock (_lock)
            _job?.Finish();
    }

    private async Task<RepairPlan> PlanAsync() =>
        Members.Count == 1 ? new RepairPlan(null, "more is damaged than the values of keys")
        : !options.RepairsItself ? new RepairPlan(null, "--auto-repair is off")
        : MayLackRoom() ? new RepairPlan(null, DatabaseFetch.DescribeLackOfRoom(options, booted.Rooms.Backend.SizeBytes))
        : hasKeyAsync is not null && !await hasKeyAsync()
            ? new RepairPlan(null, "its encryption key is missing or out of reach, so it could not start again")
        : await RepairPlan.MakeAsync(booted.MemberId, Members, isRunning: true, questions, options.RequestTimeout, stopping);

    /// <summary>Also on a disk that may compress: a member that serves must not stop for a repair that then does not fit.</summary>
    private bool MayLackRoom()
    {
        // The repair deletes the file that an earlier one has kept.
        using IFile? kept =
            files.FileExists(options.DamagedDatabasePath) ? files.OpenFile(options.DamagedDatabasePath, FileOpenMode.Read) : null;
        return files.FreeBytes(options.SnapDirectory) + (kept?.Length ?? 0) < booted.Rooms.Backend.SizeBytes;
    }

    private async Task StopForRepairAsync(CorruptException damage)
    {
        await leadership.ResignAsync();
        if (stopping.IsCancellationRequested)
            return;
        new DamageMarks(files, options).NeedsRepair = true;
        end.Fail(damage);
    }

    /// <summary>A damaged leader can send no snapshot, and its repair may wait for the very member that needs one.</summary>
    private async Task WaitForRepairAsync(CorruptException damage, string obstacle)
    {
        if (_reminder.IsDue(obstacle))
            ReportUnrepaired(damage, obstacle);
        if (!leadership.Leads || (_handoverAt is { } last && clock.GetElapsedTime(last) < s_betweenHandovers))
            return;
        _handoverAt = clock.GetTimestamp();
        IEnumerable<StoredMember> voters = Members.Where(other => !other.IsLearner && other.Id != booted.MemberId);
        if (await RepairPlan.FindUndamagedAsync(voters, questions, options.RequestTimeout, stopping) is { } successor)
            await leadership.HandOverAsync(successor.Id);
    }

    private void RepairHere(CorruptException damage, bool isAlone)
    {
        if (damage != booted.Damage.First)
            return;
        // More damage shows again when it is read.
        if ((options.RepairsItself && _local.CorrectFlippedBits()) || (isAlone && _local.TryQuarantine(IsInIndex)))
        {
            CountRepair();
            _reminder.Reset();
            booted.Damage.Clear();
        }
        else
        {
            _beyondLocalRepair = damage;
        }
    }

    private void CountRepair()
    {
        Volatile.Write(ref _localRepairs, RecentLocalRepairs + 1);
        Volatile.Write(ref _repairedAt, clock.GetTimestamp());
    }

    // A record with a damaged name would be taken for garbage by the next compaction.
    private bool IsInIndex(KeyAtRevision record) =>
        record.Key.Length == 0 || booted.Rooms.Mvcc.CountKeys(record.Key, [.. record.Key, 0], withDeleted: true) > 0;

    private void ReportUnrepaired(CorruptException damage, string obstacle) => log.Error(
        "the database is damaged, and this member serves only what it can verify", LogField.Error(damage),
        ("cure", $"{obstacle}. If that does not change, {Replacement.FixFor(options, booted.MemberId, Members, hasData: true)}"
            + (Members.Count > 1 ? ". It still votes, so stop it only when `etcdctl member ok-to-stop` allows that" : "")));

    private void RemindOfQuarantine()
    {
        if (_database.ListQuarantined().Count == 0)
            log.Info("the damaged records are gone from the database");
        else if (_reminder.IsDue("quarantine"))
            _local.ReportQuarantine();
    }

    private void ScrubNext()
    {
        _scrubOffset = _database.Scrub(_scrubOffset, ScrubBytes, out int rewritten) ?? 0;
        if (_scrubOffset == 0)
            Interlocked.Increment(ref _scrubPasses);
        if (rewritten > 0)
        {
            CountRepair();
            log.Error(
                "pages of the database were damaged on the disk, and were written again from memory", ("path", options.DatabasePath),
                ("pages", rewritten), ("fix", "check this machine's disk"));
        }
    }

    /// <summary>One job at a time; the timers ask again.</summary>
    private void RunInBackground(Action work)
    {
        lock (_lock)
        {
            if (_job is not { IsFinished: false } && !stopping.IsCancellationRequested)
                _job = options.Executor.Start(() => Run(work));
        }
    }

    private void Run(Action work)
    {
        try
        {
            work();
        }
        catch (CorruptException damage)
        {
            booted.Damage.Add(damage);
        }
        catch (Exception failure)
        {
            end.Fail(failure);
        }
    }
}

/// <param name="IsDamaged">The database or the newest .snap file has damage that is not repaired.</param>
/// <param name="QuarantinedRecords">Records that a lone member does not serve.</param>
/// <param name="ScrubPasses">How often the whole file was verified since the start.</param>
/// <param name="RecentRepairs">Repairs that kept no file, until an hour after the last, and one more while a damaged file is
/// kept.</param>
public readonly record struct DamageStatus(bool IsDamaged, int QuarantinedRecords, long ScrubPasses, int RecentRepairs)
{
    /// <summary>It has rejoined under a new id, and still keeps what was left of its data.</summary>
    public bool HasLostItsLog { get; init; }

    /// <summary>It still keeps the data that a restore or a recovery has replaced.</summary>
    public bool HasDataBeforeRestore { get; init; }
}

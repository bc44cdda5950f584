using Etcd.Encryption;
using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Protocol.Raft;
using Etcd.Protocol.Wire;
using Etcd.Server.Auditing;
using Etcd.Server.Boot;
using Etcd.Server.Peers;
using Etcd.Store.Backend;
using Etcd.Store.Membership;
using Etcd.Wal;
using Etcd.Wal.Snapshots;

namespace Etcd.Server.Repairing;

/// <summary>Gives a starting member whose log is whole a database that it can open (ADR 0053).</summary>
/// <remarks><code>
/// another member's database ─ else → correct flipped bits ─ else, alone → quarantine ─ else → wait for a quorum, or give up
/// </code>
/// Each is tried once for a start. The fetched state is stored as a leader's snapshot is, so the member keeps its id, its vote and its
/// later entries, and a crash at any point is finished by the next start.</remarks>
internal sealed class RepairAtStart(
    IFileSystem files, MemberOptions options, SnapshotDirectory snapshots, StorageOpener storage, PeerQuestions questions,
    TimeProvider clock, Logger log)
{
    /// <summary>The others may need a moment to elect a leader and to miss this member.</summary>
    private const int PatientElections = 3;

    private static readonly TimeSpan s_longestPause = TimeSpan.FromSeconds(15);

    private readonly DamageMarks _marks = new(files, options);
    private IReadOnlyList<StoredMember> _members = [];
    private OwnChanges? _beforeRepair;
    private bool _hasFetched, _hasCorrected, _hasQuarantined;

    /// <summary>No other member can help at present, so the start is to try the files as they are.</summary>
    private bool _isPostponed;

    /// <summary>The repair was postponed for a reason that may pass.</summary>
    private bool _mayWorkLater;

    /// <summary>Offsets of the bits that were corrected. Their keys can be named only when the database is open.</summary>
    private IReadOnlyList<long> _corrected = [];

    /// <summary>Why there was no repair, and what the operator can do. After <see cref="TryAsync"/> has failed.</summary>
    private string _fix = "";

    /// <summary>Restarts the member, and repairs what keeps it from that.</summary>
    /// <param name="restart">Is told whether the repair is postponed.</param>
    /// <exception cref="BootException">The damage cannot be repaired.</exception>
    public async Task<BootedMember> RunAsync(Func<bool, BootedMember> restart, CancellationToken cancellationToken)
    {
        if (_marks.HasLostEntries && !options.ForceNewCluster)
        {
            throw new LostLogException(
                "the write-ahead log lacks entries that this member has acknowledged",
                $"{Replacement.GeneralCure(options)}. If you have put its newest files back, delete {_marks.LostEntriesPath}");
        }
        _marks.HasLostEntries = false;
        bool wasMarked = _marks.NeedsRepair;
        while (true)
        {
            try
            {
                storage.Damage.Clear();
                BootedMember restarted = restart(_isPostponed) with { BeforeRepair = _beforeRepair };
                new LocalRepair(restarted.Rooms.Backend, options, log).ReportCorrected(_corrected);
                return restarted with { HasCorrectedBits = _corrected.Count > 0, OwesRepair = _mayWorkLater && !wasMarked };
            }
            catch (Exception damage) when (IsRepairable(damage))
            {
                if (await TryAsync(damage, cancellationToken))
                    continue;
                // Compat: etcd panics without its database.
                throw damage is MissingDatabaseException missing
                    ? new BootException(missing.Message, $"{missing.Reason}; put the file back, or: {_fix}", exitCode: 2)
                    : new BootException(
                        damage.Message, $"{(damage as CorruptException)?.File ?? options.DatabasePath} is damaged: {_fix}", cause: damage);
            }
        }
    }

    /// <summary>Only bad bytes are damage. A failed invariant is a bug of this program, and must not cost a healthy database.</summary>
    private static bool IsRepairable(Exception damage) =>
        damage is RepairWantedException or MissingDatabaseException or WireFormatException
        || (damage is CorruptException corrupt && !OwnLog.IsHitBy(corrupt));

    /// <returns>True if the start is worth another attempt.</returns>
    /// <exception cref="IOException">The log cannot be read either.</exception>
    private async Task<bool> TryAsync(Exception damage, CancellationToken cancellationToken)
    {
        OwnLog own = OwnLog.Read(files, options, snapshots);
        bool isAlone = own.IsAlone || options.ForceNewCluster;
        TimeSpan pause = options.ElectionTimeout / 4;
        for (long began = clock.GetTimestamp(); ; pause = pause < s_longestPause ? pause * 1.5 : pause)
        {
            RepairPlan plan = isAlone ? new RepairPlan(null, IsFinal: true)
                : !options.RepairsItself ? new RepairPlan(null, "--auto-repair is off", IsFinal: true)
                : _hasFetched
                    ? new RepairPlan(null, "the database of another member was damaged here as well; check the disk", IsFinal: true)
                : await TryFetchAsync(own, damage, cancellationToken);
            if (plan.Source is not null)
                return true;
            bool hasWaited = plan.IsFinal || _isPostponed
                || clock.GetElapsedTime(began) >= PatientElections * options.ElectionTimeout;
            if (hasWaited && damage is RepairWantedException)
            {
                (_isPostponed, _mayWorkLater, _marks.NeedsRepair) = (true, !plan.IsFinal, false);
                return true;
            }
            if (hasWaited && TryAlone(isAlone))
                return true;
            _fix = Describe(own, isAlone, plan.Obstacle);
            if (plan.IsFinal)
                return false;
            if (hasWaited)
                log.Error("the database is damaged; waiting until it can be repaired", LogField.Error(damage), ("cure", _fix));
            await Task.Delay(pause, clock, cancellationToken);
        }
    }

    private string Describe(OwnLog own, bool isAlone, string obstacle)
    {
        if (_members.Count > 0 && _members.All(member => member.Id != own.MemberId))
            return $"{obstacle}; {Replacement.CureForRemoved(options, own.MemberId, _members)}";
        string replace =
            _members.Count > 0 ? Replacement.CureFor(options, own.MemberId, _members, hasData: true) : Replacement.GeneralCure(options);
        string asItIs = options.KeepsChecksums ? ". --checksums=false takes the file as it is, and may serve wrong data" : "";
        return (isAlone ? Replacement.GeneralCure(options) : $"{obstacle}. If that does not change, {replace}") + asItIs;
    }

    private bool TryAlone(bool isAlone)
    {
        if (!options.KeepsChecksums || !files.FileExists(options.DatabasePath))
            return false;
        try
        {
            if (options.RepairsItself && !Exchange(ref _hasCorrected)
                && (_corrected = DatabaseDamage.CorrectFlippedBits(files, options.DatabasePath, options.ChecksumPath)).Count > 0)
                return true;
            if (!isAlone || Exchange(ref _hasQuarantined))
                return false;
            using BatchingBackend backend = storage.OpenBackend();
            bool isConfined = new LocalRepair(backend, options, log).TryQuarantine(static _ => true);
            backend.Abandon();
            return isConfined;
        }
        catch (CorruptException)
        {
            return false;
        }

        static bool Exchange(ref bool isDone) => Interlocked.Exchange(ref isDone, true);
    }

    /// <returns>A plan with a source if its database is in place.</returns>
    private async Task<RepairPlan> TryFetchAsync(OwnLog own, Exception damage, CancellationToken cancellationToken)
    {
        PeerMembers?[] lists = await Task.WhenAll(own.PeerUrls(options).Select(url => questions.AskAsync(
            "the member list", 0, [url], options.ElectionTimeout,
            static (calls, at, token) => calls.MembersAsync(at, token), cancellationToken)));
        IReadOnlyList<StoredMember>[] known =
            [.. lists.Where(list => list?.ClusterId == own.ClusterId).Select(static list => list!.Members)];
        if (known.Length == 0)
            return new RepairPlan(null, "no other member responds");
        if (known.FirstOrDefault(members => members.Any(member => member.Id == own.MemberId)) is not { } listed)
        {
            _members = known[0];
            return new RepairPlan(null, "the others have removed this member", IsFinal: known.Length >= ClusterView.QuorumOf(known[0]));
        }
        _members = listed;
        RepairPlan plan =
            await RepairPlan.MakeAsync(own.MemberId, listed, isRunning: false, questions, options.RequestTimeout, cancellationToken);
        if (plan.Source is not { } source)
            return plan;
        long began = clock.GetTimestamp();
        log.Warn("the database is damaged; fetching another", LogField.Error(damage), ("from", source.Name));
        Snapshot snapshot;
        try
        {
            snapshot = await new DatabaseFetch(own, listed, snapshots, files, questions, options, clock)
                .RunAsync(source, cancellationToken);
        }
        catch (KeyException failure)
        {
            return new RepairPlan(null, $"{failure.Message}; {failure.Fix}", IsFinal: failure.Error != KeyError.Unavailable);
        }
        catch (IOException failure)
        {
            return new RepairPlan(null, failure.Message);
        }
        Install(own, snapshot);
        _beforeRepair = OwnChanges.Find(own.MemberId, own.Start.Index, own.Contents.Entries);
        log.Warn(
            "repaired the database", ("from", source.Name), ("snapshot-index", snapshot.Metadata.Index),
            ("took", clock.GetElapsedTime(began)), ("damaged-file", options.DamagedDatabasePath),
            ("fix", "check this machine's disk and memory, then delete the damaged file"));
        return plan;
    }

    private bool IsDatabaseEncrypted()
    {
        try
        {
            return !options.Keys.IsEmpty && DatabasePeek.ReadKeyHeader(files, options.DatabasePath) is not null;
        }
        catch (CorruptException)
        {
            return options.Keys.Current is not null && WalReader.Segments(files, options.LogDirectory).All(IsSegmentEncrypted);
        }

        bool IsSegmentEncrypted(string path) => WalReader.ReadKeyHeader(files, path) is not null;
    }

    private void Install(OwnLog own, Snapshot snapshot)
    {
        SnapshotMetadata position = snapshot.Metadata;
        HardState before = own.Contents.HardState;
        snapshots.Save(snapshot);
        using (WriteAheadLog wal = storage.OpenLog(own.Start, version: null).Log)
        {
            wal.SaveSnapshot(new WalSnapshot(position.Index, position.Term, position.ConfState));
            // In a later term than its own, this member has not voted.
            wal.Save(position.Term > before.Term
                ? new HardState(position.Term, 0, position.Index)
                : before with { Commit = position.Index }, []);
            wal.Sync();
        }
        if (files.FileExists(options.DatabasePath))
        {
            bool isEncrypted = IsDatabaseEncrypted();
            _marks.IsDamagedCopyEncrypted = false; // It is about an earlier copy.
            files.Rename(options.DatabasePath, options.DamagedDatabasePath);
            files.SyncDirectory(options.MemberDirectory);
            _marks.IsDamagedCopyEncrypted = isEncrypted;
        }
        files.Rename(snapshots.DatabasePath(position.Index), options.DatabasePath);
        files.SyncDirectory(options.SnapDirectory);
        _marks.NeedsRepair = false;
        (_hasFetched, _mayWorkLater) = (true, false);
    }
}

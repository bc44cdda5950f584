using Etcd.Encryption;
using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Protocol.Raft;
using Etcd.Server.Auditing;
using Etcd.Server.Boot;
using Etcd.Server.Lifecycle;
using Etcd.Server.Peers;
using Etcd.Store.Backend;
using Etcd.Store.Membership;
using Etcd.Wal;
using Etcd.Wal.Snapshots;

namespace Etcd.Server.Repairing;

/// <summary>The steps of a start that deal with a damaged database, for a member whose log is whole (ADR 0053).</summary>
/// <remarks>The fetched state is stored as a leader's snapshot is, so the member keeps its id, its vote and its later entries, and a crash
/// at any point is finished by the next start.</remarks>
internal sealed class DatabaseRepair(
    IFileSystem files, MemberOptions options, SnapshotDirectory snapshots, StorageOpener storage, PeerQuestions questions,
    TimeProvider clock, Logger log)
{
    /// <summary>For so many election timeouts, help counts as <see cref="PeerHelp.Soon"/>.</summary>
    private const int PatientElections = 3;

    private readonly DamageMarks _marks = new(files, options);
    private IReadOnlyList<StoredMember> _members = [];
    private string _obstacle = "";
    private long? _firstAsked;
    private OwnChanges? _beforeRepair;
    private bool _owesRepair, _wasMissing;

    /// <summary>Offsets of the bits that were corrected. Their keys can be named only when the database is open.</summary>
    private IReadOnlyList<long> _corrected = [];

    public PeerHelp Peers { get; set; }

    /// <returns>False if the others cannot help; <see cref="Peers"/> then says for how long.</returns>
    public async Task<bool> TryFetchAsync(StartSurvey survey, FoundDamage damage, CancellationToken cancellationToken)
    {
        if (_firstAsked is null && (survey.LacksSnapshot || damage.Kind == DamageKind.Suspected) && files.FileExists(options.DatabasePath))
        {
            ulong consistentIndex = WithDatabase(static backend => backend.ConsistentIndex, 0ul);
            RestartChecks.CheckNotBehind(survey.Own.Contents, survey.Own.Start, consistentIndex, options);
        }
        _firstAsked ??= clock.GetTimestamp();
        // The .snap file lists the members that joined before it. Without that file only the database does.
        IReadOnlyList<string> urls = survey.Own.PeerUrls(options, survey.LacksSnapshot ? ReadMembers() : []);
        RepairPlan plan = await FetchAsync(survey.Own, urls, damage, cancellationToken);
        bool hasWaited = clock.GetElapsedTime(_firstAsked.Value) >= PatientElections * options.ElectionTimeout;
        (_obstacle, Peers) = (plan.Obstacle, plan.IsFinal ? PeerHelp.Never : hasWaited ? PeerHelp.Later : PeerHelp.Soon);
        return plan.Source is not null;
    }

    /// <summary>A member that has stopped for this repair does not owe it, or it would stop again and again.</summary>
    public void Postpone(FoundDamage damage)
    {
        log.Warn("starting without a repair", ("error", damage.Error));
        (_owesRepair, _marks.NeedsRepair) = (Peers == PeerHelp.Later && !_marks.NeedsRepair, false);
    }

    public bool TryCorrectBits()
    {
        _corrected = IfReadable(() => DatabaseDamage.CorrectFlippedBits(files, options.DatabasePath, options.ChecksumPath), []);
        return _corrected.Count > 0;
    }

    public bool TryQuarantine() =>
        WithDatabase(backend => new LocalRepair(backend, options, log).TryQuarantine(new LoggedKeys(files, options).Has), false);

    /// <summary>Tells the operator, and the member, what this start has repaired.</summary>
    /// <param name="hadDatabase">False if the replay of the whole log makes a new one.</param>
    public BootedMember Report(BootedMember restarted, bool hadDatabase)
    {
        if (!hadDatabase)
        {
            log.Error(
                "the database was missing, and is rebuilt from the log", ("path", options.DatabasePath),
                ("fix", "check that its disk is mounted and sound"));
        }
        new LocalRepair(restarted.Rooms.Backend, options, log).ReportCorrected(_corrected);
        bool isWithoutCopy = _corrected.Count > 0 || !hadDatabase || _wasMissing;
        return restarted with { BeforeRepair = _beforeRepair, WasRepairedWithoutCopy = isWithoutCopy, OwesRepair = _owesRepair };
    }

    public void ReportWait(StartSurvey survey, FoundDamage damage, StartFacts facts)
    {
        if (Peers != PeerHelp.Later)
            return;
        log.Error(
            "the database is damaged; waiting until it can be repaired", ("error", damage.Error),
            ("cure", damage.BeforeFix + DescribeFix(survey, facts)));
    }

    /// <summary>Why there was no repair, and what the operator can do.</summary>
    public string DescribeFix(StartSurvey survey, StartFacts facts)
    {
        ulong id = survey.Own.MemberId;
        string obstacle = !facts.RepairsItself ? "--auto-repair is off"
            : facts.HasFetched ? "the database of another member was damaged here as well; check the disk"
            : _obstacle;
        if (_members.Count > 0 && _members.All(member => member.Id != id))
            return $"{obstacle}; {Replacement.FixForRemoved(options, id, _members)}";
        string replace = _members.Count > 0 ? Replacement.FixFor(options, id, _members, hasData: true) : Replacement.GeneralFix(options);
        string asItIs = facts.HasChecksums ? ". --checksums=false takes the file as it is, and may serve wrong data" : "";
        const string WithoutQuorum = "That needs a quorum: if too few members can run, stop all, and run etcdutl recover on them";
        return (facts.IsAlone ? Replacement.Restore(options) : $"{obstacle}. If that does not change, {replace}. {WithoutQuorum}") + asItIs;
    }

    /// <summary>Says whose the damaged data is.</summary>
    public DataIdentity Identify(StartSurvey survey) =>
        DataIdentity.Of(survey.Own, survey.LacksSnapshot ? ReadMembers() : survey.Own.MembersAtStart());

    private IReadOnlyList<StoredMember> ReadMembers() =>
        files.FileExists(options.DatabasePath) ? WithDatabase(Cluster.ReadMembers, []) : [];

    private T WithDatabase<T>(Func<BatchingBackend, T> use, T ifDamaged) => IfReadable(
        () =>
        {
            using BatchingBackend backend = storage.OpenBackend();
            try
            {
                return use(backend);
            }
            finally
            {
                backend.Abandon(); // Closing it writes nothing more.
            }
        },
        ifDamaged);

    private static T IfReadable<T>(Func<T> read, T ifDamaged)
    {
        try
        {
            return read();
        }
        catch (CorruptException)
        {
            return ifDamaged;
        }
    }

    /// <returns>A plan with a source if its database is in place.</returns>
    private async Task<RepairPlan> FetchAsync(
        OwnLog own, IReadOnlyList<string> urls, FoundDamage damage, CancellationToken cancellationToken)
    {
        PeerMembers?[] lists =
            await Task.WhenAll(urls.Select(url => questions.MembersAsync(memberId: 0, [url], options.ElectionTimeout, cancellationToken)));
        IReadOnlyList<StoredMember>[] known =
            [.. lists.Where(list => list?.ClusterId == own.ClusterId).Select(static list => list!.Members)];
        if (known.Length == 0)
        {
            return new RepairPlan(null, lists.All(static list => list is null)
                ? "no other member responds"
                : $"the log in {options.LogDirectory} is of another cluster than the members that respond, as after their restore");
        }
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
        log.Warn("the database is damaged; fetching another", ("error", damage.Error), ("from", source.Name));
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
        _wasMissing = !files.FileExists(options.DatabasePath);
        Install(own, snapshot);
        _beforeRepair = OwnChanges.Find(
            own.MemberId, own.Start.Index, own.Contents.Entries, OwnChanges.FindUnknown(options, own.Contents.HardState));
        const string Check = "check this machine's disk and memory";
        LogField[] advice = _wasMissing
            ? [("fix", $"{Check}, and find out what has deleted the database")]
            : [("damaged-file", options.DamagedDatabasePath), ("fix", $"{Check}, then delete the damaged file")];
        log.Warn(
            "repaired the database",
            [("from", source.Name), ("snapshot-index", snapshot.Metadata.Index), ("took", clock.GetElapsedTime(began)), .. advice]);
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
        snapshots.Save(snapshot);
        using (WriteAheadLog wal = storage.OpenLog(own.Start, version: null).Log)
            LogStart.MoveTo(position, wal, own.Contents.HardState);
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
        (_marks.NeedsRepair, _owesRepair) = (false, false);
    }
}

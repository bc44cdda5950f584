using Etcd.Enrollment.Authority;
using Etcd.Enrollment.Joining;
using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Protocol.Joining;
using Etcd.Server;
using Etcd.Server.Boot;
using Outcome = Etcd.Protocol.Joining.JoinResponse.Types.Outcome;

namespace Etcd.Kubernetes.Starting;

/// <summary>The start of a member with <c>--statefulset</c>: with data it restarts, and without, it takes the steps of
/// <see cref="PodPlan"/> (docs/adr/0067-a-pod-decides-by-itself.md).</summary>
/// <remarks>It stores nothing between two steps, so a crash only begins a new round.</remarks>
internal sealed class PodStart(StatefulSet set, IPodCalls calls, IFileSystem files, MemberOptions options, TimeProvider clock, Logger log)
{
    private const string Recover =
        "start the other pods; if most volumes are lost, see \"Most volumes are lost\" in docs/deploy/kubernetes.md";

    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(1);

    private readonly LostData _data = new(files, options, clock);

    /// <summary>Each begins with another pod, so that one which always says "soon" cannot hold this one up.</summary>
    private int _rounds;

    /// <summary>Null without <c>--ca-dir</c>.</summary>
    public PodCertificates? Certificates { get; init; }

    public required PodRestore Restore { get; init; }

    /// <summary>Null unless the volume is a copy that is to become part of a cluster of its own.</summary>
    public VolumeContent? Copied { get; init; }

    /// <inheritdoc cref="PodDeployment.SeparatesCopy"/>
    public bool SeparatesCopy { get; init; }

    private VolumeContent Content => Copied ?? VolumeContent.Empty;

    /// <summary>The settings for a restart, under which a missing log is a loss.</summary>
    private MemberOptions ForRestart => options with { HasServed = true, JoinExisting = true };

    public async Task<MemberOptions> PrepareAsync(BootException? loss, CancellationToken cancellationToken)
    {
        foreach (string path in Certificates?.DeleteDamagedKeys() ?? [])
            log.Warn("deleted a damaged key, so that a new one is made", ("path", path));
        bool hasData = Preflight.HasData(files, options);
        loss = hasData ? loss ?? await CheckCasAsync(cancellationToken) : null;
        if (hasData && loss is null)
            return ForRestart;
        bool isUnusable = hasData && Copied is null;
        if (isUnusable)
            CheckMayReplace(loss!);
        await using IAsyncDisposable? shown = isUnusable && !SeparatesCopy ? null
            : await calls.ShowContentAsync(isUnusable ? VolumeContent.Damaged : Content, cancellationToken);
        var waiting = new WaitReport(set, clock, log);
        while (true)
        {
            try
            {
                return await RunRoundAsync(loss, cancellationToken);
            }
            catch (BootException delay) when (delay is KubernetesException or JoinException { IsTemporary: true })
            {
                await waiting.ReportAsync(delay, cancellationToken);
            }
            await Task.Delay(s_pause, clock, cancellationToken);
        }
    }

    private static JoinException Delay(string reason, string fix) => new(reason, fix, Outcome.Wait);

    /// <exception cref="JoinException">A temporary one, if the step is to wait.</exception>
    private async Task<MemberOptions> RunRoundAsync(BootException? loss, CancellationToken cancellationToken)
    {
        int replicas = await set.ReadReplicasAsync(cancellationToken);
        if (set.OwnOrdinal >= replicas)
            await set.CheckOrdinalsAsync(cancellationToken);
        ClusterRecord record = await set.ReadRecordAsync(cancellationToken);
        int[] others = [.. Enumerable.Range(0, replicas).Where(ordinal => ordinal != set.OwnOrdinal)];
        var facts = new PodFacts
        {
            IsWanted = set.OwnOrdinal < replicas,
            IsFirst = set.OwnOrdinal == 0,
            HasOldData = loss is not null && Copied is null,
            IsCopy = Copied is not null,
            HasBackup = Restore.HasBackup,
            IsRecorded = record.ClusterId != 0 || record.WasEmptied,
        };
        JoinResponse? response = null;
        JoinException delay = Delay($"the StatefulSet has only {replicas} replicas", "wait until Kubernetes ends this pod");
        while (true)
        {
            switch (PodPlan.Decide(facts))
            {
                case PodStep.AskMembers:
                    response = await AskMembersAsync(others, record, cancellationToken);
                    facts = facts with { Members = MeaningOf(response) };
                    delay = Describe(response, facts);
                    break;
                case PodStep.AskPods:
                    int[] uncovered = await FindUncoveredAsync(others, cancellationToken);
                    facts = facts with { CoversOthers = uncovered.Length == 0 };
                    delay = DescribeUncovered(string.Join(", ", uncovered.Select(set.PodName)));
                    break;
                case PodStep.AskArchive:
                    facts = facts with { IsArchived = await Restore.IsArchivedAsync(cancellationToken) };
                    break;
                case PodStep.AskForClaims:
                    IReadOnlyList<string> claims = await set.FindIdleClaimsAsync(replicas, cancellationToken);
                    facts = facts with { HasIdleClaims = claims.Count > 0 };
                    delay = Delay(
                        $"{(facts.IsCopy ? "no member runs" : "no pod has data")}, and there may be data in {string.Join(", ", claims)}",
                        "they lack the writes since they were scaled away. If you have a later backup or need nothing of them, "
                            + "delete those claims; otherwise raise the replicas so that those pods run");
                    break;
                case PodStep.Join:
                    return Join(response!, loss);
                case PodStep.Found:
                    return Found(record);
                case PodStep.Restore:
                    await Restore.RestoreAsync(record, cancellationToken);
                    return ForRestart;
                case PodStep.Separate:
                    await Restore.SeparateAsync(record, cancellationToken);
                    return ForRestart;
                case PodStep.RejectOldData:
                    throw RejectOldData(loss!, delay);
                case PodStep.RejectLoss:
                    throw DescribeLoss(facts, record);
                default:
                    throw delay;
            }
        }
    }

    private static MembersSay MeaningOf(JoinResponse? response) => response?.Outcome switch
    {
        null => MembersSay.Nothing,
        Outcome.Accepted => MembersSay.Welcome,
        Outcome.Wait => MembersSay.Soon,
        _ => MembersSay.Unable,
    };

    private JoinException Describe(JoinResponse? response, PodFacts facts) => facts.Members switch
    {
        MembersSay.Nothing => Delay("no member responds", $"read the log of {set.PodName(0)}, which begins a cluster if there is none"),
        MembersSay.Unable => Delay(response!.Error, response.Outcome == Outcome.Rejected ? response.Fix : Recover),
        _ => Delay(response!.Error, "wait; if this goes on, run etcdctl doctor in another pod"),
    };

    /// <summary>Makes the pod exit. One that may be a copy waits instead, so that it can tell the other copies of its damage.</summary>
    private BootException RejectOldData(BootException loss, JoinException delay)
    {
        (string reason, string fix) = ($"{loss.Message}. This pod cannot join anew: {delay.Message}", $"{Recover}. Or: {loss.Fix}");
        return SeparatesCopy ? Delay(reason, fix) : new BootException(reason, fix);
    }

    private JoinException DescribeUncovered(string pods) => Copied is not null
        ? Delay(
            $"the newest copy begins the new cluster, and that may be the one in {pods}",
            "if this goes on, read that pod's log. Delete the pod if it has the old settings, and also its claim if its data is damaged")
        : Delay(
            $"no member responds, and there may be data in {pods}",
            "a cluster begins only when all its pods run and have no data: see why that pod does not run, or cannot be reached");

    /// <summary>Finds the pods that may have data which this pod lacks.</summary>
    private async Task<int[]> FindUncoveredAsync(int[] others, CancellationToken cancellationToken)
    {
        VolumeContent?[] theirs = await Task.WhenAll(others.Select(pod => calls.AskContentAsync(set.PeerUrlOf(pod), cancellationToken)));
        // A majority of sound copies has every committed write.
        int sound = 1 + theirs.Count(other => other?.ClusterId == Content.ClusterId);
        bool skipsDamaged = Copied is not null && 2 * sound > others.Length + 1;
        return [.. others.Where((pod, i) =>
            theirs[i] == VolumeContent.Damaged ? !skipsDamaged : !Content.Covers(theirs[i], winsTie: set.OwnOrdinal < pod))];
    }

    /// <summary>One after the other, because two members would each add a learner.</summary>
    private async Task<JoinResponse?> AskMembersAsync(int[] others, ClusterRecord record, CancellationToken cancellationToken)
    {
        if (Certificates is not null)
        {
            if ((record.Authority ?? Certificates.ReadOwn()) is not { } authority)
                return null;
            Certificates.Use(authority);
        }
        var request = new JoinRequest { Name = options.Name, PeerUrls = { options.PeerUrls } };
        JoinResponse? best = null;
        _rounds++;
        for (int i = 0; i < others.Length && MeaningOf(best) < MembersSay.Soon; i++)
            best = await calls.AskToJoinAsync(set.PeerUrlOf(others[(_rounds + i) % others.Length]), request, cancellationToken) ?? best;
        return best;
    }

    private MemberOptions Join(JoinResponse welcome, BootException? loss)
    {
        string[] aside = loss is null ? [] : _data.SetAside();
        if (welcome.Authority.Length > 0)
            Certificates?.UseAsNewMember(ClusterAuthority.Parse(welcome.Authority), welcome.MemberId);
        log.Info("this pod joins as a learner", LogField.Hex("local-member-id", welcome.MemberId), ("old-data-kept-in", aside));
        IEnumerable<string> others =
            welcome.Members.SelectMany(static other => other.PeerURLs.Select(url => $"member-{other.ID:x}={url}"));
        return options with
        {
            InitialCluster = string.Join(',', others.Append($"{options.Name}={options.PeerUrls[0]}")),
            JoinExisting = true,
            AssignedId = welcome.MemberId,
        };
    }

    private MemberOptions Found(ClusterRecord record)
    {
        log.Info("no pod has data, so this one begins a cluster");
        Certificates?.Use(Certificates.ChooseCas(record));
        return options with
        {
            InitialCluster = $"{options.Name}={options.PeerUrls[0]}",
            // The ids come from it, and must differ from those of any earlier cluster at these addresses.
            InitialClusterToken = $"{set.Name}-{clock.GetUtcNow().UtcTicks}",
            JoinExisting = false,
        };
    }

    private BootException DescribeLoss(PodFacts facts, ClusterRecord record) => new(
        "no pod has data, and there was a cluster: "
            + (record.WasEmptied ? $"the Secret {set.Secret.Name} named one before it was replaced"
                : facts.IsRecorded ? $"the Secret {set.Secret.Name} names cluster {record.ClusterId:x}" : "its archive is not empty"),
        "put the volumes back; or add restore.from=ARCHIVE-URL to the values (--statefulset-restore-from), and delete the pods. "
            + "To begin an empty cluster, choose a new archive.url if it has one"
            + (facts.IsRecorded ? $", and run: {set.Secret.CommandToRecord(0)}" : ""));

    private void CheckMayReplace(BootException loss)
    {
        if (!options.RepairsItself)
            throw new BootException($"{loss.Message}, and --auto-repair is off", loss.Fix);
        if (_data.HasRecurred)
        {
            throw new BootException(
                $"{loss.Message}, as it has many times today", $"check the disk; {options.Advice.ReplaceByName(options)}");
        }
        log.Warn("this pod cannot run with its data; it asks the other members to replace it with a learner", ("error", loss.Message));
    }

    /// <summary>With CAs that the others have dropped, it could not even learn that it was removed.</summary>
    private async Task<BootException?> CheckCasAsync(CancellationToken cancellationToken)
    {
        if (Certificates is null)
            return null;
        ClusterAuthority? own = Certificates.ReadOwn(), recorded = (await set.TryReadRecordAsync(clock, cancellationToken))?.Authority;
        if (own is null)
        {
            Certificates.Use(recorded ?? throw new BootException(
                $"the volume has a member's data and no CAs, and none could be read from the Secret {set.Secret.Name}",
                "if the volume is from Bitnami's chart, install that chart again, "
                + "and follow \"Move to our chart\" in docs/deploy/bitnami.md. "
                    + "If the cluster was made with certificates of your own, set tls.mode to secrets (no --managed-dir)"));
            return null;
        }
        return recorded is not null && recorded.Current.Generation > own.Current.Generation && !PodCertificates.Overlap(own, recorded)
            ? new BootException("the CAs were rotated without this member", options.Advice.ReplaceByName(options))
            : null;
    }
}

using System.Runtime.CompilerServices;
using Etcd.Foundation.Logging;
using Etcd.Protocol.Errors;
using Etcd.Server.Leading;
using Etcd.Server.Peers;
using Etcd.Store.Membership;

namespace Etcd.Server.Versions;

/// <summary>The leader's view of what all members can speak: it decides the version of a new cluster, raises it when the last
/// old member is replaced, and lowers it for a downgrade (docs/formats/peer.md#cluster-version).</summary>
internal sealed class VersionMonitor(
    ulong memberId, MemberOptions options, Cluster cluster, PeerQuestions questions, VersionProposals proposals, TimeProvider clock,
    Logger log)
{
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(4);

    /// <summary>Of a cluster whose members do not all answer at its first start.</summary>
    public static readonly ClusterVersion Provisional = new(3, 0, 0);

    private static readonly TimeSpan s_firstRetry = TimeSpan.FromMilliseconds(100);
    private const int FirstAttempts = 10;

    /// <summary>The version of the cluster whose snapshot this one was restored from, if this one had none at the start.</summary>
    private readonly ClusterVersion? _inherited = options.HoldClusterVersion && cluster.Current.Version is null
        && cluster.ReadStoredVersion() is { } stored && stored > Provisional ? stored : null;

    private volatile StrongBox<ClusterVersion>? _beforeDowngrade;
    private bool _hasWarnedOfCap;

    /// <summary>Called every <see cref="Interval"/> of a term, and when it begins.</summary>
    public async Task DecideAsync(LeaderTerm term)
    {
        NoteDowngrade();
        // No response could raise the version beyond the cap, so a quiet leader asks nobody.
        if (cluster.Current is { Version: { } decided, Downgrade.Enabled: false } && decided >= options.MaxClusterVersion)
        {
            WarnIfAboveCap(decided);
            return;
        }
        SurveyResult found = await questions.SurveyAsync(memberId, cluster.Current, term.Cancellation);
        // Members of a new cluster start at about the same time; a moment's patience spares it the provisional version.
        for (int attempt = 1; cluster.Current.Version is null && !found.IsComplete && attempt < FirstAttempts; attempt++)
        {
            await Task.Delay(s_firstRetry, clock, term.Cancellation);
            found = await questions.SurveyAsync(memberId, cluster.Current, term.Cancellation);
        }
        DowngradeInfo downgrade = cluster.Current.Downgrade;
        if (downgrade.Enabled && ClusterVersion.TryParse(downgrade.TargetVersion, out ClusterVersion target))
            await DowngradeAsync(target, found, term);
        else if (Choose(found) is { } chosen)
            await SetAsync(chosen, found, term);
    }

    private void WarnIfAboveCap(ClusterVersion decided)
    {
        if (decided <= options.MaxClusterVersion || _hasWarnedOfCap)
            return;
        _hasWarnedOfCap = true;
        log.Warn(
            "the cluster version is above --max-cluster-version, which never lowers it; that release of Go's etcd cannot open this data",
            ("cluster-version", decided.ToString()), ("fix", "follow \"Go back\" in docs/start/migrating.md, or remove the flag"));
    }

    private ClusterVersion? Choose(SurveyResult found)
    {
        ClusterVersion? lowest = found.IsComplete ? found.Lowest : null;
        if (lowest > options.MaxClusterVersion)
            lowest = options.MaxClusterVersion;
        if (lowest > _inherited && !(cluster.Current.Version > Provisional))
            lowest = _inherited;
        if (cluster.Current.Version is not { } current)
            return lowest ?? Provisional;
        if (lowest is not { } possible || possible <= current)
            return null;
        if (!options.HoldClusterVersion || current == Provisional)
            return possible;
        // What an older etcd left is held. A version that was lowered for a downgrade is not: it is raised again when that is cancelled.
        ClusterVersion? before = _beforeDowngrade?.Value;
        return current < before && possible >= before ? before : null;
    }

    /// <summary>A downgrade lowers the cluster version by one minor version. Followers take note, too: one of them may lead when it is
    /// cancelled.</summary>
    public void NoteDowngrade()
    {
        DowngradeInfo downgrade = cluster.Current.Downgrade;
        if (downgrade.Enabled && ClusterVersion.TryParse(downgrade.TargetVersion, out ClusterVersion target))
            _beforeDowngrade = target < ClusterVersion.V35 ? null : new(target with { Minor = target.Minor + 1 });
    }

    /// <summary>Raises the version that a downgrade to 3.4 has lowered. Any member may call it, because the leader no longer knows of
    /// that downgrade.</summary>
    public async Task<EtcdError?> UndoDowngradeTo34Async(CancellationToken cancellationToken)
    {
        if (!cluster.HasDowngradeRecord || options.MaxClusterVersion < ClusterVersion.V35)
            return null;
        if ((await questions.SurveyAsync(memberId, cluster.Current, cancellationToken)).AllKnowV35)
            return await proposals.SetVersionV2Async(ClusterVersion.V35.ToString(), cancellationToken);
        return new EtcdError(
            StatusCode.FailedPrecondition,
            "etcdserver: a member is down or runs etcd 3.4, so the cluster version stays 3.4; run this server on every member first");
    }

    /// <summary>The cluster speaks the lower version at once, so that members of that version may take over one by one; when all did,
    /// the job is done.</summary>
    private async Task DowngradeAsync(ClusterVersion target, SurveyResult found, LeaderTerm term)
    {
        bool isLowered = cluster.Current.Version <= target;
        // Etcd 3.4 knows no downgrades, so it would never end one. The snapshot for the lowered version hides both entries from it.
        bool endsAtOnce = !isLowered && target < ClusterVersion.V35 && found.AllKnowV35 && options.HoldClusterVersion;
        if (endsAtOnce || (isLowered && found.IsComplete && found.Highest == target))
        {
            EtcdError? refused = await proposals.CancelDowngradeAsync(term);
            Report(refused, "failed to cancel the finished downgrade");
            if (refused is not null)
                return;
        }
        if (!isLowered)
            await SetAsync(target, found, term);
    }

    private async Task SetAsync(ClusterVersion version, SurveyResult found, LeaderTerm term)
    {
        string how = cluster.Current.Version is null ? "setting up initial cluster version" : "updating cluster version";
        bool speaksV2 = SpeaksV2(found);
        log.Info(how + (speaksV2 ? " using v2 API" : " using v3 API"), ("cluster-version", $"{version.Major}.{version.Minor}"));
        EtcdError? refused = speaksV2
            ? await proposals.SetVersionV2Async(version.ToString(), term)
            : await proposals.SetVersionAsync(version.ToString(), term);
        Report(refused, "failed to update cluster version");
    }

    private bool SpeaksV2(SurveyResult found) =>
        cluster.Current.Version is { } decided && decided != Provisional
            ? decided < ClusterVersion.V35
            : !found.AllKnowV35;

    private void Report(EtcdError? refused, string failure)
    {
        if (refused is not null)
            log.Warn(failure, ("error", refused.Message));
    }
}

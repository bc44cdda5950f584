using Etcd.Store.Membership;

namespace Etcd.Server.Peers;

/// <summary>What the members run, as X.Y.0; null for one that does not answer.</summary>
internal sealed record SurveyResult(IReadOnlyList<ClusterVersion?> Versions)
{
    public bool IsComplete => Versions.Count > 0 && Versions.All(static version => version is not null);

    /// <summary>Whether all members understand what 3.5 introduced. It ends members of 3.4, also when they read it later in the log, so a
    /// member that does not answer counts as one of them.</summary>
    public bool AllKnowV35 => IsComplete && Lowest >= ClusterVersion.V35;

    /// <summary>The lowest of those that are known; null if none is.</summary>
    public ClusterVersion? Lowest => Versions.Where(static version => version is not null).Min();

    /// <summary>The highest of those that are known; null if none is.</summary>
    public ClusterVersion? Highest => Versions.Where(static version => version is not null).Max();
}

using Etcd.Server.Peers;
using Etcd.Store.Membership;

namespace Etcd.Server.Versions;

/// <summary>Asks every member which version it runs.</summary>
internal sealed class ClusterSurvey(ulong memberId, Cluster cluster, PeerQuestions questions)
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(1);

    public async Task<SurveyResult> AskAsync(CancellationToken cancellationToken)
    {
        IReadOnlyList<StoredMember> members = cluster.Current.Members;
        ClusterVersion?[] versions = await Task.WhenAll(members.Select(member => AskAsync(member, cancellationToken)));
        return new SurveyResult(versions);
    }

    private async Task<ClusterVersion?> AskAsync(StoredMember member, CancellationToken cancellationToken)
    {
        if (member.Id == memberId)
            return MemberOptions.OwnVersion;
        PeerVersions? versions = await questions.AskAsync(
            "version", member.Id, member.PeerUrls, s_patience, static (calls, url, token) => calls.VersionAsync(url, token), cancellationToken);
        return versions is not null && ClusterVersion.TryParse(versions.Server, out ClusterVersion version) ? version with { Patch = 0 } : null;
    }
}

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

using Etcd.Foundation;
using Etcd.Restoring.Offline;
using Etcd.Store.Membership;

namespace Etcdutl.Restore;

/// <summary>Decides who the members of a restored cluster are. <c>initial-cluster</c> counts only at a member's first start, so it is often
/// stale: if each member went by its own, they would form several clusters.</summary>
internal static class MemberChoice
{
    private const string DefaultPeerUrl = "http://localhost:2380";

    /// <param name="given"><c>--initial-cluster</c> of the command; null if it has none.</param>
    /// <param name="old">The members at the restored moment.</param>
    /// <exception cref="OfflineException">Settings and backup do not settle it.</exception>
    public static InitialCluster Choose(RestoredMember member, string? given, IReadOnlyList<StoredMember> old)
    {
        if (given is not null)
            return Check(Parse(given), member);
        if (member.HasNewCas)
            return With(Parse(""), member);
        InitialCluster voters = VotersOf(old);
        InitialCluster? listed = member.InitialCluster is { } text ? Parse(text) : null;
        if (Has(voters, member))
        {
            // By URLs alone: `etcd join` lists a member that has not started yet under its id.
            bool IsInBackup(IEnumerable<string> urls) => old.Any(each => each.IsStarted && urls.All(each.PeerUrls.Contains));
            if (listed is null || listed.PeerUrlsByName.Values.All(IsInBackup))
                return voters;
            throw new OfflineException(
                $"the initial-cluster of {member.Origin} names members that the backup does not have",
                $"choose the members: {Flag(voters)} as in the backup, or {Flag(listed)} as in the settings");
        }
        if (old.Any(each => each.IsLearner && each.Name == member.Name))
        {
            throw new OfflineException(
                $"{member.Name} was a learner, and a restored cluster has only voters",
                $"restore the others, then add it with `etcdctl member add --learner`; or make it a voter: {Flag(With(voters, member))}");
        }
        if (member.JoinsOthers)
        {
            throw new OfflineException(
                $"the backup has no member {member.Name} with this member's peer URLs, and its settings need not list all members: "
                + "it joined a running cluster, or found it by discovery",
                $"name all members of the restored cluster, for example {Flag(listed ?? With(voters, member))}");
        }
        return Check(listed ?? With(Parse(""), member), member);
    }

    /// <summary>Rejects a cluster of one that nobody has asked for, because the same command on each member would make several.</summary>
    /// <exception cref="OfflineException">The backup has several voters, and this member would be alone.</exception>
    public static void RejectLoneMember(RestoredMember member, string? given, IReadOnlyList<StoredMember> old, InitialCluster chosen)
    {
        if (given is null && !member.HasNewCas && chosen.PeerUrlsByName.Count == 1 && VotersOf(old) is { PeerUrlsByName.Count: > 1 } voters)
        {
            throw new OfflineException(
                $"{member.Name} is none of the backup's voters ({voters}), so it would become a cluster of one, as would each other member",
                $"give this member's --name, or list all members with --initial-cluster. For a cluster of one, add {Flag(chosen)}; "
                + "for a trial, add --copy");
        }
    }

    private static InitialCluster VotersOf(IReadOnlyList<StoredMember> members) =>
        Parse(string.Join(',', members.Where(static each => each.IsStarted && !each.IsLearner)
            .SelectMany(static each => each.PeerUrls.Select(url => $"{each.Name}={url}")).Distinct()));

    private static string Flag(InitialCluster cluster) => ShellLine.Of($"--initial-cluster {cluster.ToString()}");

    /// <summary>For what can be checked before the backup is read.</summary>
    public static void CheckEarly(RestoredMember member, string? given)
    {
        if (given is not null)
            Check(Parse(given), member);
        else
            _ = (Parse(member.InitialCluster ?? ""), UrlsOf(member));
    }

    private static InitialCluster Parse(string text) => InitialCluster.TryParse(text, out InitialCluster? cluster, out string? error)
        ? cluster
        : throw new OfflineException($"initial-cluster: {error}", "write name=URL for each member, with commas between them");

    public static IReadOnlyList<string>? UrlsOf(RestoredMember member) =>
        member.PeerUrls is null ? null
        : PeerUrls.TryNormalize(member.PeerUrls.Split(',', StringSplitOptions.TrimEntries), out var urls, out string? error) ? urls
        : throw new OfflineException($"initial-advertise-peer-urls: {error}", "write URLs such as https://10.0.0.1:2380");

    private static bool Has(InitialCluster cluster, RestoredMember member) => Has(cluster, member.Name, UrlsOf(member));

    private static bool Has(InitialCluster cluster, string name, IReadOnlyList<string>? urls) =>
        cluster.PeerUrlsByName.TryGetValue(name, out IReadOnlyList<string>? listed) && (urls is null || listed.SequenceEqual(urls));

    private static InitialCluster With(InitialCluster cluster, RestoredMember member) => Parse(string.Join(',', cluster.PeerUrlsByName
        .Where(pair => pair.Key != member.Name).Append(KeyValuePair.Create(member.Name, UrlsOf(member) ?? [DefaultPeerUrl]))
        .SelectMany(static pair => pair.Value.Select(url => $"{pair.Key}={url}"))));

    private static InitialCluster Check(InitialCluster cluster, RestoredMember member)
    {
        if (cluster.CheckNames(member.Name) is { } problem)
            throw new OfflineException(problem, "--name must be one of the names in --initial-cluster, and each URL may stand there once");
        if (Has(cluster, member))
            return cluster;
        string listed = string.Join(',', cluster.PeerUrlsByName[member.Name]);
        throw new OfflineException(
            $"the initial cluster has {member.Name}={listed}, but this member advertises {member.PeerUrls}",
            ShellLine.Of($"correct --initial-cluster; or, for the same address, add --initial-advertise-peer-urls {listed}"));
    }
}

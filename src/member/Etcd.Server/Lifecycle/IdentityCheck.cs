using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Threading;
using Etcd.Server.Boot;
using Etcd.Server.Peers;

namespace Etcd.Server.Lifecycle;

/// <summary>The identity phase of a start. It collects the facts for <see cref="IdentityRule"/> and acts on the verdict: it keeps the
/// <see cref="DuplicateMark"/> current, and adds a <see cref="PendingMove"/> to the run of a member whose move was declared.</summary>
/// <remarks>It asks other members only for their member lists, which changes nothing in the original cluster.</remarks>
public sealed class IdentityCheck(MemberRun run, DataIdentity data, IFileSystem files, TimeProvider clock)
{
    /// <summary>The pause between the checks of a member that stays out.</summary>
    public static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(3);

    private readonly PeerQuestions _peers = new(run.Surroundings.Peers.Calls, clock, Logger.None);
    private readonly DuplicateMark _mark = new(files, run.Options);

    /// <summary>The member has published a client URL with the host that it advertises to peers. The listed host is then another name of
    /// this machine, also while DNS is down.</summary>
    private bool HasServedHere =>
        IdentityRule.HostsOf(data.ClientUrls.Intersect(run.Options.ClientUrls)).Intersect(IdentityRule.HostsOf(run.Options.PeerUrls)).Any();

    /// <returns>The verdict, and why the member must stay out of its cluster; null if it need not.</returns>
    public async Task<(DataOrigin Origin, BootException? Rejection)> RunAsync()
    {
        // A lone member has nobody to ask, and is never rejected.
        if (data.OtherUrls.Count == 0)
            return (IdentityRule.Decide(new IdentityFacts { IsListedHere = IsAdvertised(data.OwnUrls), HasPeers = false }), null);
        Findings found = await CollectAsync();
        DataOrigin origin = IdentityRule.Decide(found.Facts);
        if (origin == DataOrigin.DeclaredMove)
            run.PendingMove ??= new PendingMove(run, _peers, clock);
        await ThreadRules.MoveToPool();
        _mark.Write(origin == DataOrigin.Duplicate ? found.SeenAt : null);
        return (origin, origin is DataOrigin.Copy or DataOrigin.Duplicate ? Describe(origin, found) : null);
    }

    internal static string SetMovedFrom(string url) => $"add `moved-from: {url}` to its config file, or without one set ETCD_MOVED_FROM";

    private bool IsAdvertised(IReadOnlyList<string> listed) => IdentityRule.IsListedAt(listed, run.Options.PeerUrls);

    private async Task<bool> LeadsHereAsync(string[] urls) =>
        (await Task.WhenAll(urls.Select(run.Ports.LeadsToPeerPortAsync))).Contains(true);

    private async Task<Findings> CollectAsync()
    {
        (string? marked, string movedFrom) = (_mark.Read(), run.Options.MovedFrom);
        (string[] current, string? running) = await AskClusterAsync();
        string[] listed = [.. current.Union(data.AllOwnUrls)];
        var facts = new IdentityFacts
        {
            IsListedHere = IsAdvertised(listed),
            // The usual start advertises a listed URL, and does not wait for DNS.
            IsListedByAlias = !IsAdvertised(listed) && (HasServedHere || await LeadsHereAsync(listed)),
            IsListedAtMovedFrom = current.Contains(movedFrom) && !IsAdvertised(current),
            HasPeers = true,
            IsRunningElsewhere = running is not null,
            WasSeenElsewhere = marked is not null && !await LeadsHereAsync([marked]),
            IsSightingRevoked = marked == movedFrom,
        };
        return new Findings(facts, listed, IdentityRule.HasTwin(facts) ? running ?? marked : null);
    }

    /// <returns>The peer URLs that running members have for this one, and the URL at which another process runs under its id.</returns>
    private async Task<(string[] Current, string? Running)> AskClusterAsync()
    {
        // This process's own peer port is still closed, so a response there comes from another process.
        Dictionary<string, PeerMembers> responses = await AskAsync(data.OwnUrls.Union(data.OtherUrls));
        string[] current = [.. responses.Values.SelectMany(OwnUrlsIn).Distinct()];
        foreach ((string url, PeerMembers list) in await AskAsync(current.Except(data.OwnUrls)))
            responses[url] = list;
        // A former URL of this member may belong to another member today.
        return (current, current.FirstOrDefault(url => responses.TryGetValue(url, out PeerMembers? list) && OwnUrlsIn(list).Contains(url)));
    }

    private IEnumerable<string> OwnUrlsIn(PeerMembers list) =>
        list.Members.Where(member => member.Id == data.MemberId).SelectMany(static member => member.PeerUrls);

    /// <returns>The member lists of this cluster, by the URL that has responded.</returns>
    private async Task<Dictionary<string, PeerMembers>> AskAsync(IEnumerable<string> urls)
    {
        (string Url, PeerMembers? List)[] all = await Task.WhenAll(
            urls.Select(async url => (url, await _peers.MembersAsync(data.MemberId, [url], PeerQuestions.QuickLimit, run.Stopping))));
        return all.Where(each => each.List?.ClusterId == data.ClusterId).ToDictionary(static each => each.Url, static each => each.List!);
    }

    private BootException Describe(DataOrigin origin, Findings found)
    {
        (IdentityFacts facts, string[] listed, string? seenAt) = found;
        string own = string.Join(',', run.Options.PeerUrls), separate = run.Options.Advice.SeparateCopy(run.Options, origin);
        string member = $"member {data.MemberId:x} of cluster {data.ClusterId:x}";
        return facts.IsRunningElsewhere ? new($"this data is a copy: {member} is running at {seenAt}", separate)
            : seenAt is not null ? new(
                $"this data is a copy: {member} was seen running at {seenAt}",
                $"{separate}. If this is the only data of that member, {SetMovedFrom(seenAt)}")
            : new(
                $"this data was copied or moved: {member} is listed at {listed[0]}, not at {own}",
                "if only this member has moved, "
                    + ShellLine.Of($"run `etcdctl member update {data.MemberId:x} --peer-urls={own}` against the others; ")
                    + $"if they lack a quorum and the old machine never starts again, {SetMovedFrom(listed[0])}. Otherwise, {separate}");
    }

    /// <param name="Listed">The peer URLs that the cluster has or had for the member, newest first.</param>
    /// <param name="SeenAt">The URL of another process with the member's id; null if there is none.</param>
    private sealed record Findings(IdentityFacts Facts, string[] Listed, string? SeenAt);
}

using Etcd.Foundation.Logging;
using Etcd.Foundation.Threading;
using Etcd.Server.Boot;
using Etcd.Server.Peers;

namespace Etcd.Server.Lifecycle;

/// <summary>Collects the facts for <see cref="IdentityRule"/> at a start. It only reads member lists, which changes nothing in the
/// original cluster.</summary>
public sealed class IdentityCheck(MemberRun run, DataIdentity data, TimeProvider clock)
{
    /// <summary>The pause between the checks of a member that stays out.</summary>
    public static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(3);

    private readonly PeerQuestions _peers = new(run.Surroundings.Peers.Calls, clock, Logger.None);

    /// <returns>The verdict, and why the member must stay out of its cluster; null if it need not.</returns>
    public async Task<(DataOrigin Origin, BootException? Rejection)> RunAsync()
    {
        // This process's own peer port is still closed, so a response there comes from another process.
        Dictionary<string, PeerMembers> responses = await AskAsync(data.OtherUrls.Count > 0 ? data.OwnUrls.Union(data.OtherUrls) : []);
        string[] current = [.. responses.Values.SelectMany(OwnUrlsIn).Distinct()];
        foreach ((string url, PeerMembers list) in await AskAsync(current.Except(data.OwnUrls)))
            responses[url] = list;
        // A former URL of this member may belong to another one today.
        string? running = current.FirstOrDefault(url => responses.TryGetValue(url, out PeerMembers? list) && OwnUrlsIn(list).Contains(url));
        // The newest comes first.
        string[] listed = [.. current.Union(data.OwnUrls.Reverse())];
        DataOrigin origin = IdentityRule.Decide(new IdentityFacts
        {
            IsListedHere = IdentityRule.IsListedAt(listed, run.Options.PeerUrls)
                || (running is null && (listed[0] == run.Options.MovedFrom || await LeadsHereAsync(listed))),
            HasPeers = data.OtherUrls.Count > 0,
            RunsElsewhere = running is not null,
        });
        await ThreadRules.MoveToPool(); // The start goes on to read files.
        return (origin, origin is DataOrigin.Copy or DataOrigin.Duplicate ? Describe(origin, listed[0], running) : null);
    }

    private IEnumerable<string> OwnUrlsIn(PeerMembers list) =>
        list.Members.Where(member => member.Id == data.MemberId).SelectMany(static member => member.PeerUrls);

    private async Task<bool> LeadsHereAsync(string[] urls) =>
        data.OtherUrls.Count > 0 && (await Task.WhenAll(urls.Select(run.Ports.LeadsToPeerPortAsync))).Contains(true);

    /// <returns>The member lists of this cluster, by the URL that has responded.</returns>
    private async Task<Dictionary<string, PeerMembers>> AskAsync(IEnumerable<string> urls)
    {
        (string Url, PeerMembers? List)[] all = await Task.WhenAll(urls.Select(async url => (url, await _peers.AskAsync(
            "the member list", data.MemberId, [url], PeerQuestions.QuickLimit, static (calls, at, token) => calls.MembersAsync(at, token),
            run.Stopping))));
        return all.Where(each => each.List?.ClusterId == data.ClusterId).ToDictionary(static each => each.Url, static each => each.List!);
    }

    private BootException Describe(DataOrigin origin, string listed, string? running)
    {
        string own = string.Join(',', run.Options.PeerUrls), separate = run.Options.Advice.SeparateCopy(run.Options, origin);
        return running is not null
            ? new($"this data is a copy: member {data.MemberId:x} of cluster {data.ClusterId:x} is running at {running}", separate)
            : new(
                $"this data was copied or moved: cluster {data.ClusterId:x} has member {data.MemberId:x} at {listed}, not at {own}",
                $"if only this member has moved, run `etcdctl member update {data.MemberId:x} --peer-urls={own}` against the others; "
                    + $"if they lack a quorum, first start it with --moved-from={listed}. Otherwise, {separate}");
    }
}

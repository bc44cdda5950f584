using Etcd.Foundation;
using Etcd.Foundation.GoText;
using Etcd.Foundation.Logging;
using Etcd.Networking.Dns;
using Etcd.Server.Peers;
using Etcd.Store.Membership;

namespace Etcd.Server.Boot;

/// <summary>What a running cluster tells a member that starts for the first time
/// (docs/formats/peer.md#joining-a-running-cluster).</summary>
internal sealed class RunningCluster(MemberOptions options, PeerQuestions questions, TimeProvider clock, Logger log)
{
    private static readonly TimeSpan s_joinPatience = TimeSpan.FromSeconds(10);
    private static readonly ClusterVersion s_lowest = new(3, 0, 0);

    /// <summary>Takes the ids from the cluster that is joined.</summary>
    /// <param name="listed">Members by <c>--initial-cluster</c>; their ids mean nothing here.</param>
    /// <exception cref="BootException">No member answers, or the cluster is not the one listed.</exception>
    public async Task<NewMember> JoinAsync(IReadOnlyList<StoredMember> listed, CancellationToken cancellationToken)
    {
        (PeerMembers found, ulong ownId) = await FindOwnPlaceAsync(listed, cancellationToken);
        await CheckVersionsAsync(found.Members, ownId, cancellationToken);
        log.Info("joining an existing cluster", LogField.Hex("local-member-id", ownId), LogField.Hex("cluster-id", found.ClusterId), ("members", found.Members.Count));
        StoredMember[] others = [.. found.Members.Where(member => member.Id != ownId)];
        return new NewMember(ownId, found.ClusterId) { Remotes = others, Running = others };
    }

    /// <summary>If a running cluster knows this member already, the member is not new: it has lost its data.</summary>
    /// <returns>The other members that respond.</returns>
    /// <exception cref="BootException">The cluster knows this member already.</exception>
    public async Task<IReadOnlyList<StoredMember>> CheckNotBootstrappedAsync(
        IReadOnlyList<StoredMember> listed, StoredMember self, CancellationToken cancellationToken)
    {
        // All of them: the first to respond may have lost its data as well.
        (string Url, PeerMembers? Found)[] responses = await Task.WhenAll(UrlsOfOthers(listed, self).Select(
            async url => (url, await TryFetchAsync(url, PeerQuestions.QuickLimit, cancellationToken))));
        foreach (PeerMembers found in responses.Select(static response => response.Found).OfType<PeerMembers>())
            CheckNeverRan(found, self.Id);
        return [.. listed.Where(member => responses.Any(response => response.Found is not null && member.PeerUrls.Contains(response.Url)))];
    }

    /// <summary>With an empty log it could vote a second time in a term, and the leader would send it only what comes after the entries that it
    /// once had.</summary>
    private void CheckNeverRan(PeerMembers found, ulong ownId)
    {
        if (found.HasRun(ownId))
            throw Replacement.DataIsLost(options, ownId, found.Members, hasData: false);
    }

    private static IEnumerable<string> UrlsOfOthers(IReadOnlyList<StoredMember> listed, StoredMember self) =>
        listed.Where(member => member != self).SelectMany(static member => member.PeerUrls).Order(GoStringComparer.Instance);

    /// <summary>Asks one member after the other until one lists this member as new. Right after <c>member add</c>, only the member that
    /// responded to it is sure to have applied the change.</summary>
    /// <exception cref="BootException">None does; the error is about the first response.</exception>
    private async Task<(PeerMembers Found, ulong OwnId)> FindOwnPlaceAsync(
        IReadOnlyList<StoredMember> listed, CancellationToken cancellationToken)
    {
        List<PeerMembers> responses = [];
        BootException? first = null;
        foreach (string url in UrlsOfOthers(listed, listed.Single(member => member.Name == options.Name)))
        {
            if (await TryFetchAsync(url, s_joinPatience, cancellationToken) is not { } found)
                continue;
            responses.Add(found);
            try
            {
                ulong ownId = await MatchAsync(listed, found, cancellationToken);
                // Earlier responses too: this one may come from a member that has not learned yet that the id has run.
                responses.ForEach(response => CheckNeverRan(response, ownId));
                return (found, ownId);
            }
            catch (BootException mismatch)
            {
                log.Info("cannot join by this member's list of members", ("address", url), LogField.Error(mismatch));
                first ??= mismatch;
            }
        }
        throw first ?? new BootException(
            "cannot fetch cluster info from peer urls: could not retrieve cluster information from the given URLs",
            "start a member of the running cluster first, and check its peer URLs in --initial-cluster. If a member of "
                + "`etcd join` has lost its certificates as well as its data, invite it again: etcdctl member invite NAME");
    }

    private async Task<PeerMembers?> TryFetchAsync(string url, TimeSpan patience, CancellationToken cancellationToken)
    {
        try
        {
            PeerMembers found = await questions.AskAtAsync(
                url, patience, static (calls, url, token) => calls.MembersAsync(url, token), cancellationToken);
            if (found.Members.Count > 0)
                return found;
            log.Warn("failed to get cluster response: the member has no members yet", ("address", url));
        }
        catch (PeerCallException exception)
        {
            log.Warn("failed to get cluster response", ("address", url), LogField.Error(exception));
        }
        return null;
    }

    private async Task<ulong> MatchAsync(IReadOnlyList<StoredMember> listed, PeerMembers found, CancellationToken cancellationToken)
    {
        if (options.AssignedId is not 0 and var assigned)
        {
            return found.Members.Any(member => member.Id == assigned) ? assigned : throw new BootException(
                $"member {assigned:x} is not part of the running cluster",
                ShellLine.Of($"it has been removed; get a new token for `etcd join`: etcdctl member invite {options.Name:operand}"));
        }
        const string Fix = "list all members of the running cluster, and this one, in --initial-cluster with the peer URLs that `etcdctl member list` shows";
        string members = string.Join(' ', found.Members.Select(static member => $"{member.Id:x}=[{string.Join(' ', member.PeerUrls)}]"));
        if (found.Members.Count != listed.Count)
            throw new BootException($"error validating peerURLs {{ClusterID:{found.ClusterId:x} Members:[{members}] RemovedMemberIDs:[]}}: member count is unequal", Fix);
        ulong? own = null;
        foreach (StoredMember member in found.Members)
        {
            (StoredMember? match, string? difference) = await FindAsync(listed, member, cancellationToken);
            if (match is null)
                throw new BootException($"error validating peerURLs {{ClusterID:{found.ClusterId:x} Members:[{members}] RemovedMemberIDs:[]}}: PeerURLs: no match found for existing member ({member.Id:x}, [{string.Join(' ', member.PeerUrls)}]), last resolver error ({difference})", Fix);
            if (match.Name == options.Name)
                own = member.Id;
        }
        return own ?? throw new BootException($"member \"{options.Name}\" is not part of the running cluster", Fix);
    }

    /// <summary>The listed member with these URLs. Names are looked up only if no text is the same.</summary>
    private async Task<(StoredMember? Match, string? Difference)> FindAsync(IReadOnlyList<StoredMember> listed, StoredMember member, CancellationToken cancellationToken)
    {
        string[] urls = [.. member.PeerUrls.Order(GoStringComparer.Instance)];
        if (listed.FirstOrDefault(candidate => candidate.PeerUrls.SequenceEqual(urls)) is { } same)
            return (same, null);
        string? difference = null;
        foreach (StoredMember candidate in listed)
        {
            difference = await UrlComparison.FindDifferenceAsync(urls, candidate.PeerUrls, clock, cancellationToken);
            if (difference is null)
                return (candidate, null);
        }
        return (null, difference);
    }

    private async Task CheckVersionsAsync(IReadOnlyList<StoredMember> members, ulong ownId, CancellationToken cancellationToken)
    {
        ClusterVersion highest = MemberOptions.OwnVersion;
        bool isCompatible = false;
        foreach (StoredMember member in members.Where(member => member.Id != ownId))
        {
            PeerVersions? versions = await AskVersionsAsync(member, cancellationToken);
            if (versions is null || !ClusterVersion.TryParse(versions.Cluster, out ClusterVersion cluster))
                continue;
            if (cluster < s_lowest || cluster > highest)
                throw Incompatible($"member {member.Id:x} runs at cluster version {cluster}");
            isCompatible = true;
        }
        if (!isCompatible)
            throw Incompatible("no member reported its cluster version");
    }

    private Task<PeerVersions?> AskVersionsAsync(StoredMember member, CancellationToken cancellationToken) => questions.AskAsync(
        member.PeerUrls,
        options.RequestTimeout,
        static (calls, url, token) => calls.VersionAsync(url, token),
        (url, failure) => log.Warn(
            "failed to reach the peer URL", ("address", url), LogField.Hex("remote-member-id", member.Id), LogField.Error(failure)),
        cancellationToken);

    private static BootException Incompatible(string reason) => new(
        "incompatible with current running cluster",
        $"{reason}; this server joins clusters from 3.0 up to {MemberOptions.OwnVersion.Major}.{MemberOptions.OwnVersion.Minor} that have decided on a version");
}

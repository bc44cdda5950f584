using Etcd.Foundation.Files;
using Etcd.Server.Boot;

namespace Etcd.Server.Lifecycle;

/// <summary>The check of identity for a member without a usable log, before it asks its cluster to replace its id. A copy of a machine
/// without its data would otherwise take the original's place as soon as that restarts.</summary>
/// <remarks>The member's own peer port is closed, so a response under its id comes from another process.</remarks>
public sealed class RejoinCheck(IPorts ports, IFileSystem files, MemberOptions options)
{
    private readonly DuplicateMark _mark = new(files, options);

    /// <param name="identifyAsync">Gives the id of the cluster's member that responds at a peer URL; null if none does.</param>
    /// <returns>Why the member must not rejoin; null if it may.</returns>
    public async Task<BootException?> RunAsync(ulong memberId, Func<string, Task<ulong?>> identifyAsync)
    {
        (string? marked, string url) = (_mark.Read(), options.PeerUrls[0]);
        var facts = new IdentityFacts
        {
            IsListedHere = true, // The cluster rejects a rejoin at any other URL.
            HasPeers = true,
            WasSeenElsewhere = marked is not null && !await ports.LeadsToPeerPortAsync(marked),
            IsSightingRevoked = marked == options.MovedFrom,
        };
        // One sighting is enough, so the original is not called again and again.
        if (!IdentityRule.HasTwin(facts))
            facts = facts with { IsRunningElsewhere = await identifyAsync(url) == memberId };
        string? seenAt = IdentityRule.Decide(facts) != DataOrigin.Duplicate ? null : facts.IsRunningElsewhere ? url : marked;
        _mark.Write(seenAt);
        return seenAt is null ? null : new BootException(
            $"this machine is a copy: member {memberId:x} was seen running at {seenAt}",
            $"stop this copy. If the original never starts again, {IdentityCheck.SetMovedFrom(seenAt)}");
    }
}

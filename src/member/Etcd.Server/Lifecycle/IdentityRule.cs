using Etcd.Server.Boot;

namespace Etcd.Server.Lifecycle;

/// <summary>Decides whether a data directory is the original, has moved, or is a copy (docs/adr/0070-one-lifecycle.md). A pure function:
/// the first row that fits decides.</summary>
internal static class IdentityRule
{
    public static DataOrigin Decide(IdentityFacts facts) => facts switch
    {
        _ when HasTwin(facts) => facts.IsListedHere ? DataOrigin.Duplicate : DataOrigin.Copy,
        { IsAtRecordedPlace: true } => DataOrigin.Original,
        { IsListedAtMovedFrom: true } => DataOrigin.DeclaredMove,
        { IsListedByAlias: true } => DataOrigin.Original,
        { IsListedHere: false, HasPeers: true } => DataOrigin.Copy,
        { IsListedHere: false } or { IsAtRecordedPlace: false } => DataOrigin.Moved,
        _ => DataOrigin.Original,
    };

    /// <summary>Whether another process runs under the member's id, or may return to do so.</summary>
    public static bool HasTwin(IdentityFacts facts) =>
        facts is { IsRunningElsewhere: true } or { WasSeenElsewhere: true, IsSightingRevoked: false };

    /// <summary>Whether a member list has a member at one of the addresses that it advertises. The scheme does not count, because it
    /// changes when TLS is switched on. Neither does a list that has no real address for the member.</summary>
    public static bool IsListedAt(IReadOnlyList<string> listed, IReadOnlyList<string> advertised) =>
        listed is [] or [ForcedCluster.DefaultPeerUrl]
        || listed.Select(AddressOf).Intersect(advertised.Select(AddressOf), StringComparer.OrdinalIgnoreCase).Any();

    /// <summary>The hosts of URLs. The archive's claim stores a hash of them, so their spelling must not change.</summary>
    public static IEnumerable<string> HostsOf(IEnumerable<string> urls) =>
        urls.Select(static url => Uri.TryCreate(url, UriKind.Absolute, out Uri? parsed) ? parsed.Host : url);

    private static string AddressOf(string url) => url.Split("://")[^1];
}

/// <summary>What is known about the place at which a member starts.</summary>
internal sealed record IdentityFacts
{
    /// <summary>The member advertises a peer URL that its cluster has, or had, for it.</summary>
    public required bool IsListedHere { get; init; }

    /// <summary>The member does not advertise a listed URL, but that URL is another name for its listener or its machine.</summary>
    public bool IsListedByAlias { get; init; }

    /// <summary>Running members list the member at the URL in <c>--moved-from</c>, and not at one that it advertises. The flag alone is not
    /// enough, because copies of all members could then start.</summary>
    public bool IsListedAtMovedFrom { get; init; }

    /// <summary>The data lists other members, which this one would dial.</summary>
    public required bool HasPeers { get; init; }

    /// <summary>Another process responds at the member's listed peer URL.</summary>
    public bool IsRunningElsewhere { get; init; }

    /// <summary>An earlier check has seen such a process, at a URL that still does not lead to this one.</summary>
    public bool WasSeenElsewhere { get; init; }

    /// <summary><c>--moved-from</c> names the URL of that sighting, so the operator says that the other process is gone.</summary>
    public bool IsSightingRevoked { get; init; }

    /// <summary>Folder and host are those in the archive's claim; null if that is not known.</summary>
    public bool? IsAtRecordedPlace { get; init; }
}

/// <summary>Where a member's data comes from.</summary>
public enum DataOrigin
{
    Original,

    /// <summary>The data is in another folder, or a lone member has another address. It disturbs no member, but writes to the archive
    /// only if another member vouches for it.</summary>
    Moved,

    /// <summary>The cluster expects the member at the address that its operator says it has left. It starts, and changes its URL.</summary>
    DeclaredMove,

    /// <summary>The cluster expects the member at another address.</summary>
    Copy,

    /// <summary>The settings fit, but the member already runs elsewhere, as after the cloning of a machine.</summary>
    Duplicate,
}

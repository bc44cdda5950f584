using Etcd.Server.Boot;

namespace Etcd.Server.Lifecycle;

/// <summary>Decides whether a data directory is the original, has moved, or is a copy (docs/adr/0070-one-lifecycle.md). A pure function:
/// the first row that fits decides.</summary>
internal static class IdentityRule
{
    public static DataOrigin Decide(IdentityFacts facts) => facts switch
    {
        { RunsElsewhere: true, IsListedHere: true } => DataOrigin.Duplicate,
        { IsAtRecordedPlace: true } => DataOrigin.Original,
        { IsListedHere: false, HasPeers: true } => DataOrigin.Copy,
        { IsListedHere: false } or { IsAtRecordedPlace: false } => DataOrigin.Moved,
        _ => DataOrigin.Original,
    };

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
    /// <summary>The peer URL that the cluster has for the member leads to this process.</summary>
    public required bool IsListedHere { get; init; }

    /// <summary>The data lists other members, which this one would dial.</summary>
    public required bool HasPeers { get; init; }

    /// <summary>Another process responds at the member's peer URL, or did so and that URL still leads elsewhere.</summary>
    public bool RunsElsewhere { get; init; }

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

    /// <summary>The cluster expects the member at another address.</summary>
    Copy,

    /// <summary>The settings fit, but the member already runs elsewhere, as after the cloning of a machine.</summary>
    Duplicate,
}

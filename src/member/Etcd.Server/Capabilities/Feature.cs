using Etcd.Server.Peers;
using Etcd.Store.Membership;

namespace Etcd.Server.Capabilities;

/// <summary>Something that may be used only while every member supports it (docs/formats/peer.md#capabilities).</summary>
/// <remarks>A new feature needs only a name and a place in <see cref="Own"/>; the defaults fail closed.</remarks>
/// <param name="Name">On the wire and in the log: lower-case letters, digits and hyphens.</param>
internal sealed record Feature(string Name)
{
    /// <summary>v2 requests in the log. From 3.6 on Go's members exit when they meet one, at every start again.</summary>
    public static readonly Feature V2 = new("v2") { InGoBefore = ClusterVersion.V36, FailsOpen = true };

    /// <summary>Encrypted databases in snapshots. Whether a member has the key shows when it receives one.</summary>
    public static readonly Feature Encryption = new("encryption");

    /// <summary>Says how it is, and sends its database to a member that repairs its own. One such voter is enough.</summary>
    public static readonly Feature Repair = new("repair");

    /// <summary>Takes a forwarded proposal only in the term in which it was sent. Only the leader needs it.</summary>
    public static readonly Feature ProposalTerm = new("proposal-term");

    /// <summary>Takes a snapshot's database in compressed parts. Only the receiver needs it.</summary>
    public static readonly Feature SnapshotParts = new("snapshot-parts");

    /// <summary>Takes many lease calls in one request. Only the leader needs it.</summary>
    public static readonly Feature LeaseBatches = new("lease-batches");

    /// <summary>Sends the chain to a company's root. Members of sharp.7 warn of a peer that does not report this.</summary>
    public static readonly Feature CompanyRoot = new("company-root");

    /// <summary>Runs with <c>--seal-keys</c>. That is a setting, so it is not in <see cref="Own"/>.</summary>
    public static readonly Feature SealsKeys = new("seals-keys");

    /// <summary>Knows that the cluster has run Go's etcd 3.6 or later. That is a state, so it is not in <see cref="Own"/>.</summary>
    public static readonly Feature CameFromGo = new("came-from-go");

    /// <summary>What this build supports.</summary>
    public static readonly IReadOnlyList<Feature> Own = [V2, Encryption, Repair, ProposalTerm, SnapshotParts, LeaseBatches, CompanyRoot];

    /// <summary>The version of Go's etcd that removed it; null if Go's etcd never had it.</summary>
    public ClusterVersion? InGoBefore { get; init; }

    /// <summary>A member that does not respond is judged by its last response, and has the feature if it never responded. Only for what
    /// Go's etcd also does while a member is down.</summary>
    public bool FailsOpen { get; init; }

    public bool IsSupportedBy(PeerVersions program) => program.Features?.Contains(Name) ?? program.MinorVersion < InGoBefore;
}

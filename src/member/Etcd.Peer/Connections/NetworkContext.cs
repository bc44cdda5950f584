using System.Globalization;
using Etcd.Foundation.Logging;
using Etcd.Peer.Dialling;
using Etcd.Peer.Wire;
using Etcd.Server.Peers;
using Etcd.Store.Membership;

namespace Etcd.Peer.Connections;

/// <summary>What all links of one member share.</summary>
internal sealed class NetworkContext(IPeerMember member, PeerOptions options, PeerMetrics metrics, PeerDialer dialer, TimeProvider clock, Logger log)
{
    public IPeerMember Member => member;

    public PeerOptions Options => options;

    public PeerMetrics Metrics => metrics;

    public PeerDialer Dialer => dialer;

    public TimeProvider Clock => clock;

    public Logger Log => log;

    /// <summary>Id of this member in hex.</summary>
    public string LocalId { get; } = Hex(member.MemberId);

    public string ClusterId { get; } = Hex(member.ClusterId);

    public ClusterVersion Version { get; } = PeerVersionRules.TryRead(options.ServerVersion, out ClusterVersion version)
        ? version
        : throw new ArgumentException($"{options.ServerVersion} is not a version");

    /// <summary>An id as headers, paths, logs and metrics have it: without padding.</summary>
    public static string Hex(ulong id) => id.ToString("x", CultureInfo.InvariantCulture);

    /// <summary>Adds the headers that name the sender, as all raft requests have them.</summary>
    public void Sign(HttpRequestMessage request)
    {
        request.Headers.TryAddWithoutValidation(PeerHeaders.From, LocalId);
        request.Headers.TryAddWithoutValidation(PeerHeaders.Version, options.ServerVersion);
        request.Headers.TryAddWithoutValidation(PeerHeaders.MinClusterVersion, PeerHeaders.LowestClusterVersion);
        request.Headers.TryAddWithoutValidation(PeerHeaders.ClusterId, ClusterId);
        request.Headers.TryAddWithoutValidation(PeerHeaders.PeerUrls, string.Join(',', member.PeerUrls));
    }
}

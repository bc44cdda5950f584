using Etcd.Foundation.Logging;
using Etcd.Networking.Dns;
using Etcd.Raft;
using Etcd.Server.Peers;
using Etcd.Store.Membership;

namespace Etcd.Server.Boot;

/// <summary>The identity of a member that starts for the first time: computed from <c>--initial-cluster</c> and its token, or taken from the
/// running cluster that it joins (docs/formats/disk.md#ids, docs/formats/peer.md#static-start).</summary>
internal sealed record NewMember(ulong MemberId, ulong ClusterId)
{
    /// <summary>First configuration of a new cluster; empty if the member joins one.</summary>
    public IReadOnlyList<Peer> Peers { get; init; } = [];

    /// <summary>Members of the cluster that is joined, which the log has yet to confirm.</summary>
    public IReadOnlyList<StoredMember> Remotes { get; init; } = [];

    /// <summary>The others that may have data already: all members of a cluster that is joined, or the founders that respond.</summary>
    public IReadOnlyList<StoredMember> Running { get; init; } = [];

    /// <summary>The other members, in either case.</summary>
    public IEnumerable<StoredMember> Others => Remotes
        .Concat(Peers.Select(static peer => MemberJson.Decode(peer.Context.Span, new StoredMember(peer.Id))))
        .Where(member => member.Id != MemberId);

    public bool IsSameAs(BootedMember other) => MemberId == other.MemberId && ClusterId == other.ClusterId;

    /// <exception cref="BootException">The settings contradict each other, or the answers of the other members.</exception>
    public static async Task<NewMember> DecideAsync(MemberOptions options, IPeerCalls calls, TimeProvider clock, Logger log, CancellationToken cancellationToken)
    {
        InitialCluster initial = Parse(options.InitialCluster, options.Name);
        IReadOnlyList<StoredMember> members = MakeMembers(initial, options);
        var others = new RunningCluster(options, new PeerQuestions(calls, clock, log), clock, log);
        if (options.JoinExisting)
            return await others.JoinAsync(members, cancellationToken);
        await CheckAdvertisedAsync(options, initial, clock, cancellationToken);
        StoredMember self = members.Single(member => member.Name == options.Name);
        if (options.ClusterDiscovery is { } discovery)
        {
            members = MakeMembers(Parse(await discovery.JoinAsync(self.Id, initial.ToString(), cancellationToken), options.Name), options);
            self = members.Single(member => member.Name == options.Name);
        }
        IReadOnlyList<StoredMember> running = await others.CheckNotBootstrappedAsync(members, self, cancellationToken);
        return new NewMember(self.Id, ClusterIdentity.ClusterId(members.Select(static member => member.Id)))
        {
            Peers = [.. members.Select(static member => new Peer(member.Id, MemberJson.Encode(member)))],
            Running = running,
        };
    }

    /// <summary>The ids that the settings alone give a member of a new cluster; null if they contradict each other.</summary>
    public static NewMember? Identify(MemberOptions options)
    {
        if (!InitialCluster.TryParse(options.InitialCluster, out InitialCluster? cluster, out _) || cluster.CheckNames(options.Name) is not null
            || !cluster.TryMakeMembers(options.InitialClusterToken, out IReadOnlyList<StoredMember>? members, out _))
        {
            return null;
        }
        return new NewMember(members.Single(member => member.Name == options.Name).Id, ClusterIdentity.ClusterId(members.Select(static member => member.Id)));
    }

    internal static BootException Refused(string text) =>
        new(text, "make --name, --initial-cluster and --initial-advertise-peer-urls agree with each other");

    internal static InitialCluster Parse(string text, string ownName)
    {
        if (!InitialCluster.TryParse(text, out InitialCluster? cluster, out string? error))
            throw Refused(error);
        return cluster.CheckNames(ownName) is { } refusal ? throw Refused(refusal) : cluster;
    }

    private static IReadOnlyList<StoredMember> MakeMembers(InitialCluster cluster, MemberOptions options) =>
        cluster.TryMakeMembers(options.InitialClusterToken, out IReadOnlyList<StoredMember>? members, out string? error) ? members : throw Refused(error);

    private static async Task CheckAdvertisedAsync(MemberOptions options, InitialCluster initial, TimeProvider clock, CancellationToken cancellationToken)
    {
        if (!PeerUrls.TryNormalize(options.PeerUrls.ToArray(), out IReadOnlyList<string>? advertised, out string? error))
            throw Refused(error);
        if (await UrlComparison.FindDifferenceAsync(initial.PeerUrlsByName[options.Name], advertised, clock, cancellationToken) is { } difference)
            throw Refused(initial.DescribeMismatch(options.Name, advertised, difference));
    }
}

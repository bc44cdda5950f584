using Etcd.Peer.Connections;
using Etcd.Peer.Wire;
using Microsoft.AspNetCore.Http;

namespace Etcd.Peer.Serving;

/// <summary>Who may call a route of the peer port (docs/secure/security.md#the-peer-port).</summary>
internal enum PeerRight
{
    /// <summary>Whoever the listener admits. Only for what Go's etcd serves too, or what reveals nothing that a client needs a right
    /// for.</summary>
    Peer,

    /// <summary>The same, also if a managed cluster has not certified its key.</summary>
    Newcomer,

    /// <summary>A caller whose certificate was verified.</summary>
    VerifiedPeer,

    /// <summary>The same, or a caller to whom the client port gives all data anyway.</summary>
    DatabaseReader,
}

/// <summary>An HTTP route of the peer port (docs/formats/peer.md#endpoints). The routes of a join are in Etcd.Enrollment.</summary>
/// <param name="Path">With a slash at its end, every path that begins with it.</param>
internal sealed record PeerRoute(string Path, PeerRight Right, Func<PeerApplication, HttpContext, Task> HandleAsync)
{
    private const string PromotePrefix = "/members/promote/";

    public static IReadOnlyList<PeerRoute> All { get; } =
    [
        new(Pipeline.Path, PeerRight.Peer, static (port, http) => port.WithRaftAsync(http, port.Raft.PostAsync)),
        new(StreamKinds.PathPrefix, PeerRight.Peer, static (port, http) => port.WithRaftAsync(http, port.StreamAsync)),
        new(SnapshotPost.Path, PeerRight.Peer, static (port, http) => port.WithRaftAsync(http, port.Snapshots.HandleAsync)),
        new(SnapshotPost.PartPath, PeerRight.Peer, static (port, http) => port.WithRaftAsync(http, port.Snapshots.HandlePartAsync)),
        new(SnapshotPost.MessagePath, PeerRight.Peer, static (port, http) => port.WithRaftAsync(http, port.Snapshots.HandleAsync)),
        new(Prober.Path, PeerRight.Peer, static (port, http) => port.Questions.ProbeAsync(http)),
        Get("/version", PeerRight.Peer, static (port, http) => port.Questions.VersionAsync(http)),
        Get("/members", PeerRight.Peer, static (port, http) => port.Questions.MembersAsync(http)),
        Get("/members/hashkv", PeerRight.Peer, static (port, http) => port.Questions.HashKvAsync(http)),
        Get(QuestionEndpoints.KeyPath, PeerRight.Peer, static (port, http) => port.Questions.WrappedKeyAsync(http)),
        Get(QuestionEndpoints.ArchivePath, PeerRight.Peer, static (port, http) => port.Questions.ArchiveClaimAsync(http)),
        Get(QuestionEndpoints.FitnessPath, PeerRight.Peer, static (port, http) => port.Questions.FitnessAsync(http)),
        Get(QuestionEndpoints.SessionPath, PeerRight.Peer, static (port, http) => port.Questions.SessionAsync(http)),
        Post(PromotePrefix, PeerRight.Peer,
            static (port, http) => port.Questions.PromoteAsync(http, http.Request.Path.Value![PromotePrefix.Length..])),
        Get("/downgrade/enabled", PeerRight.Peer, static (port, http) => port.Questions.DowngradeEnabledAsync(http)),
        new("/leases", PeerRight.Peer, static (port, http) => port.Leases.RenewAsync(http)),
        new("/leases/internal", PeerRight.Peer, static (port, http) => port.Leases.TimeToLiveAsync(http)),
        new(LeaseEndpoints.BatchPath, PeerRight.Peer, static (port, http) => port.Leases.BatchAsync(http)),
        Get(RepairEndpoints.ConditionPath, PeerRight.Peer, static (port, http) => port.Repairs.ConditionAsync(http)),
        Post(RepairEndpoints.DatabasePath, PeerRight.DatabaseReader, static (port, http) => port.Repairs.DatabaseAsync(http)),
        new(ManagedEndpoints.AuthorityPath, PeerRight.VerifiedPeer, static (port, http) => port.Managed!.AuthorityAsync(http))
        {
            IsServedBy = static port => port.Managed is not null,
        },
        Post(PodEndpoint.Path, PeerRight.Newcomer, static (port, http) => port.Pods!.HandleAsync(http)) with
        {
            IsServedBy = static port => port.Pods is not null,
        },
    ];

    /// <summary>Some exist only with a flag.</summary>
    public Func<PeerApplication, bool> IsServedBy { get; private init; } = static _ => true;

    /// <summary>The only method that it takes; null if that is up to the handler.</summary>
    public string? Method { get; private init; }

    public static PeerRoute? Find(string path) =>
        All.FirstOrDefault(route => route.Path.EndsWith('/') ? path.StartsWith(route.Path, StringComparison.Ordinal) : path == route.Path);

    private static PeerRoute Get(string path, PeerRight right, Func<PeerApplication, HttpContext, Task> handle) =>
        new(path, right, handle) { Method = HttpMethods.Get };

    private static PeerRoute Post(string path, PeerRight right, Func<PeerApplication, HttpContext, Task> handle) =>
        new(path, right, handle) { Method = HttpMethods.Post };
}

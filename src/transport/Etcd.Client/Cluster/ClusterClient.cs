using Etcd.Client.Connections;
using Etcd.Protocol.Joining;
using Etcd.Protocol.Rpc;

namespace Etcd.Client;

/// <summary>The members of the cluster.</summary>
public sealed class ClusterClient
{
    private readonly IConnection _connection;

    internal ClusterClient(IConnection connection) => _connection = connection;

    /// <param name="isSerializable">Let the member answer from its own data, which may be out of date, without asking the others (3.5 and
    /// later).</param>
    public Task<MemberListResponse> ListAsync(bool isSerializable, CancellationToken cancellationToken = default) =>
        _connection.SendAsync(ClusterMethods.MemberList, new MemberListRequest { Linearizable = !isSerializable }, Calls.Repeatable, cancellationToken);

    /// <param name="isLearner">The member receives the log but has no vote until it is promoted.</param>
    public Task<MemberAddResponse> AddAsync(IEnumerable<string> peerUrls, bool isLearner, CancellationToken cancellationToken = default) =>
        _connection.SendAsync(ClusterMethods.MemberAdd, new MemberAddRequest { PeerURLs = { peerUrls }, IsLearner = isLearner }, Calls.Once, cancellationToken);

    public Task<MemberRemoveResponse> RemoveAsync(ulong memberId, CancellationToken cancellationToken = default) =>
        _connection.SendAsync(ClusterMethods.MemberRemove, new MemberRemoveRequest { ID = memberId }, Calls.Once, cancellationToken);

    public Task<MemberUpdateResponse> UpdateAsync(ulong memberId, IEnumerable<string> peerUrls, CancellationToken cancellationToken = default) =>
        _connection.SendAsync(ClusterMethods.MemberUpdate, new MemberUpdateRequest { ID = memberId, PeerURLs = { peerUrls } },
            Calls.Repeatable, cancellationToken);

    /// <summary>Gets a token for <c>etcd join</c>, from a cluster that <c>etcd init</c> has created.</summary>
    public Task<InviteResponse> InviteAsync(InviteRequest request, CancellationToken cancellationToken = default) =>
        _connection.SendAsync(InvitationMethods.Invite, request, Calls.Repeatable, cancellationToken);

    /// <summary>Gets the invitations that are not used, withdrawn or expired.</summary>
    public Task<InvitationsResponse> ListInvitationsAsync(CancellationToken cancellationToken = default) =>
        _connection.SendAsync(InvitationMethods.List, new ListInvitationsRequest(), Calls.Repeatable, cancellationToken);

    /// <summary>Withdraws all open invitations for a name, and returns them.</summary>
    public Task<InvitationsResponse> WithdrawInvitationsAsync(string name, CancellationToken cancellationToken = default) =>
        _connection.SendAsync(InvitationMethods.Withdraw, new WithdrawRequest { Name = name }, Calls.Once, cancellationToken);

    /// <summary>Withdraws the invitations of former administrators, and reports those of one user.</summary>
    internal Task<ReviewResponse> ReviewInvitationsAsync(ReviewRequest request, CancellationToken cancellationToken) =>
        _connection.SendAsync(InvitationMethods.Review, request, Calls.Repeatable, cancellationToken);

    /// <summary>Makes a learner a voting member.</summary>
    public Task<MemberPromoteResponse> PromoteAsync(ulong memberId, CancellationToken cancellationToken = default) =>
        _connection.SendAsync(ClusterMethods.MemberPromote, new MemberPromoteRequest { ID = memberId }, Calls.Once, cancellationToken);
}

using Etcd.Client;
using Etcd.Hosting.Configuration;
using Etcd.Protocol.Joining;
using Etcd.Protocol.Rpc;
using Outcome = Etcd.Protocol.Joining.JoinResponse.Types.Outcome;

namespace Etcd.Hosting.Bitnami;

/// <summary>Gets this pod a new id from members that run Go's etcd, as root at their client port. Chart 8 needs that in every takeover,
/// because Bitnami's image removes a member when its pod stops.</summary>
internal sealed class GoAdmission(ServerOptions options, BitnamiVariables variables)
{
    /// <summary>It joins as a voter, because Go's leader promotes no learner.</summary>
    /// <param name="member">Another pod's, as its peer port lists it.</param>
    public async Task<JoinResponse> AskAsync(Store.Membership.StoredMember member, CancellationToken cancellationToken)
    {
        string ownUrl = options.Member.PeerUrls[0];
        try
        {
            return await variables.AsRootAsync(member.ClientUrls, async client =>
            {
                MemberListResponse list = await client.Cluster.ListAsync(isSerializable: false, cancellationToken);
                if (list.Members.FirstOrDefault(other => other.PeerURLs.Contains(ownUrl)) is { } old)
                    await client.Cluster.RemoveAsync(old.ID, cancellationToken);
                MemberAddResponse added = await client.Cluster.AddAsync([ownUrl], isLearner: false, cancellationToken);
                return new JoinResponse
                {
                    Outcome = Outcome.Accepted,
                    MemberId = added.Member.ID,
                    Members = { added.Members.Where(other => other.ID != added.Member.ID) },
                };
            });
        }
        catch (EtcdClientException failure)
        {
            return new JoinResponse
            {
                Outcome = Outcome.Wait,
                Error = $"{member.Name}, which runs Go's etcd, does not add this pod: {failure.Message}",
            };
        }
    }
}

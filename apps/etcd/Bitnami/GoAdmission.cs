using Etcd.Client;
using Etcd.Foundation.Logging;
using Etcd.Hosting.Configuration;
using Etcd.Hosting.Pods;
using Etcd.Protocol.Joining;
using Etcd.Protocol.Rpc;
using Outcome = Etcd.Protocol.Joining.JoinResponse.Types.Outcome;

namespace Etcd.App.Bitnami;

/// <summary>Gets this pod a new id and a vote from members that run Go's etcd, as root at their client port. Chart 8 needs that in
/// every takeover, because Bitnami's image removes a member when its pod stops.</summary>
internal sealed class GoAdmission(ServerOptions options, BitnamiVariables variables, Logger log) : PodCalls(options, log)
{
    private static readonly TimeSpan s_promotionPause = TimeSpan.FromSeconds(1);

    private readonly Server.MemberOptions _own = options.Member;
    private readonly Logger _log = log;

    /// <summary>One of our members admits a pod as a learner, which a leader that runs Go's etcd promotes only on request.</summary>
    public async Task BecomeVoterAsync(Server.IMember member, CancellationToken stopping)
    {
        string? logged = null;
        // A new learner may not have published its name yet.
        while (_own.Autopilot.PromotesLearners && member.Cluster.Current.Find(member.MemberId) is { IsLearner: true } learner
            && !_own.Autopilot.IsStandby(learner with { Name = _own.Name }))
        {
            try
            {
                if (member.Cluster.Current.Find(member.LeaderId) is { ClientUrls.Count: > 0 } leader
                    && member.ConditionOf(leader.Id).IsOurs == false)
                {
                    await variables.AsRootAsync(leader.ClientUrls, client => client.Cluster.PromoteAsync(member.MemberId, stopping));
                }
            }
            catch (EtcdClientException failure)
            {
                if (failure.Message != logged)
                {
                    _log.Warn(
                        "the leader, which runs Go's etcd, has not promoted this pod; trying again", LogField.Error(failure),
                        ("fix", $"if this goes on, run as root: etcdctl member promote {member.MemberId:x}"));
                }
                logged = failure.Message;
            }
            await Task.Delay(s_promotionPause, stopping);
        }
    }

    /// <remarks>The pod joins as a voter, as under Bitnami's image.</remarks>
    protected override async Task<JoinResponse> AskOtherServerAsync(
        string peerUrl, Store.Membership.StoredMember? member, CancellationToken cancellationToken)
    {
        if (member is not { ClientUrls.Count: > 0 })
            return await base.AskOtherServerAsync(peerUrl, member, cancellationToken);
        string ownUrl = _own.PeerUrls[0];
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

using Etcd.Api.Pipeline;
using Etcd.Doctor.Facts;
using Etcd.Doctor.Reading;
using Etcd.Doctor.Security;
using Etcd.Protocol.Security;
using Etcd.Server;

namespace Etcd.Console.Live;

/// <summary>The report of <c>etcdctl doctor --security</c>, made for one request.</summary>
internal sealed class SecurityLook(IMember member, Func<SecurityFactsResponse> ownFacts, ClusterAsker asker)
{
    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(3);

    public async Task HandleAsync(HttpCall call)
    {
        var others = new MemberCalls(call, asker.Tls, s_limit);
        var survey = new SecuritySurvey(asker.Reader, tls: null, s_limit)
        {
            AskMember = (one, token) => one.Id == member.MemberId
                ? Task.FromResult(ownFacts())
                : others.AskAsync(one, maintenance => maintenance.SecurityFactsAsync(one.Endpoint, token)),
            AskAuthSwitch = _ => Task.FromResult<bool?>(member.Auth.Current.Enabled),
        };
        SecurityFacts facts = await survey.AskAsync(await asker.FindMembersAsync(call.CancellationToken), call.CancellationToken);
        await JsonAnswer.SendAsync(call.Context, SecurityReport.Of(facts, ["etcdctl"], skipped: []).WriteTo);
    }
}

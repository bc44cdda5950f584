using Etcd.Api.Pipeline;
using Etcd.Api.Traffic;
using Etcd.Doctor.Reading;
using Etcd.Doctor.Traffic;
using Etcd.Protocol.Traffic;
using Etcd.Server;
using Microsoft.AspNetCore.Http;

namespace Etcd.Console.Live;

/// <summary>The figures of <c>etcdctl top</c>, counted for one request.</summary>
internal sealed class TrafficLook(IMember member, TrafficCounter counter, ClusterAsker asker)
{
    private const int MostRows = 20;
    private static readonly TimeSpan s_slack = TimeSpan.FromSeconds(3);

    public async Task HandleAsync(HttpCall call)
    {
        IQueryCollection query = call.Context.Request.Query;
        TopRequest request = TrafficReport.RequestOf(name => query[name]);
        var others = new MemberCalls(call, asker.Tls, TimeSpan.FromMilliseconds(request.DurationMs) + s_slack);
        MemberReply<TopResponse>[] replies = await TrafficReport.AskAsync(
            await asker.FindMembersAsync(call.CancellationToken),
            (one, token) => one.Id == member.MemberId
                ? counter.CountAsync(request, token)
                : others.AskAsync(one, maintenance => maintenance.TopAsync(one.Endpoint, request, token)),
            call.CancellationToken);
        await JsonAnswer.SendAsync(call.Context, new TrafficReport(request, replies, MostRows).WriteTo);
    }
}

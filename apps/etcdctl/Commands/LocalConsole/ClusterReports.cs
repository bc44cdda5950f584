using System.Collections.Specialized;
using System.Net;
using Etcd.Doctor.Reading;
using Etcd.Doctor.Security;
using Etcd.Doctor.Traffic;
using Etcd.Foundation;
using Etcd.Protocol.Traffic;
using Etcdctl.Cli;
using Etcdctl.Commands.Doctor;
using Etcdctl.Globals;

namespace Etcdctl.Commands.LocalConsole;

/// <summary>The console's data that takes a call to every member as root or as a monitor. A member can pass a token on to the
/// others, but not a certificate, so etcdctl makes those calls itself.</summary>
internal sealed class ClusterReports(Invocation invocation, ClientSettings settings)
{
    private const int MostRows = 20;

    /// <returns>JSON; null if the member can respond by itself.</returns>
    public async Task<string?> TryMakeAsync(HttpListenerRequest request, Visit visit)
    {
        if (visit is not { MayMonitor: true, User.Length: > 0 } || settings is not { Credentials: null, AuthToken: null })
            return null;
        return request.Url!.AbsolutePath switch
        {
            "/console/data/security" => await CheckSecurityAsync(),
            "/console/data/clients" => JsonOutput.Line((await AskMetricsAsync()).WriteClients),
            "/console/data/problems" => JsonOutput.Line((await AskMetricsAsync()).WriteProblems),
            "/console/data/top" => await CountAsync(request.QueryString),
            _ => null,
        };
    }

    private async Task<string> CheckSecurityAsync()
    {
        using var cluster = new ClusterView(invocation, settings: settings);
        return JsonOutput.Line(SecurityReport.Of(await cluster.AskSecurityAsync(), ["etcdctl"], skipped: []).WriteTo);
    }

    private async Task<RootMetrics> AskMetricsAsync()
    {
        using var cluster = new ClusterView(invocation, settings: settings);
        return await RootMetrics.AskAsync(
            await cluster.FindMembersAsync(),
            (member, token) => cluster.Client.Maintenance.MetricsAsync(member.Endpoint, new(), token),
            invocation.Interrupted);
    }

    private async Task<string> CountAsync(NameValueCollection query)
    {
        TopRequest request = TrafficReport.RequestOf(name => query[name]);
        using var cluster = new ClusterView(invocation, TimeSpan.FromMilliseconds(request.DurationMs), settings);
        MemberReply<TopResponse>[] replies = await TrafficReport.AskAsync(
            await cluster.FindMembersAsync(),
            (member, token) => cluster.Client.Maintenance.TopAsync(member.Endpoint, request, token),
            invocation.Interrupted);
        return JsonOutput.Line(new TrafficReport(request, replies, MostRows).WriteTo);
    }
}

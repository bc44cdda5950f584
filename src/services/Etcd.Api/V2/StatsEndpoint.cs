using System.Buffers;
using System.Globalization;
using System.Text.Json;
using Etcd.Foundation;
using Etcd.Foundation.GoText;
using Etcd.Http;
using Etcd.Server;
using Etcd.Server.Peers;
using Microsoft.AspNetCore.Http;

namespace Etcd.Api.V2;

/// <summary><c>/v2/stats</c>: the store's counters, and the traffic between members (docs/formats/v2.md#statistics).</summary>
internal sealed class StatsEndpoint(IMember member, TimeProvider clock)
{
    /// <param name="name">What follows <c>/v2/stats/</c>.</param>
    /// <exception cref="V2HttpException">Refused.</exception>
    public Task HandleAsync(HttpContext context, string name)
    {
        if (name is not ("self" or "leader" or "store"))
            return PlainReply.NotFoundAsync(context);
        if (!HttpMethods.IsGet(context.Request.Method))
            return PlainReply.MethodNotAllowedAsync(context, HttpMethods.Get);
        if (name == "leader" && member.LeaderId != member.MemberId)
            throw new V2HttpException(StatusCodes.Status403Forbidden, "not current leader");
        V2Reply.Write(context, StatusCodes.Status200OK, name, (output, name) =>
        {
            if (name == "store")
                member.V2.WriteStats(output);
            else if (name == "self")
                WriteSelf(output);
            else
                WriteLeader(output);
        });
        return Task.CompletedTask;
    }

    private void WriteSelf(IBufferWriter<byte> output)
    {
        using var json = new Utf8JsonWriter(output);
        json.WriteStartObject();
        json.WriteString("name", member.Cluster.Current.Find(member.MemberId)?.Name ?? "");
        json.WriteString("id", Hex(member.MemberId));
        json.WriteString("state", member.LeaderId == member.MemberId ? "StateLeader" : "StateFollower");
        json.WriteString("startTime", TimeText(member.AppendTraffic.StartedAt));
        json.WriteStartObject("leaderInfo");
        json.WriteString("leader", member.LeaderId == 0 ? "" : Hex(member.LeaderId));
        json.WriteString("uptime", GoDuration.Format(clock.GetUtcNow() - member.LeaderSince));
        json.WriteString("startTime", TimeText(member.LeaderSince));
        json.WriteEndObject();
        WriteCounts(json, "recv", member.AppendTraffic.Received);
        WriteCounts(json, "send", member.AppendTraffic.Sent);
        json.WriteEndObject();
    }

    private static void WriteCounts(Utf8JsonWriter json, string direction, AppendCounts counts)
    {
        json.WriteNumber(direction + "AppendRequestCnt", counts.Total);
        if (counts.PerSecond > 0)
            json.WriteNumber(direction + "PkgRate", counts.PerSecond);
        if (counts.BytesPerSecond > 0)
            json.WriteNumber(direction + "BandwidthRate", counts.BytesPerSecond);
    }

    private void WriteLeader(IBufferWriter<byte> output)
    {
        using var json = new Utf8JsonWriter(output);
        json.WriteStartObject();
        json.WriteString("leader", Hex(member.MemberId));
        json.WriteStartObject("followers");
        foreach (FollowerCounts follower in member.AppendTraffic.Followers)
        {
            if (member.Cluster.Current.Find(follower.Id) is null)
                continue;
            json.WriteStartObject(Hex(follower.Id));
            json.WriteStartObject("latency");
            json.WriteNumber("current", follower.Current);
            json.WriteNumber("average", follower.Average);
            json.WriteNumber("standardDeviation", follower.StandardDeviation);
            json.WriteNumber("minimum", follower.Minimum);
            json.WriteNumber("maximum", follower.Maximum);
            json.WriteEndObject();
            json.WriteStartObject("counts");
            json.WriteNumber("fail", follower.Failed);
            json.WriteNumber("success", follower.Succeeded);
            json.WriteEndObject();
            json.WriteEndObject();
        }
        json.WriteEndObject();
        json.WriteEndObject();
    }

    private static string Hex(ulong id) => id.ToString("x", CultureInfo.InvariantCulture);

    // Year 1 is Go's "never".
    private static string TimeText(DateTimeOffset moment) => moment == DateTimeOffset.MinValue
        ? "0001-01-01T00:00:00Z"
        : GoTime.Format(moment.ToUnixNanoseconds());
}

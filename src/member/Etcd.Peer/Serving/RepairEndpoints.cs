using System.Globalization;
using Etcd.Audit.Records;
using Etcd.Http;
using Etcd.Peer.Wire;
using Etcd.Protocol.Errors;
using Etcd.Server.Peers;
using Microsoft.AspNetCore.Http;

namespace Etcd.Peer.Serving;

/// <summary>What a member with a damaged database asks (docs/formats/peer.md#repair).</summary>
internal sealed class RepairEndpoints(IPeerAnswers answers, PeerRights rights, PeerAudit audit)
{
    public const string ConditionPath = "/members/condition", DatabasePath = "/members/database";

    public static string TextOf(DatabaseCondition condition) => condition switch
    {
        DatabaseCondition.Sound => "sound",
        DatabaseCondition.Sending => "sending",
        DatabaseCondition.Withheld => "withheld",
        _ => "damaged",
    };

    public Task ConditionAsync(HttpContext http) =>
        RespondAsync(http, async () => await PlainReply.TextAsync(http, TextOf(await ConditionForAsync(http))));

    public Task DatabaseAsync(HttpContext http)
    {
        if (http.Request.Headers[PeerHeaders.ClusterId] != answers.ClusterId.ToString("x", CultureInfo.InvariantCulture))
            return PlainReply.ErrorAsync(http, StatusCodes.Status412PreconditionFailed, "cluster ID mismatch");
        return RespondAsync(http, () => SendAsync(http, rights.RequestOf(http, Verbs.Snapshot)));
    }

    /// <summary>A damaged member stops serving for a repair, so it has to know beforehand that it would get no database.</summary>
    private async Task<DatabaseCondition> ConditionForAsync(HttpContext http)
    {
        DatabaseCondition condition = await answers.ConditionAsync(http.RequestAborted);
        return condition == DatabaseCondition.Sound && !rights.MayReadDatabase(http) ? DatabaseCondition.Withheld : condition;
    }

    private async Task SendAsync(HttpContext http, PeerRequest request)
    {
        if (!await audit.AnnounceAsync(request))
            throw new PeerCallException("the member cannot write its audit log");
        try
        {
            await answers.SendDatabaseAsync(request.MemberId, http.Response.Body, http.RequestAborted);
            audit.Record(request, StatusCode.Ok);
        }
        catch (Exception) when (http.Response.HasStarted)
        {
            audit.Record(request, StatusCode.Aborted); // A part of it has left.
            throw;
        }
        catch (Exception rejection) when (rejection is PeerCallException or EtcdException)
        {
            audit.Reject(request, "rejected a request for the database", rejection.Message, "a member that repairs itself asks again");
            throw;
        }
    }

    private static async Task RespondAsync(HttpContext http, Func<Task> respond)
    {
        try
        {
            await respond();
        }
        catch (Exception rejection) when (rejection is PeerCallException or EtcdException && !http.Response.HasStarted)
        {
            await PlainReply.ErrorAsync(http, StatusCodes.Status503ServiceUnavailable, rejection.Message);
        }
    }
}

using System.Globalization;
using Etcd.Http;
using Etcd.Peer.Wire;
using Etcd.Protocol.Errors;
using Etcd.Server.Peers;
using Microsoft.AspNetCore.Http;

namespace Etcd.Peer.Serving;

/// <summary>What a member with a damaged database asks (docs/formats/peer.md#repair).</summary>
internal sealed class RepairEndpoints(IPeerAnswers answers)
{
    public const string ConditionPath = "/members/condition", DatabasePath = "/members/database";

    public static string TextOf(DatabaseCondition condition) => condition switch
    {
        DatabaseCondition.Sound => "sound",
        DatabaseCondition.Sending => "sending",
        _ => "damaged",
    };

    public Task ConditionAsync(HttpContext http) => !HttpMethods.IsGet(http.Request.Method)
        ? PlainReply.MethodNotAllowedAsync(http, HttpMethods.Get)
        : RespondAsync(http, async () => await PlainReply.TextAsync(http, TextOf(await answers.ConditionAsync(http.RequestAborted))));

    public Task DatabaseAsync(HttpContext http)
    {
        if (!HttpMethods.IsPost(http.Request.Method))
            return PlainReply.MethodNotAllowedAsync(http, HttpMethods.Post);
        if (http.Request.Headers[PeerHeaders.ClusterId] != answers.ClusterId.ToString("x", CultureInfo.InvariantCulture))
            return PlainReply.ErrorAsync(http, StatusCodes.Status412PreconditionFailed, "cluster ID mismatch");
        _ = Gatekeeper.TryReadId(http.Request.Headers[PeerHeaders.From].ToString(), out ulong sender);
        return RespondAsync(http, () => answers.SendDatabaseAsync(sender, http.Response.Body, http.RequestAborted));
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

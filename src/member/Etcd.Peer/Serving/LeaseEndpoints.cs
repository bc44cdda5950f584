using Etcd.Foundation.FailPoints;
using Etcd.Http;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Leases;
using Etcd.Protocol.Rpc;
using Etcd.Server.Peers;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using LeaseStatus = Etcd.Store.Lease.LeaseStatus;

namespace Etcd.Peer.Serving;

/// <summary>Lease questions that other members pass on to the leader (docs/formats/peer.md#lease-questions).</summary>
internal sealed class LeaseEndpoints(IPeerAnswers answers)
{
    public const string BatchPath = "/leases/batch";

    private const int MaxQuestionBytes = 64 * 1024;
    private const string NotFound = "lease not found", NotPrimary = "not a primary lessor";
    private const string TooFarBehind = "waiting for node to catch up its applied index has timed out";

    /// <summary><c>POST /leases</c>.</summary>
    public Task RenewAsync(HttpContext http) => AnswerAsync(http, LeaseKeepAliveRequest.Parser, async request =>
    {
        FailPoint.Reach("beforeServeHTTPLeaseRenew");
        long? seconds = await answers.RenewLeaseHereAsync(request.ID, http.RequestAborted);
        await (seconds switch
        {
            null => PlainReply.ErrorAsync(http, StatusCodes.Status400BadRequest, NotPrimary),
            0 => PlainReply.ErrorAsync(http, StatusCodes.Status404NotFound, NotFound),
            { } granted => WriteAsync(http, new LeaseKeepAliveResponse { ID = request.ID, TTL = granted }),
        });
    });

    /// <summary><c>POST /leases/internal</c>.</summary>
    public Task TimeToLiveAsync(HttpContext http) => AnswerAsync(http, LeaseInternalRequest.Parser, async request =>
    {
        LeaseTimeToLiveRequest question = request.LeaseTimeToLiveRequest ?? new LeaseTimeToLiveRequest();
        FailPoint.Reach("beforeLookupWhenForwardLeaseTimeToLive");
        PeerLease lease = await answers.LeaseTimeToLiveHereAsync(question.ID, question.Keys, http.RequestAborted);
        if (!lease.Answered)
            await PlainReply.ErrorAsync(http, StatusCodes.Status500InternalServerError, NotPrimary);
        else if (lease.Status is not { } status)
            await PlainReply.ErrorAsync(http, StatusCodes.Status404NotFound, NotFound);
        else
            await WriteAsync(http, new LeaseInternalResponse { LeaseTimeToLiveResponse = ToResponse(question.ID, status) });
    });

    /// <summary><c>POST /leases/batch</c>.</summary>
    public Task BatchAsync(HttpContext http) => AnswerAsync(http, LeaseBatchRequest.Parser, async batch =>
    {
        if (batch.Calls.Any(static call => call.Renews))
            FailPoint.Reach("beforeServeHTTPLeaseRenew");
        if (batch.Calls.Any(static call => !call.Renews))
            FailPoint.Reach("beforeLookupWhenForwardLeaseTimeToLive");
        await WriteAsync(http, await answers.LeaseBatchHereAsync(batch, http.RequestAborted));
    });

    private static LeaseTimeToLiveResponse ToResponse(long id, LeaseStatus status)
    {
        var response = new LeaseTimeToLiveResponse { Header = new ResponseHeader(), ID = id, TTL = status.RemainingSeconds, GrantedTTL = status.GrantedSeconds };
        foreach (ReadOnlyMemory<byte> key in status.Keys)
            response.Keys.Add(ByteString.CopyFrom(key.Span));
        return response;
    }

    private static async Task AnswerAsync<TRequest>(HttpContext http, MessageParser<TRequest> parser, Func<TRequest, Task> answer)
        where TRequest : IMessage<TRequest>
    {
        if (!HttpMethods.IsPost(http.Request.Method))
        {
            await PlainReply.MethodNotAllowedAsync(http, allowed: null);
            return;
        }
        if (await PostedBody.ReadAsync(http.Request, MaxQuestionBytes, http.RequestAborted) is not { } body)
        {
            await PlainReply.ErrorAsync(http, StatusCodes.Status413PayloadTooLarge, "request body too large");
            return;
        }
        TRequest request;
        try
        {
            request = parser.ParseFrom(body.Span);
        }
        catch (InvalidProtocolBufferException)
        {
            await PlainReply.ErrorAsync(http, StatusCodes.Status400BadRequest, "error unmarshalling request");
            return;
        }
        try
        {
            await answer(request);
        }
        catch (EtcdException e) when (e.Error == EtcdError.TimeoutWaitAppliedIndex)
        {
            await PlainReply.ErrorAsync(http, StatusCodes.Status408RequestTimeout, TooFarBehind);
        }
        catch (EtcdException e)
        {
            await PlainReply.ErrorAsync(http, StatusCodes.Status400BadRequest, e.Message);
        }
    }

    private static Task WriteAsync(HttpContext http, IMessage message) => PlainReply.BodyAsync(http, "application/protobuf", message.ToByteArray());
}

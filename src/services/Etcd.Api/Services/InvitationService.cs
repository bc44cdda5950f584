using Etcd.Api.Pipeline;
using Etcd.Audit.Records;
using Etcd.Certificates.Errors;
using Etcd.Enrollment.Joining;
using Etcd.Grpc;
using Etcd.Grpc.Server;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Joining;
using Google.Protobuf;

namespace Etcd.Api.Services;

/// <summary>joinpb.Invitations (docs/formats/joining.md).</summary>
/// <param name="inviter">Null without <c>--ca-dir</c>.</param>
internal sealed class InvitationService(Inviter? inviter, Rights rights, ResponseHeaders headers)
{
    public IEnumerable<Rpc> Routes =>
    [
        Route("Invite", Verbs.MemberInvite, InviteAsync),
        Route("List", Verbs.MemberList, async call => WithHeader(await inviter!.Open.ListAsync(call.CancellationToken))),
        Route("Withdraw", Verbs.InvitationWithdraw, async call =>
            WithHeader(await inviter!.Open.WithdrawAsync(call.Parse(WithdrawRequest.Parser).Name, call.CancellationToken))),
        Route("Review", Verbs.InvitationReview, ReviewAsync),
    ];

    private Rpc Route(string method, Verb verb, Func<ServerCall, Task<IMessage>> respond) =>
        new("joinpb.Invitations", method, call => ServeAsync(call, respond))
        {
            Right = rights.ManageCas,
            Cost = Costs.Small,
            Verb = verb,
        };

    private async Task<IMessage> InviteAsync(ServerCall call)
    {
        InviteResponse response =
            await inviter!.InviteAsync(call.Parse(InviteRequest.Parser), rights.AskerOf(call), call.CancellationToken);
        response.Header = headers.Create(0);
        return response;
    }

    private async Task<IMessage> ReviewAsync(ServerCall call)
    {
        ReviewResponse response = await inviter!.Open.ReviewAsync(call.Parse(ReviewRequest.Parser), call.CancellationToken);
        response.Header = headers.Create(0);
        return response;
    }

    private InvitationsResponse WithHeader(InvitationsResponse response)
    {
        response.Header = headers.Create(0);
        return response;
    }

    private async ValueTask<GrpcStatus> ServeAsync(ServerCall call, Func<ServerCall, Task<IMessage>> respond)
    {
        if (inviter is null)
            return Rejected("this cluster was not created by `etcd init`, so it takes no tokens", "use `etcdctl member add`");
        try
        {
            call.WriteMessage(await respond(call));
            return GrpcStatus.Ok;
        }
        catch (JoinException rejection)
        {
            return Rejected(rejection.Message, rejection.Fix);
        }
        catch (PkiException failure)
        {
            return Rejected(failure.Message, failure.Fix);
        }
    }

    private static GrpcStatus Rejected(string reason, string? fix) => new(StatusCode.FailedPrecondition, $"{reason}; {fix}");
}

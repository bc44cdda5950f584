using Etcd.Api.Pipeline;
using Etcd.Audit.Records;
using Etcd.Enrollment.Joining;
using Etcd.Grpc;
using Etcd.Grpc.Server;
using Etcd.Pki.Errors;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Joining;

namespace Etcd.Api.Services;

/// <summary>joinpb.Invitations (docs/formats/joining.md).</summary>
/// <param name="inviter">Null without <c>--ca-dir</c>.</param>
internal sealed class InvitationService(Inviter? inviter, Rights rights, ResponseHeaders headers)
{
    public IEnumerable<Rpc> Routes =>
    [
        new("joinpb.Invitations", "Invite", InviteAsync)
        {
            Right = rights.WithValidCertificate(rights.RootAfterCatchingUp),
            Cost = Costs.Small,
            Verb = Verbs.MemberInvite,
        },
    ];

    private async ValueTask<GrpcStatus> InviteAsync(ServerCall call)
    {
        InviteRequest request = call.Parse(InviteRequest.Parser);
        if (inviter is null)
            return Rejected("this cluster was not created by `etcd init`, so it takes no tokens", "use `etcdctl member add`");
        try
        {
            InviteResponse response = await inviter.InviteAsync(request, call.CancellationToken);
            response.Header = headers.Create(0);
            call.WriteMessage(response);
            return GrpcStatus.Ok;
        }
        catch (JoinException rejection)
        {
            return Rejected(rejection.Message, rejection.Cure);
        }
        catch (PkiException failure)
        {
            return Rejected(failure.Message, failure.Cure);
        }
    }

    private static GrpcStatus Rejected(string reason, string? fix) => new(StatusCode.FailedPrecondition, $"{reason}; {fix}");
}

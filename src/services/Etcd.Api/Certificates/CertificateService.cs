using Etcd.Api.Pipeline;
using Etcd.Api.Services;
using Etcd.Audit.Records;
using Etcd.Certificates.Errors;
using Etcd.Enrollment.Authority;
using Etcd.Grpc;
using Etcd.Grpc.Server;
using Etcd.Protocol.Certificates;
using Etcd.Protocol.Errors;
using Google.Protobuf;

namespace Etcd.Api.Certificates;

/// <summary>certificatepb.Certificates (docs/formats/certificates.md#calls).</summary>
/// <param name="managed">Null without <c>--ca-dir</c>.</param>
internal sealed class CertificateService(CertificateServices? managed, Rights rights, ResponseHeaders headers)
{
    private const string Service = "certificatepb.Certificates";

    private static readonly GrpcStatus s_unmanaged = new(
        StatusCode.FailedPrecondition,
        "this member does not manage certificates: it runs without --ca-dir; see etcdctl pki up --help for a cluster like this one");

    public IEnumerable<Rpc> Routes =>
    [
        new(Service, "Issue", call => RespondAsync(call, IssueAsync))
        {
            Right = rights.ManageCas, Cost = Costs.Small, Verb = Verbs.IssueCertificate,
        },
        new(Service, "Renew", call => RespondAsync(call, RenewAsync))
        {
            Right = rights.WithValidCertificate(UserOrProxy), Cost = Costs.Small, Verb = Verbs.RenewCertificate,
        },
        new(Service, "Rotate", call => RespondAsync(call, RotateAsync))
        {
            Right = rights.ManageCas, Cost = Costs.Small, Verb = Verbs.RotateCas,
        },
        new(Service, "Keys", call => RespondAsync(call, ListKeysAsync))
        {
            Right = rights.RootAfterCatchingUp,
            Cost = Costs.Whole(_ => managed?.Keys.ListBytes ?? 0),
            Verb = Verbs.ListCertificates,
            OnLearners = true,
        },
        new(Service, "Revoke", call => RespondAsync(call, RevokeAsync))
        {
            Right = rights.ManageCas, Cost = Costs.Small, Verb = Verbs.RevokeCertificate,
        },
    ];

    /// <summary>A proxy's certificate stands for no user. A renewal checks that the certificate is a present client's.</summary>
    private Right UserOrProxy => call =>
        call.Connection is { ClientCertificate: not null, CommonName: null or "" } ? default : rights.User(call);

    private async Task<IMessage> IssueAsync(CertificateServices services, ServerCall call)
    {
        CertificateResponse response = await services.Clients.IssueAsync(
            call.Parse(IssueRequest.Parser), rights.AskerOf(call), call.Connection.RemoteEndPoint, call.CancellationToken);
        response.Header = headers.Create();
        return response;
    }

    private async Task<IMessage> RenewAsync(CertificateServices services, ServerCall call)
    {
        CertificateResponse response = await services.Clients.RenewAsync(call.Connection.ClientCertificate, call.CancellationToken);
        response.Header = headers.Create();
        return response;
    }

    private async Task<IMessage> ListKeysAsync(CertificateServices services, ServerCall call)
    {
        KeysResponse response = await services.Keys.ListAsync(call.CancellationToken);
        response.Header = headers.Create();
        return response;
    }

    private async Task<IMessage> RevokeAsync(CertificateServices services, ServerCall call)
    {
        await services.Keys.RevokeAsync(call.Parse(RevokeRequest.Parser), rights.AskerOf(call), call.CancellationToken);
        return new RevokeResponse { Header = headers.Create() };
    }

    private async Task<IMessage> RotateAsync(CertificateServices services, ServerCall call)
    {
        RotateResponse response =
            await services.Rotation.RunAsync(call.Parse(RotateRequest.Parser), call.Connection.ClientCertificate, call.CancellationToken);
        response.Header = headers.Create();
        return response;
    }

    private async ValueTask<GrpcStatus> RespondAsync(ServerCall call, Func<CertificateServices, ServerCall, Task<IMessage>> work)
    {
        if (managed is null)
            return s_unmanaged;
        try
        {
            call.WriteMessage(await work(managed, call));
            return GrpcStatus.Ok;
        }
        catch (PkiException failure)
        {
            return new GrpcStatus(
                StatusCode.FailedPrecondition, failure.Fix.Length == 0 ? failure.Message : $"{failure.Message}; {failure.Fix}");
        }
    }
}

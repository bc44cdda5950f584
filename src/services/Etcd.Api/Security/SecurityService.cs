using Etcd.Api.Pipeline;
using Etcd.Audit.Records;
using Etcd.Grpc;
using Etcd.Grpc.Server;

namespace Etcd.Api.Security;

/// <summary>securitypb.Security (docs/formats/api.md#security-facts).</summary>
internal sealed class SecurityService(SecurityFacts facts, Rights rights)
{
    private const string Service = "securitypb.Security";

    public IEnumerable<Rpc> Routes =>
        [new(Service, "Facts", FactsAsync) { Verb = Verbs.Status, Right = rights.Monitor, Cost = Costs.Small, OnLearners = true }];

    private ValueTask<GrpcStatus> FactsAsync(ServerCall call)
    {
        call.WriteMessage(facts.Read());
        return new(GrpcStatus.Ok);
    }
}

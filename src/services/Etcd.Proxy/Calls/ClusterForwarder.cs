using Etcd.Grpc;
using Etcd.Grpc.Server;
using Etcd.Protocol.Rpc;

namespace Etcd.Proxy.Calls;

/// <summary>etcdserverpb.Cluster/MemberList: clients that ask for the members get the proxies, so that they stay with them.</summary>
/// <param name="registration">Null without <c>--resolver-prefix</c>.</param>
internal sealed class ClusterForwarder(Upstream upstream, Registration? registration, string advertisedUrl)
{
    public IEnumerable<ServerMethod> Methods => [new("etcdserverpb.Cluster", "MemberList", MethodKind.Unary, ListAsync)];

    private async ValueTask<GrpcStatus> ListAsync(ServerCall call)
    {
        if (advertisedUrl.Length == 0)
            return await upstream.PassAsync(call, isRepeatable: true);
        // Compat: no header, as in etcd.
        var response = new MemberListResponse();
        if (registration is not null)
            response.Members.AddRange(await registration.ListAsync(call.CancellationToken));
        if (response.Members.Count == 0)
            response.Members.Add(new Member { Name = Environment.MachineName, ClientURLs = { advertisedUrl } });
        call.WriteMessage(response);
        return GrpcStatus.Ok;
    }
}

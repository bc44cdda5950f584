using Etcd.Client;
using Etcd.Grpc;
using Etcd.Grpc.Server;
using Etcd.Protocol.Space;
using Google.Protobuf;

namespace Etcd.Proxy.Calls;

/// <summary>spacepb.Space. The names in a response are relative to the request's prefix, so <c>--namespace</c> changes only that.</summary>
internal sealed class SpaceForwarder(Upstream upstream, KeySpace? keys)
{
    public IEnumerable<ServerMethod> Methods => [new("spacepb.Space", "Usage", MethodKind.Unary, UsageAsync)];

    private async ValueTask<GrpcStatus> UsageAsync(ServerCall call)
    {
        UsageRequest request = call.Parse(UsageRequest.Parser);
        request.Prefix = keys?.Inner(request.Prefix) ?? request.Prefix;
        Upstream.Answer(call, await upstream.AskAsync(call.Method.Path, request.ToByteArray(), call, isRepeatable: true));
        return GrpcStatus.Ok;
    }
}

using Etcd.Grpc;
using Etcd.Grpc.Server;

namespace Fuzz.Targets;

/// <summary>Lets every call in.</summary>
internal sealed class OpenGate : ICallGate
{
    public GrpcStatus Enter(ServerCall call) => GrpcStatus.Ok;
}

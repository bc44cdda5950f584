using Etcd.Http;
using Etcd.Http.Http2;
using Etcd.Http.Http2.Headers;

namespace Etcd.Grpc.Server;

/// <summary>Separates the gRPC calls of one HTTP/2 connection from its other requests.</summary>
/// <param name="http">Answers the others; null if the listener serves only gRPC.</param>
internal sealed class CallRouter(GrpcApplication application, ClientConnection client, IRequestRouter? http) : IRequestRouter
{
    public GrpcApplication Application => application;

    public ClientConnection Client => client;

    public RequestRoute Find(RequestHead head)
    {
        // As in etcd: over TLS the content type decides, on a clear-text port HTTP/2 is gRPC.
        bool isCall = !client.IsSecure || http is null || GrpcHeaders.IsGrpc(head.Find("content-type"));
        return isCall ? CallRoute.Find(head, this) : http!.Find(head);
    }
}

using Etcd.Http.Http2;

namespace Etcd.Http;

/// <summary>A protocol on top of the HTTP/2 connections of a listener; gRPC is the one that we have.</summary>
public interface IProtocolOnHttp2
{
    /// <summary>Called once for each connection.</summary>
    /// <param name="http">Answers requests that are not of this protocol; null if the listener has no HTTP handler.</param>
    IRequestRouter Open(ClientConnection client, IRequestRouter? http);
}

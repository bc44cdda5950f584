using Etcd.Http.Http2.Headers;

namespace Etcd.Http.Http2;

/// <summary>Decides what answers the requests of one connection.</summary>
public interface IRequestRouter
{
    /// <summary>Called once for all requests with the same headers, on the thread that reads the connection.</summary>
    RequestRoute Find(RequestHead head);
}

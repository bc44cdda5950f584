using Etcd.Http.Http2.Streams;

namespace Etcd.Http.Http2;

/// <summary>Answers the requests of one connection that have the same headers.</summary>
public abstract class RequestRoute
{
    /// <summary>Begins to answer a request. Runs on the thread that reads the connection, so slow work belongs elsewhere.</summary>
    public abstract void Start(Http2Stream stream);
}

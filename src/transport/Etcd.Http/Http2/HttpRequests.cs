using Etcd.Http.Http2.Streams;

namespace Etcd.Http.Http2;

/// <summary>The ordinary HTTP requests of one stream object, one after the other: quick ones are answered at once, others by an exchange.</summary>
internal sealed class HttpRequests(Http2Stream stream, HttpRouter connection) : IThreadPoolWorkItem
{
    private QuickHttp2? _quick;
    private HttpExchange? _exchange;

    /// <summary>Begins to answer the request that has just arrived.</summary>
    public void Start(bool mayBeQuick, bool hasForm)
    {
        if (!connection.Client.TryBeginCall(ClientConnection.RequestBytes))
        {
            stream.Fail(ErrorCode.RefusedStream);
            stream.End();
            return;
        }
        if (mayBeQuick && connection.Role.Quick is { } handler && (_quick ??= new QuickHttp2(stream, connection)).TryServe(handler, hasForm))
            return;
        _exchange ??= new HttpExchange(stream, connection);
        _exchange.Open();
        stream.RunInPool();
    }

    void IThreadPoolWorkItem.Execute() => _ = _exchange!.ServeAsync();
}

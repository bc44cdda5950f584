using System.Text;
using Etcd.Http.Http2.Headers;
using Etcd.Http.Http2.Streams;
using Etcd.Networking;
using Microsoft.AspNetCore.Http.Features;

namespace Etcd.Http.Http2;

/// <summary>Ordinary HTTP requests of one HTTP/2 connection that have the same headers.</summary>
internal sealed class HttpRoute(RequestHead head, HttpRouter connection) : RequestRoute
{
    private readonly bool _mayBeQuick = head.Method is "GET" or "PUT" or "POST" or "DELETE" && head.Path.StartsWith('/')
        && !head.Path.AsSpan().ContainsAnyExceptInRange('!', '~') && head.Find("authorization") is null && head.Find("expect") is null
        && BrowserRequest.Marks.All(name => head.Find(name) is null);

    private readonly bool _hasForm = FormType.Matches(Encoding.Latin1.GetBytes(head.Find("content-type") ?? ""));

    public override void Start(Http2Stream stream)
    {
        if (stream.Request is not HttpRequests requests)
            stream.Request = requests = new HttpRequests(stream, connection);
        requests.Start(_mayBeQuick, _hasForm);
    }
}

/// <summary>Answers all requests of an HTTP/2 connection as ordinary HTTP.</summary>
/// <param name="Features">What all requests of the connection share.</param>
internal sealed record HttpRouter(HttpRole Role, IFeatureCollection Features, ClientConnection Client, ConnectionLog Log) : IRequestRouter
{
    public RequestRoute Find(RequestHead head) => new HttpRoute(head, this);
}

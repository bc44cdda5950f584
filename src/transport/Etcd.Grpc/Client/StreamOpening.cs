using System.Net;

namespace Etcd.Grpc.Client;

/// <summary>Lets the opener of a stream wait until its request has a connection.</summary>
/// <remarks><c>Grpc.Net.Client</c> does not report it: the first event of a stream is the server's answer, which may be hours away. Callers need
/// to know at once, because a stream without a connection can safely be opened elsewhere.</remarks>
internal sealed class StreamOpening(HttpMessageHandler inner) : DelegatingHandler(inner)
{
    // The only way from a call to the HTTP request that it becomes.
    private static readonly AsyncLocal<TaskCompletionSource?> s_opened = new();

    /// <summary>Call it right before the stream is opened, in the same method.</summary>
    /// <returns>Done when the next stream that the caller opens has a connection.</returns>
    public static Task Watch()
    {
        var opened = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        s_opened.Value = opened;
        return opened.Task;
    }

    protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        if (s_opened.Value is { } opened && request.Content is { } body)
            request.Content = new Body(body, opened);
        return base.SendAsync(request, cancellationToken);
    }

    /// <summary>A request's body, which the HTTP stack asks for as soon as there is a connection.</summary>
    private sealed class Body : HttpContent
    {
        private readonly HttpContent _body;
        private readonly TaskCompletionSource _opened;
        private bool _wasSent;

        public Body(HttpContent body, TaskCompletionSource opened)
        {
            _body = body;
            _opened = opened;
            Headers.ContentType = body.Headers.ContentType;
        }

        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
            SerializeToStreamAsync(stream, context, CancellationToken.None);

        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context, CancellationToken cancellationToken)
        {
            // After a GOAWAY the HTTP stack sends the request again, but without the messages written so far. The server would wait for them for ever.
            if (_wasSent)
                return Task.FromException(new IOException("the server closed the connection before it accepted the stream"));
            _wasSent = true;
            _opened.TrySetResult();
            return _body.CopyToAsync(stream, context, cancellationToken);
        }

        protected override bool TryComputeLength(out long length)
        {
            length = 0;
            return false;
        }
    }
}

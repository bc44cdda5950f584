using Etcd.Tls;

namespace Etcd.Peer.Dialling;

/// <summary>Sends requests on kept connections, and leaves those connections behind when the TLS files change. Thread-safe.</summary>
/// <remarks>A kept connection has the certificates of its handshake. After a renewal, a change of CAs or a revocation, the next request
/// therefore needs a new handshake. Requests and streams that are under way go on.</remarks>
/// <param name="newHandler">Makes a handler that has no connections.</param>
/// <param name="tls">Null for clear text.</param>
internal sealed class ConnectionPool(Func<HttpMessageHandler> newHandler, TlsPolicy? tls) : HttpMessageHandler
{
    private readonly Lock _lock = new();
    private object? _version = tls?.FilesVersion;
    private HttpMessageInvoker _current = new(newHandler());

    // Another thread may be about to send with it. Its connections close when they have been idle.
    private HttpMessageInvoker? _previous;
    private bool _isDisposed;

    protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
        FindCurrent().SendAsync(request, cancellationToken);

    protected override void Dispose(bool disposing)
    {
        lock (_lock)
        {
            _isDisposed = true;
            _previous?.Dispose();
            _current.Dispose();
        }
        base.Dispose(disposing);
    }

    private HttpMessageInvoker FindCurrent()
    {
        // The files are checked outside the lock, so that requests do not wait for each other's system calls.
        object? seen = tls?.FilesVersion;
        lock (_lock)
        {
            // Another thread may have seen newer files meanwhile.
            if (!Equals(seen, _version) && tls!.FilesVersion is var version && !Equals(version, _version) && !_isDisposed)
            {
                _previous?.Dispose();
                (_previous, _current, _version) = (_current, new HttpMessageInvoker(newHandler()), version);
            }
            return _current;
        }
    }
}

namespace Etcd.Client.Tests.Fakes;

/// <summary>Sends the first request's body nowhere and then sends the request again, as the HTTP stack does after a GOAWAY.</summary>
internal sealed class RefusedFirstRequest(HttpMessageHandler inner) : DelegatingHandler(inner)
{
    private int _requests;

    protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        if (Interlocked.Increment(ref _requests) == 1)
            _ = request.Content!.CopyToAsync(Stream.Null, cancellationToken);
        return base.SendAsync(request, cancellationToken);
    }
}

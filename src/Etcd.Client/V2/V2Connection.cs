using System.Net;

namespace Etcd.Client.V2;

/// <summary>Sends a request to one endpoint after the other until one answers, and begins with that endpoint next time.</summary>
internal sealed class V2Connection(V2ClientOptions options) : IDisposable
{
    private readonly V2Transport _transport = new(options);
    private volatile Uri[] _endpoints = [.. options.Endpoints];
    private volatile int _first;

    public IReadOnlyList<Uri> Endpoints
    {
        get => _endpoints;
        set
        {
            _first = 0;
            _endpoints = [.. value];
        }
    }

    /// <exception cref="V2ClusterException">No endpoint answered.</exception>
    /// <exception cref="V2EndpointException">The first endpoint did not answer, and the request must not be sent to another.</exception>
    public async Task<V2Answer> SendAsync(V2Request request, CancellationToken cancellationToken)
    {
        Uri[] endpoints = _endpoints;
        int first = _first;
        List<V2EndpointException> failures = [];
        for (int i = 0; i < endpoints.Length; i++)
        {
            int at = (first + i) % endpoints.Length;
            try
            {
                options.OnRequest?.Invoke(new V2SentRequest(request.Method.Method, request.UrlAt(endpoints[at]), request.Body));
                V2Answer answer = await AskAsync(endpoints[at], request, cancellationToken).ConfigureAwait(false);
                ThrowIfServerFailed(endpoints[at], answer.Status);
                _first = at;
                return answer;
            }
            catch (V2EndpointException failure)
            {
                if (request.IsOnce)
                {
                    _first = (at + 1) % endpoints.Length;
                    throw;
                }
                failures.Add(failure);
            }
        }
        throw new V2ClusterException(failures);
    }

    /// <summary>Sends a request to one endpoint only.</summary>
    public Task<V2Answer> AskAsync(Uri endpoint, V2Request request, CancellationToken cancellationToken) =>
        _transport.SendAsync(endpoint, request, cancellationToken);

    public void Dispose() => _transport.Dispose();

    private static void ThrowIfServerFailed(Uri endpoint, HttpStatusCode status)
    {
        string member = V2Transport.NameOf(endpoint);
        switch (status)
        {
            // Compat: Go's client treats each of these as a missing leader.
            case HttpStatusCode.InternalServerError or HttpStatusCode.ServiceUnavailable:
                throw new V2EndpointException($"client: etcd member {member} has no leader", isUnreachable: false);
            case >= HttpStatusCode.InternalServerError:
                using (var response = new HttpResponseMessage(status))
                    throw new V2EndpointException($"client: etcd member {member} returns server error [{response.ReasonPhrase}]", isUnreachable: false);
        }
    }
}

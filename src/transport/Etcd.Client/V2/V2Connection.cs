using System.Net;

namespace Etcd.Client.V2;

/// <summary>Sends a request to one endpoint after the other until one answers, and begins with that endpoint next time.</summary>
internal sealed class V2Connection(V2ClientOptions options) : IDisposable
{
    /// <summary>How long a request waits before its member is checked, and how long that check may take.</summary>
    private static readonly TimeSpan s_longestQuiet = TimeSpan.FromSeconds(3);

    private static readonly V2Request s_check = new(HttpMethod.Get, "/version");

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
                V2Answer answer = await AskUnlessSilentAsync(endpoints, at, request, cancellationToken).ConfigureAwait(false);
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
            catch (OperationCanceledException) when (!request.IsWaiting)
            {
                // The caller's time may be shorter than any limit here, and its next request must not meet the same silence.
                _first = (at + 1) % endpoints.Length;
                throw;
            }
        }
        throw new V2ClusterException(failures);
    }

    /// <summary>Sends a request to one endpoint only.</summary>
    public Task<V2Answer> AskAsync(Uri endpoint, V2Request request, CancellationToken cancellationToken) =>
        _transport.SendAsync(endpoint, request, cancellationToken);

    public void Dispose() => _transport.Dispose();

    /// <summary>Gives a request up if its member does not even tell its version, while another does. A watch has no other limit.</summary>
    private async Task<V2Answer> AskUnlessSilentAsync(Uri[] endpoints, int at, V2Request request, CancellationToken cancellationToken)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Task<V2Answer> answer = AskAsync(endpoints[at], request, ending.Token);
        if (endpoints.Length == 1)
            return await answer.ConfigureAwait(false);
        Task first = await Task.WhenAny(answer, WaitForSilenceAsync(endpoints, at, ending.Token)).ConfigureAwait(false);
        await ending.CancelAsync().ConfigureAwait(false);
        try
        {
            return await answer.ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (first != answer && !cancellationToken.IsCancellationRequested)
        {
            throw new V2EndpointException($"client: endpoint {V2Transport.NameOf(endpoints[at])} does not respond", isUnreachable: false);
        }
    }

    private async Task WaitForSilenceAsync(Uri[] endpoints, int at, CancellationToken cancellationToken)
    {
        while (true)
        {
            await Task.Delay(s_longestQuiet, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (cancellationToken.IsCancellationRequested)
                return;
            if (!await IsSilentAsync(endpoints[at], cancellationToken).ConfigureAwait(false))
                continue;
            foreach (Uri other in endpoints.Where((_, i) => i != at))
            {
                if (!await IsSilentAsync(other, cancellationToken).ConfigureAwait(false))
                    return;
            }
        }
    }

    private async Task<bool> IsSilentAsync(Uri endpoint, CancellationToken cancellationToken)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(s_longestQuiet);
        Task check = AskAsync(endpoint, s_check, limit.Token);
        await check.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return !check.IsCompletedSuccessfully;
    }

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

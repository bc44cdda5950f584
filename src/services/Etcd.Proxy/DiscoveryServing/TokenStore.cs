using System.Net;
using Etcd.Foundation.Files;
using Etcd.Proxy.Forwarding;
using Microsoft.AspNetCore.Http;

namespace Etcd.Proxy.DiscoveryServing;

/// <summary>The tokens, as directories of v2 keys in some etcd.</summary>
internal sealed class TokenStore(DiscoveryOptions options, HttpMessageInvoker client)
{
    private const string Folder = "/v2/keys/_etcd/registry/";

    private readonly Forwarder _forwarder = new(client);
    // The one that answered last comes first.
    private volatile int _first;

    /// <exception cref="HttpRequestException">The store does not answer or refuses.</exception>
    public async Task CreateAsync(string token, int size, CancellationToken cancellationToken)
    {
        if (options.TokenTtl > TimeSpan.Zero)
            await SendAsync(HttpMethod.Put, $"{token}?dir=true&prevExist=false&ttl={(long)Math.Ceiling(options.TokenTtl.TotalSeconds)}", value: null, cancellationToken);
        await SendAsync(HttpMethod.Put, $"{token}/_config/size?prevExist=false", size.ToString(), cancellationToken);
    }

    /// <inheritdoc cref="CreateAsync"/>
    public Task DeleteAsync(string token, CancellationToken cancellationToken) => SendAsync(HttpMethod.Delete, $"{token}?recursive=true", value: null, cancellationToken);

    /// <summary>Hands a request for a token on, as it is.</summary>
    /// <param name="pathAndQuery">Begins with the token.</param>
    /// <inheritdoc cref="CreateAsync"/>
    public Task<HttpResponseMessage> ForwardAsync(HttpRequest request, byte[] body, string pathAndQuery, CancellationToken cancellationToken) =>
        AskOneOfAllAsync(endpoint => _forwarder.SendAsync(request, body, Target(endpoint, pathAndQuery), cancellationToken));

    private async Task SendAsync(HttpMethod method, string pathAndQuery, string? value, CancellationToken cancellationToken)
    {
        using HttpResponseMessage answer = await AskOneOfAllAsync(async endpoint =>
        {
            using var request = new HttpRequestMessage(method, Target(endpoint, pathAndQuery));
            if (value is not null)
                request.Content = new FormUrlEncodedContent([new("value", value)]);
            return await client.SendAsync(request, cancellationToken);
        });
        if (!answer.IsSuccessStatusCode)
        {
            await answer.Content.LoadIntoBufferAsync(InputLimit.Settings.MaxBytes, cancellationToken);
            string text = await answer.Content.ReadAsStringAsync(cancellationToken);
            string hint = answer.StatusCode == HttpStatusCode.NotFound && !text.Contains("errorCode", StringComparison.Ordinal) ? "; the etcd that the service uses must serve the v2 API (--enable-v2)" : "";
            throw new HttpRequestException($"{method} {Folder}{pathAndQuery} answered {(int)answer.StatusCode}: {text.Trim()}{hint}");
        }
    }

    private async Task<HttpResponseMessage> AskOneOfAllAsync(Func<Uri, Task<HttpResponseMessage>> askAsync)
    {
        int first = _first;
        for (int i = 0; ; i++)
        {
            int at = (first + i) % options.Backing.Count;
            try
            {
                HttpResponseMessage answer = await askAsync(options.Backing[at]);
                _first = at;
                return answer;
            }
            catch (Exception exception) when (exception is HttpRequestException or IOException && i + 1 < options.Backing.Count)
            {
                // Tries the next one.
            }
        }
    }

    private static Uri Target(Uri endpoint, string pathAndQuery) => RawTarget.Join(endpoint, Folder + pathAndQuery);
}

using Etcd.Api.Tests.Support;

namespace Etcd.Api.Tests.V2;

/// <summary>Requests of the v2 API in few words.</summary>
internal static class V2Client
{
    /// <param name="form">Encoded; null for no body.</param>
    public static async Task<V2Answer> SendAsync(this ApiServer server, string method, string target, string? form = null)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), target);
        if (form is not null)
            request.Content = new StringContent(form, new System.Net.Http.Headers.MediaTypeHeaderValue("application/x-www-form-urlencoded"));
        using HttpResponseMessage response = await server.Http.SendAsync(request);
        return new V2Answer((int)response.StatusCode, await response.Content.ReadAsStringAsync())
        {
            EtcdIndex = response.Headers.TryGetValues("X-Etcd-Index", out IEnumerable<string>? index) ? index.Single() : null,
        };
    }

    /// <summary>Begins to wait for changes; the head of the answer is there when this returns.</summary>
    public static async Task<StreamReader> WatchAsync(this ApiServer server, string target) => new(await server.Http.GetStreamAsync(target));
}

internal sealed record V2Answer(int Status, string Body)
{
    public string? EtcdIndex { get; init; }
}

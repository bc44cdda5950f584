using System.Net;
using System.Net.Http.Headers;
using Etcd.Archive.Stores.Buckets;

namespace Etcd.Archive.Stores.Rest;

/// <summary>An HTTP response whose body has been read.</summary>
internal sealed record Reply(HttpStatusCode Status, HttpResponseHeaders Headers, byte[] Body)
{
    private const int MostErrorBytes = 64 << 10;

    /// <summary>The option of a request whose response continues a download.</summary>
    public static HttpRequestOptionsKey<Download> Resumes { get; } = new(nameof(Resumes));

    public string? RetryAfter => Headers.RetryAfter?.ToString();

    public bool IsSuccess => (int)Status is >= 200 and < 300;

    /// <param name="mostBytes">Of a larger body, only the start is read.</param>
    public static async Task<Reply> ReceiveAsync(HttpClient http, HttpRequestMessage request, int mostBytes, CancellationToken limit)
    {
        using HttpResponseMessage response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, limit);
        long? length = request.Method == HttpMethod.Head ? 0 : response.Content.Headers.ContentLength;
        Download download = !response.IsSuccessStatusCode ? new(MostErrorBytes)
            : request.Options.TryGetValue(Resumes, out Download? begun) ? begun
            : new(mostBytes);
        byte[] body = length == 0 ? [] : await download.ReadAsync(
            await response.Content.ReadAsStreamAsync(limit), length ?? 0, response.Content.Headers.ContentRange, limit);
        return new Reply(response.StatusCode, response.Headers, body);
    }

    public string? Header(string name) => Headers.TryGetValues(name, out IEnumerable<string>? values) ? values.First() : null;
}

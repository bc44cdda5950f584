using System.Net;
using System.Net.Http.Headers;
using Etcd.Archive.Stores.Buckets;

namespace Etcd.Archive.Stores.Rest;

/// <summary>An HTTP response whose body has been read.</summary>
internal sealed record Reply(HttpStatusCode Status, HttpResponseHeaders Headers, byte[] Body)
{
    private const int MostErrorBytes = 64 << 10;

    public bool IsSuccess => (int)Status is >= 200 and < 300;

    /// <param name="mostBytes">Of a larger body, only the start is read.</param>
    public static async Task<Reply> ReceiveAsync(HttpClient http, HttpRequestMessage request, int mostBytes, CancellationToken limit)
    {
        using HttpResponseMessage response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, limit);
        long? length = request.Method == HttpMethod.Head ? 0 : response.Content.Headers.ContentLength;
        byte[] body = length == 0 ? [] : await BucketHttp.ReadBodyAsync(
            await response.Content.ReadAsStreamAsync(limit), length ?? 0, response.IsSuccessStatusCode ? mostBytes : MostErrorBytes, limit);
        return new Reply(response.StatusCode, response.Headers, body);
    }

    public string? Header(string name) => Headers.TryGetValues(name, out IEnumerable<string>? values) ? values.First() : null;
}

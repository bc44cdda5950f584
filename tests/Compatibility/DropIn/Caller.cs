using System.Security.Cryptography.X509Certificates;
using Etcd.TestKit;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;

namespace DropIn;

/// <summary>A client with or without a certificate. It trusts every server: what is compared is whom the server trusts.</summary>
internal sealed class Caller(string name, X509Certificate2? certificate) : IDisposable
{
    private readonly HttpClient _http = RawGrpc.CreateClient(certificate, TimeSpan.FromSeconds(30));

    public string Name => name;

    /// <summary>Sent with gRPC calls.</summary>
    public string? Token { get; set; }

    /// <returns>Whether the request reached what it asked for.</returns>
    public async Task<bool> IsServedAsync(string url, string method, string path, string? json = null, string? host = null)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), url + path) { Headers = { Host = host } };
        request.Content = json is null ? null : new StringContent(json);
        try
        {
            using HttpResponseMessage response = await _http.SendAsync(request);
            // Requests that would change the members name one that does not exist.
            return response.IsSuccessStatusCode || await response.Content.ReadAsStringAsync() is var text
                && (text.Contains("No such member", StringComparison.Ordinal)
                    || text.Contains("member not found", StringComparison.Ordinal));
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }

    /// <param name="method">Such as <c>KV/Range</c>.</param>
    /// <returns>The response message; null if the call or the connection was rejected.</returns>
    public async Task<byte[]?> CallAsync(string url, string method, IMessage message) => (await SendAsync(url, method, message)).Message;

    /// <summary>Whether calls get a response at all, even a rejection.</summary>
    public async Task<bool> ReachesGrpcAsync(string url) => (await SendAsync(url, "Auth/AuthStatus", new Empty())).HasResponse;

    public void Dispose() => _http.Dispose();

    private async Task<(bool HasResponse, byte[]? Message)> SendAsync(string url, string method, IMessage message)
    {
        using HttpRequestMessage request = RawGrpc.CreateRequest($"{url}/etcdserverpb.{method}", message.ToByteArray(), Token);
        try
        {
            using HttpResponseMessage response = await _http.SendAsync(request);
            bool isOk = response.TrailingHeaders.TryGetValues("grpc-status", out IEnumerable<string>? status) && status.Single() == "0";
            return (true, isOk ? (await response.Content.ReadAsByteArrayAsync())[RawGrpc.PrefixBytes..] : null);
        }
        catch (HttpRequestException)
        {
            return (false, null);
        }
    }
}

using System.Globalization;
using System.Text;
using Etcd.Foundation;
using Etcd.Networking.Dialling;
using static Etcd.Archive.Stores.Buckets.BucketErrors;

namespace Etcd.Archive.Stores.Rest;

/// <summary>Calls the services that issue tokens. Each method takes the fix that is shown if the service rejects the call.</summary>
internal sealed class TokenService(HttpClient http, HttpClient withoutProxy, string caVariable, TimeSpan timeLimit)
{
    private const int MostBytes = 1 << 20;

    /// <summary>Anybody who sees a token or a client secret can use it.</summary>
    public static void RequireTls(Uri url)
    {
        if (url.Scheme != Uri.UriSchemeHttps && !url.IsLoopback)
            throw Unavailable($"credentials for the archive are not sent to {ServerOf(url)} without TLS", "write https:// in that URL");
    }

    /// <param name="seconds">The lifetime. If it is unknown, the token is soon renewed.</param>
    public static AccessToken ToToken(Uri issuer, string? text, string? seconds, string fix) =>
        text is not null && !text.AsSpan().ContainsAnyExceptInRange('!', '~')
            ? new(text, TimeSpan.FromSeconds(int.TryParse(seconds, CultureInfo.InvariantCulture, out int known) ? known : 300))
            : throw Unavailable($"the response of {ServerOf(issuer)} has no token for the archive", fix);

    /// <summary>Exchanges credentials for a token (RFC 6749, sections 4 and 5).</summary>
    public async Task<AccessToken> ExchangeAsync(Uri url, string fix, params (string Name, string? Value)[] form)
    {
        using var content = new StringContent(RestStore.Query(form), Encoding.UTF8, "application/x-www-form-urlencoded");
        return TokenIn(await PostAsync(url, content, AccessToken.None, fix), url, fix);
    }

    public async Task<byte[]> PostAsync(Uri url, HttpContent content, AccessToken token, string fix)
    {
        RequireTls(url);
        using var request = new HttpRequestMessage(HttpMethod.Post, url) { Content = content };
        request.Headers.Authorization = token.Text is null ? null : new("Bearer", token.Text);
        return await SendAsync(http, request, fix, networkFix: ShellLine.Of($"check the network and HTTPS_PROXY: curl -i {ServerOf(url)}"));
    }

    /// <summary>Gets the token of this machine or pod.</summary>
    public async Task<AccessToken> AskMetadataAsync(Uri url, (string Name, string? Value) header, string fix) =>
        TokenIn(await GetAsync(url, [header], fix), url, fix);

    /// <summary>A URL without TLS is a service of this machine. A proxy would see the token, or get that of its own machine.</summary>
    public async Task<byte[]> GetAsync(Uri url, IEnumerable<(string Name, string? Value)> headers, string fix)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, url);
        foreach ((string name, string? value) in headers)
            request.Headers.TryAddWithoutValidation(name, value);
        return await SendAsync(url.Scheme == Uri.UriSchemeHttps ? http : withoutProxy, request, fix, networkFix: fix);
    }

    private static string ServerOf(Uri url) => $"{url.Scheme}://{url.Authority}";

    private static AccessToken TokenIn(byte[] body, Uri issuer, string fix)
    {
        var json = JsonFields.Parse(body);
        return ToToken(issuer, json["access_token"].Text, json["expires_in"].Text, fix);
    }

    /// <summary>Microsoft's number says more than OAuth's code, for example that a client secret has expired.</summary>
    private static string? ErrorCodeIn(JsonFields json) => json["error_codes"].Items.FirstOrDefault().Text is { } number
        ? $"AADSTS{number}"
        : json["error"].Text ?? json["error"]["status"].Text;

    private async Task<byte[]> SendAsync(HttpClient client, HttpRequestMessage request, string fix, string networkFix)
    {
        string failure = $"got no token for the archive from {ServerOf(request.RequestUri!)}";
        using var limit = new CancellationTokenSource(timeLimit);
        try
        {
            Reply reply = await Reply.ReceiveAsync(client, request, MostBytes, limit.Token);
            if (reply.IsSuccess)
                return reply.Body;
            string? code = ErrorCodeIn(JsonFields.Parse(reply.Body));
            var rejection = new RejectionException(reply.Status, code) { RetryAfter = reply.RetryAfter };
            throw Unavailable(
                $"{failure}: {rejection.Message}", rejection.IsServerFault ? "if it lasts, look at the provider's status page" : fix,
                rejection);
        }
        catch (OperationCanceledException)
        {
            throw Unavailable($"{failure} within {GoDuration.Format(timeLimit)}", networkFix);
        }
        catch (Exception error) when (error is HttpRequestException or IOException)
        {
            throw OutgoingHttp.TlsProblemIn(error) is { } tls
                ? Unavailable(
                    $"{failure}: TLS fails: {OneLine(tls)}", $"set {caVariable} to a PEM file with the CAs of that service and the store")
                : Unavailable($"{failure}: {OneLine(error.Message)}", networkFix, error);
        }
    }
}

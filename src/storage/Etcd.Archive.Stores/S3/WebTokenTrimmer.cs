namespace Etcd.Archive.Stores.S3;

/// <summary>Removes the white space around the token in a request for a web identity's role. The SDK sends the token file as it is, and
/// does not sign that request.</summary>
internal sealed class WebTokenTrimmer(HttpMessageHandler inner) : DelegatingHandler(inner)
{
    private const string Field = "WebIdentityToken=";

    protected override HttpResponseMessage Send(HttpRequestMessage request, CancellationToken cancellationToken) =>
        base.Send(Trim(request, cancellationToken), cancellationToken);

    protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
        base.SendAsync(Trim(request, cancellationToken), cancellationToken);

    private static HttpRequestMessage Trim(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        if (request.Content is { Headers.ContentType: { MediaType: "application/x-www-form-urlencoded" } type } form
            && !request.Headers.NonValidated.Contains("Authorization"))
        {
            using var reader = new StreamReader(form.ReadAsStream(cancellationToken));
            request.Content = new StringContent(string.Join('&', reader.ReadToEnd().Split('&').Select(TrimField)), type);
        }
        return request;
    }

    private static string TrimField(string pair) => pair.StartsWith(Field, StringComparison.Ordinal)
        ? Field + Uri.EscapeDataString(Uri.UnescapeDataString(pair[Field.Length..]).Trim())
        : pair;
}

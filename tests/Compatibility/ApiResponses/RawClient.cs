using System.Buffers.Binary;
using System.Globalization;
using System.Security.Cryptography.X509Certificates;
using Etcd.Protocol.Errors;
using Etcd.TestKit;
using Google.Protobuf;

namespace ApiResponses;

/// <summary>Sends a call's bytes as they are, and never repeats a call.</summary>
/// <param name="certificate">Null for a member without TLS.</param>
internal sealed class RawClient(string endpoint, X509Certificate2? certificate) : IDisposable
{
    private readonly HttpClient _http = RawGrpc.CreateClient(certificate, TimeSpan.FromSeconds(100));
    private readonly string _url = $"{(certificate is null ? "http" : "https")}://{endpoint}";

    /// <exception cref="TimeoutException">The outcome is unknown.</exception>
    /// <exception cref="HttpRequestException">The member is down.</exception>
    public async Task<Response> SendAsync(Call call, string? token = null)
    {
        using HttpRequestMessage request =
            RawGrpc.CreateRequest($"{_url}/{call.Descriptor.Service.FullName}/{call.Method}", call.Bytes.Span, token);
        using HttpResponseMessage http = await _http.SendAsync(request);
        string Header(string name) =>
            http.TrailingHeaders.TryGetValues(name, out IEnumerable<string>? values) || http.Headers.TryGetValues(name, out values)
                ? Uri.UnescapeDataString(values.Single())
                : "";
        var response = new Response(
            (StatusCode)int.Parse(Header("grpc-status"), CultureInfo.InvariantCulture), Header("grpc-message"),
            Split(await http.Content.ReadAsByteArrayAsync(), call.Descriptor.OutputType.Parser));
        return response.IsUncertain ? throw new TimeoutException($"{call}: {response}") : response;
    }

    public Task<string> GetAsync(string path) => _http.GetStringAsync(new Uri(_url + path));

    public void Dispose() => _http.Dispose();

    private static List<IMessage> Split(ReadOnlySpan<byte> body, MessageParser parser)
    {
        List<IMessage> messages = [];
        while (!body.IsEmpty)
        {
            int end = RawGrpc.PrefixBytes + BinaryPrimitives.ReadInt32BigEndian(body[1..]);
            messages.Add(parser.ParseFrom(body[RawGrpc.PrefixBytes..end]));
            // These differ between any two clusters.
            if (Responses.HeaderOf(messages[^1]) is { } header)
                (header.ClusterId, header.MemberId, header.RaftTerm) = (0, 0, 0);
            body = body[end..];
        }
        return messages;
    }
}

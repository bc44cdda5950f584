using System.Buffers.Binary;
using System.Globalization;
using System.Net;
using System.Security.Cryptography.X509Certificates;
using Etcd.Protocol.Errors;
using Google.Protobuf;

namespace Differential;

/// <summary>Sends a call's bytes as they are, and never repeats a call.</summary>
/// <param name="certificate">Null for a member without TLS.</param>
internal sealed class RawClient(string endpoint, X509Certificate2? certificate) : IDisposable
{
    private const int PrefixBytes = 5;

    private readonly HttpClient _http = new(new SocketsHttpHandler
    {
        UseProxy = false,
        SslOptions =
        {
            RemoteCertificateValidationCallback = static (_, _, _, _) => true,
            LocalCertificateSelectionCallback = certificate is null ? null : (_, _, _, _, _) => certificate,
        },
    })
    { BaseAddress = new Uri($"{(certificate is null ? "http" : "https")}://{endpoint}") };

    /// <exception cref="TimeoutException">The outcome is unknown.</exception>
    /// <exception cref="HttpRequestException">The member is down.</exception>
    public async Task<Response> SendAsync(Call call, string? token = null)
    {
        byte[] frame = [.. new byte[PrefixBytes], .. call.Bytes.Span];
        BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(1), call.Bytes.Length);
        using var request = new HttpRequestMessage(HttpMethod.Post, $"/{call.Descriptor.Service.FullName}/{call.Method}")
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = new ByteArrayContent(frame) { Headers = { ContentType = new("application/grpc") } },
        };
        if (token is not null)
            request.Headers.Add("token", token);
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

    public Task<string> GetAsync(string path) => _http.GetStringAsync(new Uri(path, UriKind.Relative));

    public void Dispose() => _http.Dispose();

    private static List<IMessage> Split(ReadOnlySpan<byte> body, MessageParser parser)
    {
        List<IMessage> messages = [];
        while (!body.IsEmpty)
        {
            int end = PrefixBytes + BinaryPrimitives.ReadInt32BigEndian(body[1..]);
            messages.Add(parser.ParseFrom(body[PrefixBytes..end]));
            // These differ between any two clusters.
            if (Responses.HeaderOf(messages[^1]) is { } header)
                (header.ClusterId, header.MemberId, header.RaftTerm) = (0, 0, 0);
            body = body[end..];
        }
        return messages;
    }
}

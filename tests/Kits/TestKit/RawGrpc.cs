using System.Buffers.Binary;
using System.Net;
using System.Security.Cryptography.X509Certificates;

namespace Etcd.TestKit;

/// <summary>The parts of a gRPC client that sends any bytes, and shares no code with the product.</summary>
public static class RawGrpc
{
    /// <summary>Each message starts with a flag for compression and its length.</summary>
    public const int PrefixBytes = 5;

    /// <summary>Creates a client that trusts every server, and shows its certificate whichever CAs the server asks for.</summary>
    public static HttpClient CreateClient(X509Certificate2? certificate, TimeSpan timeout) => new(new SocketsHttpHandler
    {
        UseProxy = false,
        AllowAutoRedirect = false,
        SslOptions =
        {
            RemoteCertificateValidationCallback = static (_, _, _, _) => true,
            LocalCertificateSelectionCallback = certificate is null ? null : (_, _, _, _, _) => certificate,
        },
    })
    { Timeout = timeout };

    public static HttpRequestMessage CreateRequest(string methodUrl, ReadOnlySpan<byte> message, string? token)
    {
        byte[] frame = [.. new byte[PrefixBytes], .. message];
        BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(1), message.Length);
        var request = new HttpRequestMessage(HttpMethod.Post, methodUrl)
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = new ByteArrayContent(frame) { Headers = { ContentType = new("application/grpc") } },
        };
        if (token is not null)
            request.Headers.Add("token", token);
        return request;
    }
}

using System.Buffers.Binary;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Errors;
using Etcd.Certificates.Files;
using Etcd.Certificates.Keys;
using Etcd.Certificates.Reading;
using Etcd.Enrollment.Renewing;
using Google.Protobuf;

namespace Etcd.Enrollment.Joining;

/// <summary>What both ends of a join connection share (docs/formats/joining.md#the-connection).</summary>
/// <remarks><code>
/// TLS to the peer port, with the server name below    ← JoinGreeting    → JoinRequest    ← JoinResponse
/// </code></remarks>
internal static class JoinChannel
{
    public const string ServerName = "join.etcd.invalid";

    /// <summary>From a member that has proven itself. It may have revocation lists in it.</summary>
    public const int MaxResponseBytes = 16 << 20;

    private const int MaxMessageBytes = 32 * 1024;

    /// <summary>Both ends judge the other's certificate after the handshake, so the framework must not look for issuers.</summary>
    public static X509ChainPolicy NoLookups => new()
    {
        RevocationMode = X509RevocationMode.NoCheck,
        DisableCertificateDownloads = true,
        TrustMode = X509ChainTrustMode.CustomRootTrust,
    };

    /// <exception cref="PkiException">A file cannot be read.</exception>
    public static SslStreamCertificateContext IdentityOf(ManagedPair pair)
    {
        using PrivateKey key = PrivateKeyReader.Read(pair.Files.ReadSecretText(pair.KeyFile));
        using X509Certificate2 certificate = CertificateReader.ReadOne(InputFile.ReadText(pair.CertificateFile));
        return key.Matches(certificate.PublicKey)
            ? key.CreateTlsContext(certificate, [])
            : throw new PkiException($"{pair.KeyFile} is not the key of {pair.CertificateFile}", "the member renews that certificate soon");
    }

    public static async Task SendAsync(Stream stream, IMessage message, CancellationToken cancellationToken)
    {
        byte[] frame = new byte[sizeof(uint) + message.CalculateSize()];
        BinaryPrimitives.WriteInt32BigEndian(frame, frame.Length - sizeof(uint));
        message.WriteTo(frame.AsSpan(sizeof(uint)));
        await stream.WriteAsync(frame, cancellationToken);
        await stream.FlushAsync(cancellationToken);
    }

    /// <exception cref="IOException">The connection broke, or what came is not such a message.</exception>
    public static async Task<T> ReceiveAsync<T>(
        Stream stream, MessageParser<T> parser, CancellationToken cancellationToken, int maxBytes = MaxMessageBytes)
        where T : IMessage<T>
    {
        byte[] head = new byte[sizeof(uint)];
        await stream.ReadExactlyAsync(head, cancellationToken);
        uint length = BinaryPrimitives.ReadUInt32BigEndian(head);
        byte[] body = length <= maxBytes ? new byte[length] : throw new IOException($"a message of {length} bytes is too large");
        await stream.ReadExactlyAsync(body, cancellationToken);
        return parser.ParseFrom(body);
    }
}

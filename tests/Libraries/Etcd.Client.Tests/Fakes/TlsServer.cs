using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Keys;

namespace Etcd.Client.Tests.Fakes;

/// <summary>Speaks TLS on a free port and closes every connection after the handshake, whether it worked or not.</summary>
internal sealed class TlsServer : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly X509Certificate2 _certificate;

    public TlsServer()
    {
        using RSA key = RSA.Create(2048);
        _certificate = new CertificateRequest("CN=test", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1)
            .CreateSelfSigned(DateTimeOffset.UtcNow.AddHours(-1), DateTimeOffset.UtcNow.AddHours(1));
        _certificate = TlsKeys.Shared.Prepare(_certificate);
        _listener.Start();
        _ = AcceptAsync();
    }

    public int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    public string Endpoint => $"127.0.0.1:{Port}";

    /// <summary>If false, it closes each connection at once.</summary>
    public bool SpeaksTls { get; init; } = true;

    public bool IsOwn(X509Certificate? certificate) => _certificate.RawData.AsSpan().SequenceEqual(certificate?.GetRawCertData());

    public void Dispose()
    {
        _listener.Dispose();
        _certificate.Dispose();
    }

    private async Task AcceptAsync()
    {
        try
        {
            while (true)
            {
                using TcpClient peer = await _listener.AcceptTcpClientAsync();
                if (!SpeaksTls)
                    continue;
                await using var secure = new SslStream(peer.GetStream());
                var options = new SslServerAuthenticationOptions
                {
                    ServerCertificate = _certificate,
                    ApplicationProtocols = [SslApplicationProtocol.Http2],
                };
                await secure.AuthenticateAsServerAsync(options).ContinueWith(static _ => { }, TaskScheduler.Default);
            }
        }
        catch (Exception problem) when (problem is SocketException or ObjectDisposedException or InvalidOperationException)
        {
            // The test is over.
        }
    }
}

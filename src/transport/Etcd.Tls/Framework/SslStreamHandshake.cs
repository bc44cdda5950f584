using System.IO.Pipelines;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Keys;
using Etcd.Certificates.Verifying;
using Etcd.Cryptography;
using Etcd.Foundation.Platform;
using Etcd.Tls.Listening;
using Etcd.Tls.Material;
using Etcd.Tls.Verification;

namespace Etcd.Tls.Framework;

/// <summary>Handshakes by the framework's own TLS, where there is no OpenSSL 3: the same rules, but a refused caller sees the connection end
/// without an alert.</summary>
internal sealed class SslStreamHandshake(
    WatchedFiles<KeyPair> identity, CertificateVerifier? verifier, IReadOnlyList<CipherSuiteName> suites, bool hasChosenSuites,
    TlsVersions versions) : IHandshake
{
    public async ValueTask<HandshakeResult> RunAsync(IDuplexPipe transport, PipeOptions inputOptions, FirstBytes first, bool speaksHttp2, CancellationToken cancellationToken)
    {
        var stream = new SslStream(new DuplexStream(transport));
        Verdict verdict = default;
        HandshakeResult result = default;
        try
        {
            await stream.AuthenticateAsServerAsync(Options(speaksHttp2, (certificate, chain) => (verdict = Judge(certificate, chain)).Accepted is not null), cancellationToken);
            result = new HandshakeResult(new SslStreamConnection(stream, verdict.Accepted?.Certificate), null, "");
        }
        catch (Exception failed) when (failed is AuthenticationException or InvalidOperationException or NotSupportedException)
        {
            // Only Windows' TLS has an alert for a certificate that the callback has rejected.
            bool sendsNoAlert = verdict.Refusal is not null && Os.IsUnix;
            TlsRefusal refusal = verdict.Refusal ?? new TlsRefusal(TlsRule.Broken, $"tls: {(failed.InnerException ?? failed).Message}", "", "the two sides share no version, cipher suite or protocol", null);
            result = new HandshakeResult(null, refusal, stream.TargetHostName) { SendsNoAlert = sendsNoAlert };
        }
        finally
        {
            if (result.Connection is null)
                await stream.DisposeAsync();
        }
        return result;
    }

    private SslServerAuthenticationOptions Options(bool speaksHttp2, Func<X509Certificate?, X509Chain?, bool> judge)
    {
        var options = new SslServerAuthenticationOptions
        {
            ServerCertificateContext = identity.Current.Context,
            ApplicationProtocols = speaksHttp2 ? [SslApplicationProtocol.Http2, SslApplicationProtocol.Http11] : [SslApplicationProtocol.Http11],
            EnabledSslProtocols = versions.Protocols,
            CertificateRevocationCheckMode = X509RevocationMode.NoCheck,
            AllowRenegotiation = false,
            // A resumed session would skip the look at the certificate.
            AllowTlsResume = verifier is null,
        };
        // TlsPolicy has rejected chosen suites on a system that cannot apply them.
        if (hasChosenSuites && SystemCryptography.Current.ChoosesCipherSuites)
        {
            TlsCipherSuite[] ofTls13 = SystemCryptography.Current.HasTls13 ? s_tls13 : [];
            options.CipherSuitesPolicy = new CipherSuitesPolicy([.. suites.Select(static suite => suite.Suite), .. ofTls13]);
        }
        if (verifier is not null)
        {
            options.ClientCertificateRequired = true;
            options.CertificateChainPolicy = ServerCertificateCheck.NoLookups;
            options.RemoteCertificateValidationCallback = (_, certificate, chain, _) => judge(certificate, chain);
        }
        return WeakIdentity.Allow(options);
    }

    private static readonly TlsCipherSuite[] s_tls13 = [TlsCipherSuite.TLS_AES_128_GCM_SHA256, TlsCipherSuite.TLS_AES_256_GCM_SHA384, TlsCipherSuite.TLS_CHACHA20_POLY1305_SHA256];

    private Verdict Judge(X509Certificate? certificate, X509Chain? chain) => certificate is null
        ? new Verdict(null, Explaining.HandshakeTexts.NoCertificate(verifier!.Settings))
        : verifier!.CheckCaller(certificate.GetRawCertData(), Presented(chain));

    public static IReadOnlyList<byte[]> Presented(X509Chain? chain) => [.. (chain?.ChainPolicy.ExtraStore ?? []).Select(static certificate => certificate.RawData)];

    private sealed class SslStreamConnection : SecuredConnection, IDuplexPipe
    {
        private readonly SslStream _stream;

        public SslStreamConnection(SslStream stream, X509Certificate2? caller)
        {
            _stream = stream;
            Input = PipeReader.Create(stream, new StreamPipeReaderOptions(leaveOpen: true));
            Output = PipeWriter.Create(stream, new StreamPipeWriterOptions(leaveOpen: true));
            Features = new TlsFeatures(
                stream.SslProtocol, stream.NegotiatedCipherSuite, stream.NegotiatedApplicationProtocol.Protocol, stream.TargetHostName,
                caller);
        }

        public PipeReader Input { get; }

        public PipeWriter Output { get; }

        public override IDuplexPipe Plaintext => this;

        public override TlsFeatures Features { get; }

        public override async ValueTask DisposeAsync()
        {
            try
            {
                await _stream.ShutdownAsync();
            }
            catch (Exception gone) when (gone is IOException or InvalidOperationException)
            {
                // The other side has left already.
            }
            await _stream.DisposeAsync();
        }
    }
}

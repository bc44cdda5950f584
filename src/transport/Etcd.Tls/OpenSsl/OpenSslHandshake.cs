using System.IO.Pipelines;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Etcd.Tls.Listening;

namespace Etcd.Tls.OpenSsl;

/// <summary>Handshakes by the system's OpenSSL: the side that is refused is told why by an alert, which the framework's TLS cannot do.</summary>
/// <param name="contexts">The context for the files as they are now.</param>
internal sealed class OpenSslHandshake(ServerContexts contexts, TlsSettings settings) : IHandshake, IDisposable
{
    public void Dispose() => contexts.Dispose();

    public bool AcceptsPostQuantum() => PostQuantumProbe.IsAcceptedBy(contexts.Current);

    public async ValueTask<HandshakeResult> RunAsync(IDuplexPipe transport, PipeOptions inputOptions, FirstBytes first, bool speaksHttp2, CancellationToken cancellationToken)
    {
        var session = new SslSession(contexts.Current) { SpeaksHttp2 = speaksHttp2 };
        HandshakeResult result = default;
        try
        {
            TlsRefusal? refusal = await ShakeHandsAsync(session, transport, first, cancellationToken);
            result = refusal is null
                ? new HandshakeResult(new OpenSslConnection(session, transport, inputOptions), null, "")
                : new HandshakeResult(null, refusal, session.ServerName);
        }
        finally
        {
            if (result.Connection is null)
                session.Dispose();
        }
        return result;
    }

    private async ValueTask<TlsRefusal?> ShakeHandsAsync(SslSession session, IDuplexPipe transport, FirstBytes first, CancellationToken cancellationToken)
    {
        while (true)
        {
            ReadResult read = await transport.Input.ReadAsync(cancellationToken);
            bool hasEnded = read.IsCompleted && read.Buffer.IsEmpty;
            session.Feed(read.Buffer);
            transport.Input.AdvanceTo(read.Buffer.End);
            HandshakeStep step = session.Advance();
            session.Drain(transport.Output);
            await transport.Output.FlushAsync(cancellationToken);
            switch (step)
            {
                case HandshakeStep.Done:
                    return null;
                case HandshakeStep.Failed:
                    return Explaining.HandshakeTexts.Explain(session, first, settings);
            }
            if (hasEnded || read.IsCanceled)
                return new TlsRefusal(TlsRule.Disconnected, "EOF", "", "the other side closed the connection during the handshake; its own log says why");
        }
    }

    /// <summary>A connection that OpenSSL encrypts.</summary>
    private sealed class OpenSslConnection : SecuredConnection
    {
        private static readonly TimeSpan s_farewell = TimeSpan.FromSeconds(2);

        private readonly SslSession _session;
        private readonly IDuplexPipe _transport;
        private readonly TlsDuplexPipe _plaintext;

        public OpenSslConnection(SslSession session, IDuplexPipe transport, PipeOptions inputOptions)
        {
            (_session, _transport) = (session, transport);
            _plaintext = new TlsDuplexPipe(session, transport, inputOptions);
            X509Certificate2? caller = session.Caller?.Certificate;
            Features = new TlsFeatures(
                session.Version >= (int)TlsVersion.Tls13 ? SslProtocols.Tls13 : SslProtocols.Tls12, session.CipherSuite, session.ApplicationProtocol, session.ServerName, caller);
        }

        public override IDuplexPipe Plaintext => _plaintext;

        public override TlsFeatures Features { get; }

        public override async ValueTask DisposeAsync()
        {
            _session.Close();
            _session.Drain(_transport.Output);
            using var patience = new CancellationTokenSource(s_farewell);
            try
            {
                await _transport.Output.FlushAsync(patience.Token);
            }
            catch (Exception gone) when (gone is OperationCanceledException or IOException or InvalidOperationException)
            {
                // It does not read, or has disconnected.
            }
            _session.Dispose();
            _plaintext.Release();
        }
    }
}

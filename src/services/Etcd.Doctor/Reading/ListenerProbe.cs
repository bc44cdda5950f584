using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Etcd.Certificates.Verifying;
using Etcd.Cryptography;
using Etcd.Doctor.Facts;
using Etcd.Networking;
using Etcd.Networking.Dialling;

namespace Etcd.Doctor.Reading;

/// <summary>Finds out whom a TLS listener admits, with up to three connections that ask for <c>/version</c> at most.</summary>
/// <param name="tls">The caller's; only its certificate is used.</param>
/// <param name="limit">For each connection.</param>
internal sealed class ListenerProbe(SslClientAuthenticationOptions? tls, TimeSpan limit, IWebProxy? proxy)
{
    private static readonly string[] s_rejections = [TlsAlerts.FromRemote(40), TlsAlerts.FromRemote(42), TlsAlerts.FromRemote(116)];

    private readonly Dialer _dialer = new() { Proxy = proxy };

    /// <summary>Whether a certificate looks like one that <c>--auto-tls</c> has made.</summary>
    public static bool IsGenerated(X509Certificate2 certificate) => certificate is { Subject: "O=etcd", Issuer: "O=etcd" };

    /// <param name="triesOwnCertificate">If the listener wants a certificate, it is shown the caller's.</param>
    public async Task<ListenerFacts> ProbeAsync(string url, bool triesOwnCertificate, CancellationToken cancellationToken)
    {
        var facts = new ListenerFacts(url);
        if (facts.IsPlainText)
            return facts;
        if (!Uri.TryCreate(url, UriKind.Absolute, out Uri? address) || address.Scheme != Uri.UriSchemeHttps)
            return facts with { Problem = "it is not a TCP address" };
        if (!OpenSslLibrary.IsPresent)
            return facts with { Problem = $"{OpenSslLibrary.Problem}; {OpenSslLibrary.Fix}" };
        var anonymous = new Visit(own: null);
        string? problem = await ConnectAsync(address, anonymous.RunAsync, cancellationToken);
        if (anonymous.Shown is not { } shown)
            return facts with { Problem = problem ?? "it showed no certificate" };
        facts = facts with
        {
            Certificate = shown,
            ServesAnybody = anonymous.IsServed ? true : s_rejections.Contains(problem) ? false : null,
        };
        // An operator who calls with a member's own certificate is not a client that poses as a peer.
        if (triesOwnCertificate && facts.ServesAnybody == false && tls?.ClientCertificateContext is { } own
            && own.TargetCertificate.Subject != shown.Subject)
        {
            var client = new Visit(own);
            await ConnectAsync(address, client.RunAsync, cancellationToken);
            facts = facts with { ServesClient = client.IsServed };
        }
        string? weak = null;
        await ConnectAsync(address, async (stream, _, token) => weak = await WeakSuiteOffer.MakeAsync(stream, token), cancellationToken);
        return facts with { WeakSuite = weak };
    }

    /// <returns>Null, or why the connection failed.</returns>
    private async Task<string?> ConnectAsync(
        Uri address, Func<Stream, Uri, CancellationToken, Task> use, CancellationToken cancellationToken)
    {
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        patience.CancelAfter(limit);
        try
        {
            using Socket socket = await _dialer.ConnectAsync(new DnsEndPoint(address.IdnHost, address.Port), patience.Token);
            await using var stream = new NetworkStream(socket);
            await use(stream, address, patience.Token);
            return null;
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return $"no answer within {limit.TotalSeconds:0} s";
        }
        catch (Exception problem) when (problem is IOException or SocketException or AuthenticationException)
        {
            return MemberReader.Describe(problem);
        }
    }

    /// <summary>One handshake and one request. In TLS 1.3 only the response shows whether the server has accepted the caller.</summary>
    private sealed class Visit(SslStreamCertificateContext? own)
    {
        public ShownCertificate? Shown { get; private set; }

        public bool IsServed { get; private set; }

        public async Task RunAsync(Stream transport, Uri address, CancellationToken cancellationToken)
        {
            await using var stream = new SslStream(transport, leaveInnerStreamOpen: true);
            var options = new SslClientAuthenticationOptions
            {
                TargetHost = address.IdnHost,
                ClientCertificateContext = own,
                AllowTlsResume = false,
                CertificateChainPolicy =
                    new X509ChainPolicy { RevocationMode = X509RevocationMode.NoCheck, DisableCertificateDownloads = true },
                // Clients do not have the CA of the peers, and nothing secret is sent.
                RemoteCertificateValidationCallback = (_, certificate, _, _) => Note(certificate),
            };
            await stream.AuthenticateAsClientAsync(WeakIdentity.Allow(options), cancellationToken);
            try
            {
                string request = $"GET /version HTTP/1.1\r\nHost: {address.Authority}\r\nConnection: close\r\n\r\n";
                await stream.WriteAsync(Encoding.UTF8.GetBytes(request), cancellationToken);
            }
            catch (IOException)
            {
                // The server has closed the connection, and its alert can still be read.
            }
            IsServed = await stream.ReadAsync(new byte[1024], cancellationToken) > 0;
        }

        private bool Note(X509Certificate? certificate)
        {
            if (certificate is X509Certificate2 { Subject: var subject, Issuer: var issuer } shown)
                Shown = new ShownCertificate(subject, issuer, new DateTimeOffset(shown.NotAfter), IsGenerated(shown));
            return Shown is not null;
        }
    }
}

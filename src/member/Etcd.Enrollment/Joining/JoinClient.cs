using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Errors;
using Etcd.Certificates.Reading;
using Etcd.Certificates.Verifying;
using Etcd.Foundation;
using Etcd.Pki.Managed;
using Etcd.Protocol.Joining;
using Etcd.Server.Peers;
using Outcome = Etcd.Protocol.Joining.JoinResponse.Types.Outcome;

namespace Etcd.Enrollment.Joining;

/// <summary>Sends a join request to members, each only after it has shown a certificate of a pinned CA.</summary>
/// <param name="addresses"><c>host:port</c> of peer listeners, in the order in which they are asked.</param>
/// <param name="identity">The peer certificate of a member that rejoins.</param>
internal sealed class JoinClient(
    IReadOnlyList<string> addresses, IReadOnlyList<byte[]> pins, SslStreamCertificateContext? identity, TimeProvider clock)
{
    private const string NoProof = "did not prove that it has a certificate of the pinned CA";

    private static readonly TimeSpan s_connectLimit = TimeSpan.FromSeconds(5), s_responseLimit = TimeSpan.FromSeconds(30);

    /// <summary>A certificate is accepted only from its member's address.</summary>
    public PeerSource Source { get; init; } = new();

    /// <summary>Asks one member after the other until one decides.</summary>
    /// <exception cref="JoinException">None has accepted; it is the reason that says most.</exception>
    public async Task<JoinResponse> AskAsync(JoinRequest request, CancellationToken cancellationToken)
    {
        JoinException? undecided = null;
        List<string> foreign = [], silent = [];
        foreach (string address in addresses)
        {
            JoinResponse? response;
            try
            {
                response = await ConnectAsync(address, (tls, token) => ExchangeAsync(tls, request, token), cancellationToken);
            }
            catch (Exception failure) when (failure is IOException or SocketException or OperationCanceledException)
            {
                cancellationToken.ThrowIfCancellationRequested();
                silent.Add($"{address}: {CauseOf(failure)}");
                continue;
            }
            if (response is null)
            {
                foreign.Add(address);
                continue;
            }
            if (response.Outcome == Outcome.Accepted)
                return response;
            var rejection = new JoinException(response.Error, response.Fix, response.Outcome);
            if (response.Outcome is not (Outcome.Unavailable or Outcome.Used))
                throw rejection;
            undecided = undecided is null || response.Outcome == Outcome.Used ? rejection : undecided;
        }
        throw undecided ?? (silent.Count == 0 ? NotPinned(foreign, request.Name) : Unreachable(silent, foreign));
    }

    /// <summary>Reads the certificate of the first address, and sends no request.</summary>
    /// <returns>The member id in it; null unless a member of the pinned cluster responds.</returns>
    public async Task<ulong?> IdentifyAsync(CancellationToken cancellationToken)
    {
        try
        {
            return addresses is [var first, ..] ? await ConnectAsync(first, ReadIdAsync, cancellationToken) : null;
        }
        catch (Exception failure) when (failure is IOException or SocketException or OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            return null;
        }

        static Task<ulong?> ReadIdAsync(SslStream tls, CancellationToken _) =>
            Task.FromResult<ulong?>(Holder.Of((X509Certificate2)tls.RemoteCertificate!).MemberId);
    }

    private static string CauseOf(Exception failure) => failure switch
    {
        OperationCanceledException => "no response in time",
        EndOfStreamException => "the connection was closed without a response",
        _ => failure.Message.TrimEnd('.'),
    };

    /// <summary>A connection that stalls or breaks does not show that the server is foreign. A TLS alert from Go's etcd does.</summary>
    private static bool IsSilence(Exception failure) =>
        failure is OperationCanceledException or EndOfStreamException || failure.GetBaseException() is SocketException;

    private static JoinException Unreachable(List<string> silent, List<string> foreign) => new(
        $"no member responds ({string.Join("; ", silent.Concat(foreign.Select(static one => $"{one}: {NoProof}")))})",
        "start the members, and check that this machine can connect to their peer ports",
        Outcome.Unavailable);

    private JoinException NotPinned(List<string> foreign, string name) => new(
        $"the server at {string.Join(", ", foreign)} {NoProof}, so nothing was sent to it",
        ShellLine.Of($"it belongs to another cluster, is Go's etcd, runs without --ca-dir, or the CAs have been rotated; "
            + $"check the address, and get a new token with: etcdctl member invite {name}"),
        identity is null ? Outcome.Rejected : Outcome.Unavailable);

    /// <param name="use">Gets the connection once the server has proved that it is a member of the pinned cluster.</param>
    /// <returns>Null if it has not.</returns>
    private async Task<T?> ConnectAsync<T>(
        string address, Func<SslStream, CancellationToken, Task<T>> use, CancellationToken cancellationToken)
    {
        if (!Uri.TryCreate($"https://{address}", UriKind.Absolute, out Uri? url))
            throw new IOException("not an address");
        using var limit = new CancellationTokenSource(s_connectLimit, clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellationToken);
        using Socket socket = await Source.ConnectAsync(new DnsEndPoint(url.IdnHost, url.Port), isForPolling: false, either.Token);
        await using var tls = new SslStream(new NetworkStream(socket, ownsSocket: true));
        try
        {
            await tls.AuthenticateAsClientAsync(TlsOptions(), either.Token);
        }
        catch (AuthenticationException failure)
        {
            return IsSilence(failure) ? throw new IOException(failure.GetBaseException().Message, failure) : default;
        }
        limit.CancelAfter(s_connectLimit);
        if (!await IsPinnedAsync(tls, either.Token))
            return default;
        limit.CancelAfter(s_responseLimit);
        return await use(tls, either.Token);
    }

    private async Task<JoinResponse> ExchangeAsync(SslStream tls, JoinRequest request, CancellationToken cancellationToken)
    {
        request.Time = clock.GetUtcNow().ToUnixTimeMilliseconds();
        await JoinChannel.SendAsync(tls, request, cancellationToken);
        return await JoinChannel.ReceiveAsync(tls, JoinResponse.Parser, cancellationToken, JoinChannel.MaxResponseBytes);
    }

    private SslClientAuthenticationOptions TlsOptions() => WeakIdentity.Allow(new SslClientAuthenticationOptions
    {
        TargetHost = JoinChannel.ServerName,
        ClientCertificateContext = identity,
        CertificateChainPolicy = JoinChannel.NoLookups,
        AllowTlsResume = false,
        RemoteCertificateValidationCallback = static (_, certificate, _, _) => certificate is not null,
    });

    /// <summary>Dates are not checked: this machine's clock may be wrong, and the member says so more clearly.</summary>
    private async Task<bool> IsPinnedAsync(SslStream tls, CancellationToken cancellationToken)
    {
        try
        {
            JoinGreeting greeting = await JoinChannel.ReceiveAsync(tls, JoinGreeting.Parser, cancellationToken);
            return tls.RemoteCertificate is X509Certificate2 shown
                && CertificateReader.ReadAll(greeting.Authorities).Any(ca => IsPinned(ca) && CertificateSignature.IsSignedBy(shown, ca));
        }
        catch (Exception failure) when (
            failure is IOException or AuthenticationException or PkiException or CryptographicException && !IsSilence(failure))
        {
            return false;
        }
    }

    private bool IsPinned(X509Certificate2 ca)
    {
        byte[] hash = SHA256.HashData(ca.PublicKey.ExportSubjectPublicKeyInfo());
        return pins.Any(pin => pin.AsSpan().SequenceEqual(hash));
    }
}

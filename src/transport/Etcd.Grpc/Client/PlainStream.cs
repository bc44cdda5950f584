using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Etcd.Certificates.Verifying;
using Etcd.Networking;

namespace Etcd.Grpc.Client;

/// <summary>A connection in clear text that finds out when the server speaks TLS.</summary>
/// <remarks>Such a server closes the connection after the first bytes, or sends a TLS alert, and the HTTP stack would only see a closed connection.</remarks>
/// <param name="waitsForServer">The write of the preface ends with the <see cref="ServerPreface"/>.</param>
internal sealed class PlainStream(Socket socket, GrpcTarget target, IWebProxy? proxy, bool waitsForServer)
    : NetworkStream(socket, ownsSocket: true)
{
    private const byte TlsAlert = 21; // RFC 8446 §5.1, the type of a record.
    private static readonly TimeSpan s_timeToAsk = TimeSpan.FromSeconds(2);

    private readonly ServerPreface _preface = new();

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        _preface.HasArrived ? base.ReadAsync(buffer, cancellationToken) : ReadFirstAsync(buffer, cancellationToken);

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
        _preface.HasArrived ? base.WriteAsync(buffer, cancellationToken) : WriteEarlyAsync(buffer, cancellationToken);

    private async ValueTask WriteEarlyAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken)
    {
        try
        {
            await base.WriteAsync(EarlyPreface.AskFor(buffer), cancellationToken).ConfigureAwait(false);
        }
        catch (IOException) when (!cancellationToken.IsCancellationRequested)
        {
            // A server that has already closed the connection fails the next write before the first read.
            await ExplainEndAsync().ConfigureAwait(false);
            throw;
        }
        if (!waitsForServer || await _preface.WaitAsync(Timeout.InfiniteTimeSpan, cancellationToken).ConfigureAwait(false))
            return;
        if (cancellationToken.IsCancellationRequested)
            throw NoConnectionException.WithoutPreface("i/o timeout");
        await ExplainEndAsync().ConfigureAwait(false);
    }

    private async ValueTask<int> ReadFirstAsync(Memory<byte> buffer, CancellationToken cancellationToken)
    {
        int count;
        try
        {
            count = await base.ReadAsync(buffer, cancellationToken).ConfigureAwait(false);
        }
        catch (IOException) when (!cancellationToken.IsCancellationRequested)
        {
            _preface.EndWait(hasArrived: false);
            await ExplainEndAsync().ConfigureAwait(false);
            throw;
        }
        // The HTTP stack waits for data with an empty buffer. Such a read always returns 0, which does not mean that the server has hung up.
        if (buffer.IsEmpty)
            return count;
        _preface.EndWait(hasArrived: count > 0 && buffer.Span[0] != TlsAlert);
        if (!_preface.HasArrived)
            await ExplainEndAsync().ConfigureAwait(false);
        return count;
    }

    /// <summary>For a connection that ends before the server's preface. The HTTP stack may report the reader's failure or the writer's.
    /// </summary>
    /// <exception cref="NoConnectionException">It is certain that no request was sent.</exception>
    private async ValueTask ExplainEndAsync()
    {
        await ThrowIfTlsAsync().ConfigureAwait(false);
        if (waitsForServer)
            throw NoConnectionException.WithoutPreface("EOF");
    }

    /// <exception cref="NoConnectionException">The server answers a TLS greeting.</exception>
    private async ValueTask ThrowIfTlsAsync()
    {
        using var limit = new CancellationTokenSource(s_timeToAsk);
        try
        {
            Socket second = await target.DialAsync(proxy, limit.Token).ConfigureAwait(false);
            var secure = new SslStream(new NetworkStream(second, ownsSocket: true));
            await using var closing = secure.ConfigureAwait(false);
            // Only whether it speaks TLS is asked, so any certificate will do.
            var anyone = new SslClientAuthenticationOptions
            {
                TargetHost = target.Host,
                CertificateChainPolicy = ServerCertificateCheck.NoLookups,
                RemoteCertificateValidationCallback = static (_, _, _, _) => true,
            };
            await secure.AuthenticateAsClientAsync(anyone, limit.Token).ConfigureAwait(false);
        }
        catch (Exception problem) when (problem is IOException or SocketException or OperationCanceledException or System.Security.Authentication.AuthenticationException)
        {
            return;
        }
        throw new NoConnectionException(
            ConnectionFault.ServerSpeaksTls, "the server speaks TLS", "connection error: desc = \"error reading server preface: the server speaks TLS\"");
    }
}

using System.Net.Security;
using Etcd.Networking;

namespace Etcd.Grpc.Client;

/// <summary>A client's TLS connection that reports why a server closes it.</summary>
/// <remarks>In TLS 1.3 a client's handshake is done before the server has looked at its certificate, so the refusal comes with the first read.
/// So the write of the preface waits for the <see cref="ServerPreface"/>, as in Go's client. Both fail with the cause, because the HTTP
/// stack may report either.
/// A server without OpenSSL 3 sends no alert, and only closes the connection.</remarks>
internal sealed class SecureStream(Stream transport) : SslStream(transport)
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(1);

    private readonly ServerPreface _preface = new();
    private volatile NoConnectionException? _refused;
    private volatile bool _hasWritten;

    /// <summary>Does the TLS handshake.</summary>
    /// <param name="transport">Disposed if the handshake fails.</param>
    public static async ValueTask<Stream> ConnectAsync(Stream transport, SslClientAuthenticationOptions options, CancellationToken cancellationToken)
    {
        var stream = new SecureStream(transport);
        try
        {
            await stream.AuthenticateAsClientAsync(options, cancellationToken).ConfigureAwait(false);
            return stream;
        }
        catch
        {
            await stream.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        _preface.HasArrived ? base.ReadAsync(buffer, cancellationToken) : ReadFirstAsync(buffer, cancellationToken);

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
        _preface.HasArrived ? base.WriteAsync(buffer, cancellationToken) : WriteEarlyAsync(buffer, cancellationToken);

    private async ValueTask<int> ReadFirstAsync(Memory<byte> buffer, CancellationToken cancellationToken)
    {
        bool hasArrived = false, hasOnlyWaited = false;
        try
        {
            int count = await base.ReadAsync(buffer, cancellationToken).ConfigureAwait(false);
            (hasArrived, hasOnlyWaited) = (count > 0, buffer.IsEmpty);
            if (!hasArrived && !hasOnlyWaited)
                ThrowIfNothingWasSent();
            return count;
        }
        catch (IOException problem) when (TlsAlerts.In(problem) is { } alert)
        {
            throw _refused = new NoConnectionException(
                ConnectionFault.ClientNotTrusted, alert, $"connection error: desc = \"error reading server preface: {alert}\"", problem);
        }
        catch (IOException)
        {
            ThrowIfNothingWasSent();
            throw;
        }
        finally
        {
            if (!hasOnlyWaited)
                _preface.EndWait(hasArrived);
        }
    }

    private async ValueTask WriteEarlyAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken)
    {
        try
        {
            await base.WriteAsync(EarlyPreface.AskFor(buffer), cancellationToken).ConfigureAwait(false);
        }
        catch (Exception problem) when (problem is IOException or InvalidOperationException)
        {
            // Once the reader has met the server's refusal, writes fail, a moment before the reader can say why.
            await ThrowIfRefusedAsync(cancellationToken).ConfigureAwait(false);
            throw;
        }
        await ThrowIfRefusedAsync(cancellationToken).ConfigureAwait(false);
    }

    private async Task ThrowIfRefusedAsync(CancellationToken cancellationToken)
    {
        await _preface.WaitAsync(s_patience, cancellationToken).ConfigureAwait(false);
        if (_refused is { } refused)
            throw refused;
        _hasWritten = true;
    }

    /// <summary>For a server that has closed the connection. A write after the preface may have carried a request.</summary>
    private void ThrowIfNothingWasSent()
    {
        if (!_hasWritten)
            throw _refused = NoConnectionException.ClosedAfterHandshake();
    }
}

using System.IO.Pipelines;
using System.Net;
using System.Security.Cryptography.X509Certificates;
using Etcd.Tls.Explaining;
using Etcd.Tls.Verification;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace Etcd.Tls.Listening;

/// <summary>Puts TLS between a listener's sockets and Kestrel.</summary>
/// <remarks>Each connection waits on a task of its own, so a caller that stalls costs its socket and, for at most
/// <see cref="HandshakeLimit"/>, a few kilobytes.</remarks>
/// <param name="acceptsClearText">The same address also has an http:// URL: the first byte decides.</param>
/// <param name="remoteAddress">Null where callers may come from anywhere.</param>
internal sealed class TlsMiddleware(
    ConnectionDelegate next, IHandshake handshake, ListenerKind kind, bool acceptsClearText, RemoteAddressCheck? remoteAddress,
    HandshakeLog log, CallerTable callers, TimeProvider clock)
{
    /// <summary>From the first moment of a connection to the end of its handshake; etcd's own limit.</summary>
    public static readonly TimeSpan HandshakeLimit = TimeSpan.FromSeconds(10);

    // How long a refused caller may take to close the connection: closing a socket with unread bytes would destroy the alert on its way.
    private static readonly TimeSpan s_linger = TimeSpan.FromSeconds(1);
    private const int LingerBytes = 64 * 1024;

    public ICallerRegistry? Registry { get; init; }

    public async Task OnConnectionAsync(ConnectionContext connection)
    {
        SecuredConnection? secured;
        using (var patience = new CancellationTokenSource(HandshakeLimit, clock))
        {
            try
            {
                if (await FirstBytes.PeekAsync(connection.Transport.Input, patience.Token) is not { } first)
                    return;
                if (!first.IsTls && acceptsClearText)
                {
                    secured = null;
                }
                else
                {
                    secured = await SecureAsync(connection, first, patience.Token);
                    if (secured is null)
                        return;
                }
            }
            catch (OperationCanceledException) when (patience.IsCancellationRequested)
            {
                log.Write(kind, connection.RemoteEndPoint, "", HandshakeTexts.TimedOut(HandshakeLimit));
                return;
            }
            catch (Exception gone) when (gone is IOException or OperationCanceledException)
            {
                return; // The caller has disconnected.
            }
        }
        await (secured is null ? next(connection) : ServeAsync(connection, secured));
    }

    /// <summary>Null if the caller was refused.</summary>
    private async Task<SecuredConnection?> SecureAsync(ConnectionContext connection, FirstBytes first, CancellationToken cancellationToken)
    {
        if (!first.IsTls)
        {
            log.Write(kind, connection.RemoteEndPoint, "", HandshakeTexts.NotTls(kind));
            // Compat: closed without an answer, as by Go's etcd; scripts that test for encryption rely on curl's exit code.
            return null;
        }
        HandshakeResult result = await handshake.RunAsync(connection.Transport, InputOptions(connection), first, speaksHttp2: kind != ListenerKind.Peer, cancellationToken);
        if (result.Refusal is { } refusal)
        {
            log.Write(kind, connection.RemoteEndPoint, result.ServerName, refusal);
            callers.Reject(connection.RemoteEndPoint, refusal);
            if (!result.SendsNoAlert)
                await LingerAsync(connection.Transport);
            return null;
        }
        SecuredConnection secured = result.Connection!;
        if (await RefuseAddressAsync(connection, secured, cancellationToken) is { } refused)
        {
            log.Write(kind, connection.RemoteEndPoint, secured.Features.HostName, refused);
            callers.Reject(connection.RemoteEndPoint, refused);
            await secured.DisposeAsync();
            return null;
        }
        return secured;
    }

    private async ValueTask<TlsRefusal?> RefuseAddressAsync(ConnectionContext connection, SecuredConnection secured, CancellationToken cancellationToken) =>
        remoteAddress is not null && secured.Features.ClientCertificate is { } certificate && connection.RemoteEndPoint is IPEndPoint caller
            ? await remoteAddress.CheckAsync(certificate, caller.Address, cancellationToken)
            : null;

    private async Task ServeAsync(ConnectionContext connection, SecuredConnection secured)
    {
        IDuplexPipe transport = connection.Transport;
        connection.Features.Set<ITlsConnectionFeature>(secured.Features);
        connection.Features.Set<ITlsApplicationProtocolFeature>(secured.Features);
        connection.Features.Set<ITlsHandshakeFeature>(secured.Features);
        connection.Transport = secured.Plaintext;
        Action? ended = secured.Features.ClientCertificate is { } shown ? callers.Accept(connection.RemoteEndPoint, shown) : null;
        try
        {
            await (Registry is { } registry && secured.Features.ClientCertificate is { } certificate
                ? ServeRegisteredAsync(connection, registry, certificate)
                : next(connection));
        }
        finally
        {
            ended?.Invoke();
            connection.Transport = transport;
            await secured.DisposeAsync();
        }
    }

    private async Task ServeRegisteredAsync(ConnectionContext connection, ICallerRegistry registry, X509Certificate2 certificate)
    {
        IConnectionLifetimeNotificationFeature? lifetime = connection.Features.Get<IConnectionLifetimeNotificationFeature>();
        using IDisposable? admitted = registry.Admit(
            certificate, connection.RemoteEndPoint, () => lifetime?.RequestClose(),
            () => connection.Abort(new ConnectionAbortedException("the certificate is revoked")));
        if (admitted is not null)
            await next(connection);
    }

    private static PipeOptions InputOptions(ConnectionContext connection) => new(
        connection.Features.Get<IMemoryPoolFeature>()?.MemoryPool, PipeScheduler.Inline, PipeScheduler.Inline,
        pauseWriterThreshold: 0, resumeWriterThreshold: 0, useSynchronizationContext: false);

    private async Task LingerAsync(IDuplexPipe transport)
    {
        using var patience = new CancellationTokenSource(s_linger, clock);
        try
        {
            for (long taken = 0; taken < LingerBytes;)
            {
                ReadResult read = await transport.Input.ReadAsync(patience.Token);
                taken += read.Buffer.Length;
                transport.Input.AdvanceTo(read.Buffer.End);
                if (read.IsCompleted || read.IsCanceled)
                    break;
            }
        }
        catch (Exception gone) when (gone is OperationCanceledException or IOException)
        {
            // It had time to read the alert, or has disconnected.
        }
    }
}

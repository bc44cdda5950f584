using System.Buffers;
using System.IO.Pipelines;
using System.Net.Security;
using Etcd.Foundation.Logging;
using Etcd.Http.Blocks;
using Etcd.Http.Http2;
using Etcd.Networking.Polling;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace Etcd.Http;

/// <summary>Finds out which protocol a new connection speaks: HTTP/2 is served here, HTTP/1.1 by Kestrel. The last connection middleware.</summary>
/// <remarks>With TLS it was negotiated; on a clear-text port the first bytes decide. Waiting for them is part of the connection's own task, so other
/// connections are accepted meanwhile.</remarks>
/// <param name="next">Kestrel.</param>
/// <param name="onTop">A protocol on top of HTTP/2; null if the listener serves only HTTP.</param>
/// <param name="draining">Fires when clients are to go elsewhere.</param>
internal sealed class ConnectionMux(
    ConnectionDelegate next, HttpRole role, IProtocolOnHttp2? onTop, HttpLimits limits, Logger logger, TimeProvider clock,
    CancellationToken draining)
{
    // No HTTP/1.1 method begins like this.
    private static ReadOnlySpan<byte> PrefaceStart => "PRI "u8;

    private const int PrefaceBytes = 24;

    public async Task OnConnectionAsync(ConnectionContext connection)
    {
        PipeReader input = connection.Transport.Input;
        var log = new ConnectionLog(logger, connection.RemoteEndPoint);
        bool isSecure = connection.Features.Get<ITlsConnectionFeature>() is not null;
        bool isHttp2;
        if (connection.Features.Get<ITlsApplicationProtocolFeature>() is { ApplicationProtocol.IsEmpty: false } negotiated)
            isHttp2 = negotiated.ApplicationProtocol.Span.SequenceEqual(SslApplicationProtocol.Http2.Protocol.Span);
        else if (await PeekAsync(input, log, LooksLikePreface) is { } peeked) // Clear text, or a client that does not know ALPN.
            isHttp2 = peeked;
        else
            return;
        // A connection may be idle between requests, but not before the first one.
        if (await PeekAsync(input, log, buffer => buffer.Length >= (isHttp2 ? PrefaceBytes : 1) ? true : null) is null)
            return;
        var memory = (ConnectionMemory)connection.Features.GetRequiredFeature<IMemoryPoolFeature>().MemoryPool;
        var client = new ClientConnection
        {
            RemoteEndPoint = connection.RemoteEndPoint,
            IsSecure = isSecure,
            Memory = memory,
            Accountant = limits.Memory,
            Sessions = new ConnectionSessions(limits.Memory, ClientConnection.BytesOf(isSecure), connection.Abort),
            CertificateNamesUser = role.CertificateNamesUser,
            NeedsAuthentication = role.NeedsAuthentication,
            ClientCertificate = isSecure ? connection.Features.Get<ITlsConnectionFeature>()?.ClientCertificate : null,
        };
        connection.Features.Set(client);
        connection.Features.Set(role);
        try
        {
            role.Connected?.Invoke(client);
            await ServeAsync(connection, client, isHttp2, log);
        }
        finally
        {
            client.Sessions.MoveTo(null);
        }
    }

    private async Task ServeAsync(ConnectionContext connection, ClientConnection client, bool isHttp2, ConnectionLog log)
    {
        (PipeReader input, ConnectionMemory memory) = (connection.Transport.Input, client.Memory!);
        // Sending on the socket itself saves a copy.
        ConnectedSocket? socket = client.IsSecure ? null : connection.Features.Get<ConnectedSocket>();
        CancellationToken closing = connection.Features.Get<IConnectionLifetimeNotificationFeature>()?.ConnectionClosedRequested ?? CancellationToken.None;
        if (!isHttp2)
        {
            QuickHttp1? quick =
                role.Quick is null ? null : new(connection.Transport, socket, client, role.Quick, limits.HeaderTimeout, log);
            if (quick is not null && !await quick.ServeAsync(draining, closing))
                return;
            var heads = new HeadCounter(connection.Transport, memory, limits.MaxHeaderBytes);
            connection.Features.Set(heads);
            connection.Transport = heads;
            await next(connection);
            return;
        }
        HttpRouter? http = role.Http is null ? null : new HttpRouter(role, connection.Features, client, log);
        IRequestRouter router = onTop?.Open(client, http) ?? http ?? throw new InvalidOperationException("the listener has nothing to serve");
        using var leaving = CancellationTokenSource.CreateLinkedTokenSource(closing, draining);
        if (!role.Ready.IsCompleted && !await PrefaceDelay.WaitAsync(input, role.Ready, clock, leaving.Token))
            return;
        await new Http2Connection(connection.Transport, socket, memory, connection.Abort, router, limits, clock, log)
            .RunAsync(leaving.Token);
    }

    /// <summary>Looks at the first bytes and leaves them where they are.</summary>
    /// <param name="judge">Null: needs more bytes.</param>
    /// <returns>The result of <paramref name="judge"/>; null if the connection ended or did not send enough in time.</returns>
    private async ValueTask<bool?> PeekAsync(PipeReader input, ConnectionLog log, Func<ReadOnlySequence<byte>, bool?> judge)
    {
        using var patience = new CancellationTokenSource(limits.HeaderTimeout, clock);
        try
        {
            while (true)
            {
                ReadResult result = await input.ReadAsync(patience.Token);
                ReadOnlySequence<byte> buffer = result.Buffer;
                if (judge(buffer) is { } answer)
                {
                    input.AdvanceTo(buffer.Start);
                    return answer;
                }
                input.AdvanceTo(buffer.Start, buffer.End);
                if (result.IsCompleted)
                    return null;
            }
        }
        catch (OperationCanceledException)
        {
            log.Closed($"it did not begin a request within {limits.HeaderTimeout.TotalSeconds} s");
            return null;
        }
        catch (IOException)
        {
            return null; // The client has left.
        }
    }

    /// <summary>True for HTTP/2, false for anything else.</summary>
    private static bool? LooksLikePreface(ReadOnlySequence<byte> buffer)
    {
        Span<byte> start = stackalloc byte[PrefaceStart.Length];
        int length = (int)Math.Min(buffer.Length, start.Length);
        buffer.Slice(0, length).CopyTo(start);
        if (!PrefaceStart.StartsWith(start[..length]))
            return false;
        return length == PrefaceStart.Length ? true : null;
    }
}

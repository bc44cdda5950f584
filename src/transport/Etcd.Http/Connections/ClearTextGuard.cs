using System.IO.Pipelines;
using Etcd.Foundation.Logging;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;

namespace Etcd.Http;

/// <summary>Refuses a client at once that speaks TLS to a clear-text port. Its first message has no line end, so an HTTP server would wait for more.</summary>
internal sealed class ClearTextGuard(ConnectionDelegate next, Logger logger)
{
    // The type of the first record of every TLS connection (RFC 8446 §5.1). No HTTP method begins with it.
    private const byte HandshakeRecord = 0x16;

    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(30);

    // Go's clients recognise it: "server gave HTTP response to HTTPS client".
    private static readonly byte[] s_refusal =
        "HTTP/1.1 400 Bad Request\r\nContent-Type: text/plain; charset=utf-8\r\nContent-Length: 53\r\nConnection: close\r\n\r\nThis port speaks clear text: write http://, not https"u8.ToArray();

    public async Task OnConnectionAsync(ConnectionContext connection)
    {
        PipeReader input = connection.Transport.Input;
        CancellationToken closing = connection.Features.Get<IConnectionLifetimeNotificationFeature>()?.ConnectionClosedRequested ?? CancellationToken.None;
        using (var patience = CancellationTokenSource.CreateLinkedTokenSource(closing))
        {
            patience.CancelAfter(s_patience);
            try
            {
                ReadResult read = await input.ReadAsync(patience.Token);
                bool isTls = !read.Buffer.IsEmpty && read.Buffer.FirstSpan[0] == HandshakeRecord;
                input.AdvanceTo(isTls ? read.Buffer.End : read.Buffer.Start);
                if (isTls)
                {
                    new ConnectionLog(logger, connection.RemoteEndPoint).Closed("the client speaks TLS to a clear-text port");
                    await connection.Transport.Output.WriteAsync(s_refusal, patience.Token);
                    return;
                }
            }
            catch (OperationCanceledException)
            {
                new ConnectionLog(logger, connection.RemoteEndPoint).Closed(closing.IsCancellationRequested ? ConnectionLog.Stop : $"it sent nothing within {s_patience.TotalSeconds} s");
                return;
            }
            catch (IOException)
            {
                return; // The client has left.
            }
        }
        await next(connection);
    }
}

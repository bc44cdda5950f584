using System.Buffers;
using System.IO.Pipelines;
using System.Net.Sockets;
using Etcd.Networking.Polling;

namespace Etcd.Http;

/// <summary>Serves an HTTP/1.1 connection as long as all its requests are quick ones.</summary>
/// <param name="socket">Where the transport's output goes, if it only passes it on; null if it does more, such as TLS.</param>
/// <param name="patience">Longest wait for the rest of a request.</param>
internal sealed class QuickHttp1(
    IDuplexPipe transport, ConnectedSocket? socket, ClientConnection client, IQuickHandler handler, TimeSpan patience, ConnectionLog log)
{
    private readonly Http1Reply _reply = new(client);
    private Timer? _timer;
    private bool _isTimed;
    private volatile bool _isLate;

    /// <param name="draining">From then on Kestrel serves the requests, because its responses can close the connection.</param>
    /// <param name="closing">Fires when the server stops: the current request is the last one.</param>
    /// <returns>True if the next bytes are not a quick request, and Kestrel must continue with them; false if the connection is over.</returns>
    public async Task<bool> ServeAsync(CancellationToken draining, CancellationToken closing)
    {
        PipeReader input = transport.Input;
        await using CancellationTokenRegistration registration = closing.UnsafeRegister(static input => ((PipeReader)input!).CancelPendingRead(), input);
        try
        {
            while (true)
            {
                ReadResult result = await input.ReadAsync(CancellationToken.None);
                ReadOnlySequence<byte> buffer = result.Buffer;
                if (!buffer.IsEmpty && draining.IsCancellationRequested && !closing.IsCancellationRequested)
                {
                    input.AdvanceTo(buffer.Start);
                    return true;
                }
                Http1Start start = TryServe(buffer, out int length, out ValueTask answering);
                if (start == Http1Start.Unfinished && !result.IsCompleted)
                {
                    input.AdvanceTo(buffer.Start, buffer.End);
                    if (buffer.IsEmpty && closing.IsCancellationRequested)
                    {
                        log.Closed(ConnectionLog.Stop);
                        return false;
                    }
                    if (_isTimed && _isLate) // If it is not timed, the timer fired just after its request had ended.
                    {
                        log.Closed("the rest of a request did not arrive in time");
                        await SendAsync(Http1Reply.Timeout);
                        return false;
                    }
                    LimitWait(isNeeded: !buffer.IsEmpty);
                    continue;
                }
                input.AdvanceTo(buffer.GetPosition(length));
                if (start != Http1Start.Quick)
                    return !buffer.IsEmpty;
                LimitWait(isNeeded: false);
                if (!await AnswerAsync(answering))
                    return false;
                if (closing.IsCancellationRequested)
                {
                    log.Closed(ConnectionLog.Stop);
                    return false;
                }
            }
        }
        catch (Exception gone) when (gone is IOException or OperationCanceledException or SocketException or ObjectDisposedException)
        {
            return false; // The client has closed the connection.
        }
        finally
        {
            _timer?.Dispose();
        }
    }

    /// <summary>Starts or stops the clock for the rest of a request. The first part starts it, and later parts do not extend the time.</summary>
    private void LimitWait(bool isNeeded)
    {
        if (isNeeded == _isTimed)
            return;
        _isTimed = isNeeded;
        _isLate = false;
        _timer ??= new Timer(static connection => ((QuickHttp1)connection!).GiveUp(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _timer.Change(isNeeded ? patience : Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    private void GiveUp()
    {
        _isLate = true;
        transport.Input.CancelPendingRead();
    }

    private Http1Start TryServe(in ReadOnlySequence<byte> buffer, out int length, out ValueTask answering)
    {
        answering = default;
        ReadOnlySpan<byte> bytes = buffer.IsSingleSegment ? buffer.FirstSpan : buffer.Slice(0, Math.Min(buffer.Length, Http1Cutter.MaxBytes)).ToArray();
        Http1Start start = Http1Cutter.Cut(bytes, out QuickRequest request, out length);
        if (start == Http1Start.Quick && handler.TryAnswer(request, _reply, out answering))
            return Http1Start.Quick;
        length = 0;
        return start == Http1Start.Quick ? Http1Start.Other : start;
    }

    /// <returns>False if the connection has to end.</returns>
    private async ValueTask<bool> AnswerAsync(ValueTask answering)
    {
        try
        {
            await answering;
        }
        catch (Exception problem)
        {
            log.RequestFailed(problem);
            log.Closed("a request failed in the server");
            await SendAsync(Http1Reply.ServerError);
            return false;
        }
        await SendAsync(_reply.Finish());
        _reply.Shrink();
        return true;
    }

    private async ValueTask SendAsync(ReadOnlyMemory<byte> bytes)
    {
        if (socket is null)
            await transport.Output.WriteAsync(bytes);
        else
            await socket.SendAsync(bytes);
    }
}

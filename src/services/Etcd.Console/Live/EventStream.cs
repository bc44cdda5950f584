using Etcd.Api.Pipeline;
using Etcd.Protocol.Errors;
using Etcd.Server;
using Etcd.Store.Auth;
using Microsoft.AspNetCore.Http;

namespace Etcd.Console.Live;

/// <summary>Server-sent events, a few per second. They end when the token of the visitor does, or authentication is enabled.</summary>
internal sealed class EventStream(IMember member, Right right, Pulse pulse)
{
    // Often enough for a token that has ended, and rarely enough to cost nothing.
    private static readonly TimeSpan s_checkUser = TimeSpan.FromSeconds(15);

    public async Task HandleAsync(HttpCall call)
    {
        HttpContext context = call.Context;
        if (pulse.Enter() is not { } beat)
        {
            context.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
            return;
        }
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, pulse.Stopping);
        try
        {
            context.Response.ContentType = "text/event-stream";
            context.Response.Headers["X-Accel-Buffering"] = "no"; // Or nginx holds the events back.
            await SendAsync(call, beat, ending.Token);
        }
        catch (OperationCanceledException) when (ending.IsCancellationRequested)
        {
            // The page was closed, or the server stops.
        }
        catch (EtcdException)
        {
            // The token has ended.
        }
        finally
        {
            pulse.Leave();
        }
    }

    private async Task SendAsync(HttpCall call, Beat beat, CancellationToken cancellationToken)
    {
        HttpContext context = call.Context;
        long checkedAt = Environment.TickCount64;
        AuthView? checkedAgainst = null;
        await context.Response.BodyWriter.FlushAsync(cancellationToken);
        while (true)
        {
            if (beat.Json.Length > 0)
                await context.Response.BodyWriter.WriteAsync(beat.Json, cancellationToken);
            // A slow reader misses some.
            beat = beat.Next.IsCompletedSuccessfully ? pulse.Latest : await beat.Next.WaitAsync(cancellationToken);
            if (Environment.TickCount64 - checkedAt < s_checkUser.TotalMilliseconds && ReferenceEquals(checkedAgainst, member.Auth.Current))
                continue;
            (checkedAt, checkedAgainst) = (Environment.TickCount64, member.Auth.Current);
            if (await right(call) is not null)
                return; // The next request of the page is refused, and it asks for the password.
        }
    }
}

using System.Net;
using System.Net.Http.Headers;
using System.Text;
using Etcd.Cli;

namespace Etcdctl.Commands.LocalConsole;

/// <summary>Responds to the browser. Without the secret, a request gets the page's files and nothing else.</summary>
internal sealed class PageRelay(PageAccess access, Upstream upstream, ClusterReports reports)
{
    private const string Root = "/console/";
    private const string Denied = "open the last address that etcdctl console has printed";

    /// <summary>Far more than members take by default. A body is kept, to be sent again after a new login.</summary>
    private const int MostBodyBytes = 128 << 20;

    private static readonly TimeSpan s_quiet = TimeSpan.FromSeconds(2);
    private static readonly byte[] s_emptyLine = [(byte)'\n'];

    /// <summary>Not those of CORS, which a member sends to callers that are not browsers.</summary>
    private static readonly string[] s_passedHeaders =
        ["Content-Security-Policy", "Cross-Origin-Opener-Policy", "Referrer-Policy", "Retry-After"];

    public async Task HandleAsync(HttpListenerContext context, CancellationToken cancellationToken)
    {
        (HttpListenerRequest request, HttpListenerResponse response) = (context.Request, context.Response);
        response.Headers[PageAccess.Header] = "1";
        response.Headers["Cache-Control"] = "no-store";
        response.Headers["X-Content-Type-Options"] = "nosniff";
        string path = request.Url!.AbsolutePath;
        try
        {
            if (!access.IsOwnOrigin(request))
                await ReplyAsync(response, HttpStatusCode.Forbidden, Denied, cancellationToken);
            else if (access.HasSecret(request))
                await ServeUserAsync(request, response, cancellationToken);
            else if (request.HttpMethod == "GET" && FileOf(path) is { } file)
                await RelayAsync(new RelayedRequest(HttpMethod.Get, file), response, cancellationToken);
            else if (request.HttpMethod == "POST" && path == Root + "ticket" && access.Redeem(request) is { } secret)
                await ReplyAsync(response, HttpStatusCode.OK, secret, cancellationToken);
            else
                await ReplyAsync(response, HttpStatusCode.Unauthorized, Denied, cancellationToken);
        }
        catch (Exception failure) when (failure is RelayException or ExitException)
        {
            string text = access.HasSecret(request) ? failure.Message : "etcdctl reaches no member; see: etcdctl doctor";
            await ReplyAsync(response, HttpStatusCode.BadGateway, text, cancellationToken);
        }
    }

    /// <summary>Anybody may ask for these, and they travel with the user's credentials. So no other path can be made of them.</summary>
    private static string? FileOf(string path) => path.TrimEnd('/').Split('/') switch
    {
        ["", "console"] or ["", "console", not "events"] => Root,
        ["", "console", "assets", [not '.', ..] name] when name.All(static one => char.IsAsciiLetterOrDigit(one) || "-_.".Contains(one))
            => $"{Root}assets/{name}",
        _ => null,
    };

    private async Task ServeUserAsync(HttpListenerRequest request, HttpListenerResponse response, CancellationToken cancellationToken)
    {
        if (request.ContentLength64 is < 0 or > MostBodyBytes && request.HasEntityBody)
        {
            string text = $"etcdctl console passes on requests with a known length of up to {MostBodyBytes >> 20} MiB";
            await ReplyAsync(response, HttpStatusCode.RequestEntityTooLarge, text, cancellationToken);
        }
        else if (await reports.TryMakeAsync(request, await upstream.FindAsync(cancellationToken)) is { } report)
        {
            response.ContentType = "application/json";
            await ReplyAsync(response, HttpStatusCode.OK, report, cancellationToken);
        }
        else
        {
            byte[]? body = request.HasEntityBody ? new byte[request.ContentLength64] : null;
            await request.InputStream.ReadExactlyAsync(body, cancellationToken);
            var relayed = new RelayedRequest(HttpMethod.Parse(request.HttpMethod), request.Url!.PathAndQuery, body, request.ContentType);
            await RelayAsync(relayed, response, cancellationToken);
        }
    }

    private async Task RelayAsync(RelayedRequest request, HttpListenerResponse response, CancellationToken cancellationToken)
    {
        using HttpResponseMessage received = await upstream.SendAsync(request, cancellationToken);
        response.StatusCode = (int)received.StatusCode;
        response.ContentType = received.Content.Headers.ContentType?.ToString();
        foreach (string name in s_passedHeaders)
        {
            if (received.Headers.NonValidated.TryGetValues(name, out HeaderStringValues values))
                response.Headers[name] = values.ToString();
        }
        if (received.Content.Headers.ContentLength is { } length)
            response.ContentLength64 = length;
        await using Stream body = await received.Content.ReadAsStreamAsync(cancellationToken);
        if (request.Target == "/v3/watch" && received.Content.Headers.ContentLength is null)
            await CopyWatchAsync(body, response.OutputStream, cancellationToken);
        else
            await body.CopyToAsync(response.OutputStream, cancellationToken);
    }

    /// <summary>Only a write shows that the page has left. So a quiet watch gets empty lines, or it would stay on the member.</summary>
    private static async Task CopyWatchAsync(Stream from, Stream to, CancellationToken cancellationToken)
    {
        byte[] buffer = new byte[16 << 10];
        for (bool isBetweenLines = true; ;)
        {
            Task<int> reading = from.ReadAsync(buffer, cancellationToken).AsTask();
            while (isBetweenLines && await Task.WhenAny(reading, Task.Delay(s_quiet, cancellationToken)) != reading)
                await to.WriteAsync(s_emptyLine, cancellationToken);
            int count = await reading;
            if (count == 0)
                return;
            await to.WriteAsync(buffer.AsMemory(0, count), cancellationToken);
            isBetweenLines = buffer[count - 1] == '\n';
        }
    }

    private static async Task ReplyAsync(
        HttpListenerResponse response, HttpStatusCode status, string text, CancellationToken cancellationToken)
    {
        byte[] body = Encoding.UTF8.GetBytes(text);
        (response.StatusCode, response.ContentLength64) = ((int)status, body.Length);
        response.ContentType ??= "text/plain; charset=utf-8";
        await response.OutputStream.WriteAsync(body, cancellationToken);
    }
}

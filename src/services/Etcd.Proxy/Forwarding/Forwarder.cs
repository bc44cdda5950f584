using System.Net;
using Etcd.Foundation.GoText;
using Etcd.Http;
using Microsoft.AspNetCore.Http;

namespace Etcd.Proxy.Forwarding;

/// <summary>Hands a request to another server and its answer back, piece by piece as it comes, so that watches work.</summary>
/// <param name="client">Follows no redirects; stays the caller's.</param>
internal sealed class Forwarder(HttpMessageInvoker client)
{
    /// <summary>For names and addresses.</summary>
    public const int SmallBodyBytes = 64 * 1024;

    private const int CopyBytes = 16 * 1024;

    /// <summary>Refuses a request in the form of the v2 API's outer layer: <c>{"message":"…"}</c>.</summary>
    public static Task RefuseAsync(HttpContext context, int status, string message)
    {
        context.Response.StatusCode = status;
        return PlainReply.TextAsync(context, $"{{\"message\":{GoJson.Quote(message)}}}", PlainReply.Json);
    }

    /// <summary>Reads the whole body, so that it can be sent more than once.</summary>
    /// <param name="fix">The end of the error's text.</param>
    /// <returns>Null if it is too large; that has been answered.</returns>
    public static async Task<byte[]?> ReadBodyAsync(HttpContext context, int mostBytes, string fix = "")
    {
        var body = new MemoryStream();
        byte[] buffer = new byte[CopyBytes];
        while (await context.Request.Body.ReadAsync(buffer, context.RequestAborted) is > 0 and var read)
        {
            if (body.Length + read > mostBytes)
            {
                await RefuseAsync(
                    context, StatusCodes.Status413PayloadTooLarge, $"httpproxy: the request body is larger than {mostBytes} bytes{fix}");
                return null;
            }
            body.Write(buffer, 0, read);
        }
        return body.ToArray();
    }

    /// <summary>Sends the request and waits for the head of the answer.</summary>
    /// <param name="target">Scheme, host and port of the server, and the path and query that replace the caller's.</param>
    /// <exception cref="HttpRequestException">No answer.</exception>
    /// <exception cref="IOException">As before.</exception>
    public async Task<HttpResponseMessage> SendAsync(HttpRequest original, byte[] body, Uri target, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(new HttpMethod(original.Method), target) { Version = HttpVersion.Version11, VersionPolicy = HttpVersionPolicy.RequestVersionExact };
        if (body.Length > 0 || original.ContentLength is not null)
            request.Content = new ByteArrayContent(body);
        HeaderRules.Copy(original, request);
        if (request.Content is not null)
            request.Content.Headers.ContentLength = body.Length;
        return await client.SendAsync(request, cancellationToken);
    }

    /// <summary>Hands the answer on. Every piece leaves at once.</summary>
    public static async Task CopyAsync(HttpResponseMessage answer, HttpContext context)
    {
        context.Response.StatusCode = (int)answer.StatusCode;
        HeaderRules.Copy(answer, context.Response);
        CancellationToken aborted = context.RequestAborted;
        Stream output = context.Response.Body;
        if (!HttpMethods.IsHead(context.Request.Method))
        {
            // Compat: the head of a watch comes long before its first event, and clients wait for it.
            await context.Response.StartAsync(aborted);
            await output.FlushAsync(aborted);
        }
        await using Stream input = await answer.Content.ReadAsStreamAsync(aborted);
        byte[] buffer = new byte[CopyBytes];
        while (await input.ReadAsync(buffer, aborted) is > 0 and var read)
        {
            await output.WriteAsync(buffer.AsMemory(0, read), aborted);
            await output.FlushAsync(aborted);
        }
    }
}

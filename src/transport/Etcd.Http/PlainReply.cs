using System.Text;
using Microsoft.AspNetCore.Http;

namespace Etcd.Http;

/// <summary>Small answers with the headers that Go's HTTP server gives them.</summary>
public static class PlainReply
{
    public const string PlainText = "text/plain; charset=utf-8", Json = "application/json";

    /// <summary>A refusal: the text and a line end.</summary>
    public static Task ErrorAsync(HttpContext context, int status, string text)
    {
        context.Response.Headers.XContentTypeOptions = "nosniff";
        context.Response.StatusCode = status;
        return TextAsync(context, text + "\n");
    }

    /// <summary>For a response that is sent piece by piece: nginx holds such pieces back unless it is told not to.</summary>
    public static void ForbidBuffering(HttpResponse response) => response.Headers["X-Accel-Buffering"] = "no";

    public static Task NotFoundAsync(HttpContext context) => ErrorAsync(context, StatusCodes.Status404NotFound, "404 page not found");

    /// <param name="allowed">Null for the endpoints that do not say.</param>
    public static Task MethodNotAllowedAsync(HttpContext context, string? allowed)
    {
        if (allowed is not null)
            context.Response.Headers.Allow = allowed;
        return ErrorAsync(context, StatusCodes.Status405MethodNotAllowed, "Method Not Allowed");
    }

    public static Task TextAsync(HttpContext context, string text, string contentType = PlainText) => BodyAsync(context, contentType, Encoding.UTF8.GetBytes(text));

    public static Task BodyAsync(HttpContext context, string contentType, ReadOnlyMemory<byte> body)
    {
        context.Response.ContentType = contentType;
        context.Response.ContentLength = body.Length;
        return context.Response.Body.WriteAsync(body, context.RequestAborted).AsTask();
    }
}

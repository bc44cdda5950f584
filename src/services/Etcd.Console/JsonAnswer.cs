using System.Text.Json;
using Etcd.Foundation;
using Microsoft.AspNetCore.Http;

namespace Etcd.Console;

/// <summary>Answers that are one JSON object.</summary>
internal static class JsonAnswer
{
    /// <param name="writeProperties">Has run when this method returns.</param>
    public static Task SendAsync(HttpContext context, Action<Utf8JsonWriter> writeProperties)
    {
        ReadOnlyMemory<byte> body = JsonOutput.Object(writeProperties);
        context.Response.ContentType = "application/json";
        context.Response.ContentLength = body.Length;
        return HttpMethods.IsHead(context.Request.Method)
            ? Task.CompletedTask
            : context.Response.Body.WriteAsync(body, context.RequestAborted).AsTask();
    }

    /// <summary>The object as one event of a stream.</summary>
    public static byte[] Event(Action<Utf8JsonWriter> writeProperties) =>
        [.. "data: "u8, .. JsonOutput.Object(writeProperties).Span, .. "\n\n"u8];
}

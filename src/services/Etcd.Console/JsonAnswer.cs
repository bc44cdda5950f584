using System.Buffers;
using System.Text.Json;
using Microsoft.AspNetCore.Http;

namespace Etcd.Console;

/// <summary>Answers that are one JSON object.</summary>
internal static class JsonAnswer
{
    /// <param name="writeProperties">Has run when this method returns.</param>
    public static Task SendAsync(HttpContext context, Action<Utf8JsonWriter> writeProperties)
    {
        var body = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(body))
        {
            json.WriteStartObject();
            writeProperties(json);
            json.WriteEndObject();
        }
        context.Response.ContentType = "application/json";
        context.Response.ContentLength = body.WrittenCount;
        return HttpMethods.IsHead(context.Request.Method) ? Task.CompletedTask : context.Response.Body.WriteAsync(body.WrittenMemory, context.RequestAborted).AsTask();
    }
}

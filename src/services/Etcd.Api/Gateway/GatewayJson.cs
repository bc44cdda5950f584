using System.Buffers;
using System.Text.Encodings.Web;
using System.Text.Json;
using Etcd.Grpc;
using Etcd.Protocol.Errors;
using Google.Protobuf.Reflection;
using Microsoft.AspNetCore.WebUtilities;

namespace Etcd.Api.Gateway;

/// <summary>Messages as JSON, in the dialect of etcd's gateway: names as in the .proto files, fields without a value left out.</summary>
internal static class GatewayJson
{
    /// <summary>Levels of objects and arrays in a request or a response, as in Go. A transaction in a transaction takes three.</summary>
    public const int MaxDepth = 10_000;

    // Base64 has a plus sign, which the default encoder would escape.
    public static JsonWriterOptions Compact { get; } = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping, MaxDepth = MaxDepth };

    /// <exception cref="RpcException">The text is not what the method takes.</exception>
    public static byte[] ParseRequest(byte[] json, MessageDescriptor type)
    {
        try
        {
            return RequestJson.Read(json, type);
        }
        catch (Exception problem) when (problem is JsonException or InvalidOperationException or FormatException)
        {
            throw NotJson(problem);
        }
    }

    public static RpcException NotJson(Exception problem) => new(new GrpcStatus(StatusCode.InvalidArgument, problem.Message), problem);

    /// <summary>Writes a refusal.</summary>
    /// <remarks>Compat: gateways up to etcd 3.5 say <c>error</c>, later ones <c>code</c> and <c>message</c>, and inside streams the old
    /// ones say <c>grpc_code</c>. With all three, clients of both kinds find what they look for.</remarks>
    public static void WriteError(IBufferWriter<byte> output, GrpcStatus status, bool isPart)
    {
        using var json = new Utf8JsonWriter(output, Compact);
        json.WriteStartObject();
        if (isPart)
        {
            json.WriteStartObject("error");
            json.WriteNumber("grpc_code", (int)status.Code);
            json.WriteNumber("http_code", HttpStatusOf(status.Code));
            json.WriteString("http_status", ReasonPhrases.GetReasonPhrase(HttpStatusOf(status.Code)));
        }
        else
        {
            json.WriteString("error", status.Message);
        }
        json.WriteString("message", status.Message);
        json.WriteNumber("code", (int)status.Code);
        if (isPart)
            json.WriteEndObject();
        json.WriteEndObject();
        json.Flush();
        if (isPart)
            output.Write("\n"u8);
    }

    /// <summary>The HTTP status of a gRPC code (docs/formats/api.md#gateway-errors).</summary>
    public static int HttpStatusOf(StatusCode code) => code switch
    {
        StatusCode.Ok => 200,
        StatusCode.Canceled => 499,
        StatusCode.InvalidArgument or StatusCode.FailedPrecondition or StatusCode.OutOfRange => 400,
        StatusCode.DeadlineExceeded => 504,
        StatusCode.NotFound => 404,
        StatusCode.AlreadyExists or StatusCode.Aborted => 409,
        StatusCode.PermissionDenied => 403,
        StatusCode.Unauthenticated => 401,
        StatusCode.ResourceExhausted => 429,
        StatusCode.Unimplemented => 501,
        StatusCode.Unavailable => 503,
        _ => 500,
    };
}

using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using System.Text.Unicode;
using Etcd.Grpc;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Kv;

namespace Etcd.Client;

/// <summary>Reads a value as text or JSON. Other bytes are refused, because text with replaced characters would damage the value when written back.</summary>
internal static class ValueText
{
    public const string NeedsReflection = "Reads the type by reflection. For trimming and native AOT, pass a JsonTypeInfo.";

    public static string Read(KeyValue pair) =>
        Utf8.IsValid(pair.Value.Span) ? pair.Value.ToStringUtf8() : throw Refusal(pair, "UTF-8 text; read its bytes with Kv.GetAsync or KeyChange.Event", cause: null);

    public static T? ReadJson<T>(KeyValue pair, JsonTypeInfo<T> typeInfo)
    {
        try
        {
            return JsonSerializer.Deserialize(pair.Value.Span, typeInfo);
        }
        catch (JsonException problem)
        {
            throw Refusal(pair, $"JSON of the type {typeof(T).Name}: {problem.Message}", problem);
        }
    }

    [RequiresUnreferencedCode(NeedsReflection), RequiresDynamicCode(NeedsReflection)]
    public static JsonTypeInfo<T> Reflect<T>(JsonSerializerOptions? options)
    {
        options ??= JsonSerializerOptions.Default;
        options.MakeReadOnly(populateMissingResolver: true);
        return (JsonTypeInfo<T>)options.GetTypeInfo(typeof(T));
    }

    private static EtcdClientException Refusal(KeyValue pair, string expected, Exception? cause) =>
        new(new GrpcStatus(StatusCode.FailedPrecondition, $"the value of \"{pair.Key.ToStringUtf8()}\" is not {expected}"), cause);
}

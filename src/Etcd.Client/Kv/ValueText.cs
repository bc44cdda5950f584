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

    private static EtcdClientException Refusal(KeyValue pair, string expected, Exception? cause) =>
        new(new GrpcStatus(StatusCode.FailedPrecondition, $"the value of \"{pair.Key.ToStringUtf8()}\" is not {expected}"), cause);
}

using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Etcd.Protocol.Kv;
using Etcd.Protocol.Rpc;
using Google.Protobuf;

namespace Etcd.Client;

/// <summary>Reads the bytes in etcd's responses as text or JSON.</summary>
public static class ResultExtensions
{
    /// <summary>The key as text. Bytes that are not UTF-8 become U+FFFD.</summary>
    public static string KeyAsString(this KeyValue pair) => pair.Key.ToStringUtf8();

    /// <summary>The value as text.</summary>
    /// <exception cref="EtcdClientException">The value is not UTF-8.</exception>
    public static string ValueAsString(this KeyValue pair) => ValueText.Read(pair);

    /// <summary>The value, read from JSON.</summary>
    /// <exception cref="EtcdClientException">The value is not JSON of this type.</exception>
    public static T? ValueAsJson<T>(this KeyValue pair, JsonTypeInfo<T> typeInfo) => ValueText.ReadJson(pair, typeInfo);

    /// <inheritdoc cref="ValueAsJson{T}(KeyValue, JsonTypeInfo{T})"/>
    [RequiresUnreferencedCode(ValueText.NeedsReflection), RequiresDynamicCode(ValueText.NeedsReflection)]
    public static T? ValueAsJson<T>(this KeyValue pair) => pair.ValueAsJson(ValueText.Reflect<T>(options: null));

    /// <inheritdoc cref="ValueAsJson{T}(KeyValue, JsonTypeInfo{T})"/>
    [RequiresUnreferencedCode(ValueText.NeedsReflection), RequiresDynamicCode(ValueText.NeedsReflection)]
    public static T? ValueAsJson<T>(this KeyValue pair, JsonSerializerOptions options) => pair.ValueAsJson(ValueText.Reflect<T>(options));

    /// <summary>The new value, read from JSON, or the type's default value if the key was deleted.</summary>
    /// <exception cref="EtcdClientException">The value is not JSON of this type.</exception>
    public static T? ValueAsJson<T>(this KeyChange change, JsonTypeInfo<T> typeInfo) =>
        change.Event.Type == Event.Types.EventType.Delete ? default : change.Event.Kv.ValueAsJson(typeInfo);

    /// <inheritdoc cref="ValueAsJson{T}(KeyChange, JsonTypeInfo{T})"/>
    [RequiresUnreferencedCode(ValueText.NeedsReflection), RequiresDynamicCode(ValueText.NeedsReflection)]
    public static T? ValueAsJson<T>(this KeyChange change) => change.ValueAsJson(ValueText.Reflect<T>(options: null));

    /// <inheritdoc cref="ValueAsJson{T}(KeyChange, JsonTypeInfo{T})"/>
    [RequiresUnreferencedCode(ValueText.NeedsReflection), RequiresDynamicCode(ValueText.NeedsReflection)]
    public static T? ValueAsJson<T>(this KeyChange change, JsonSerializerOptions options) =>
        change.ValueAsJson(ValueText.Reflect<T>(options));

    /// <summary>The keys that the transaction's range operations have found, in their order, those of nested transactions too.</summary>
    public static IEnumerable<KeyValue> KeyValues(this TxnResponse response) =>
        response.Responses.SelectMany(static result => result.ResponseRange?.Kvs ?? result.ResponseTxn?.KeyValues() ?? []);

    /// <summary>The value that the transaction has last read for a key, as text; null if it has not found the key.</summary>
    /// <exception cref="EtcdClientException">The value is not UTF-8.</exception>
    public static string? GetString(this TxnResponse response, string key)
    {
        ByteString wanted = ByteString.CopyFromUtf8(key);
        return response.KeyValues().LastOrDefault(pair => pair.Key == wanted)?.ValueAsString();
    }

    /// <summary>The keys of a lease as text, if the request has asked for them.</summary>
    public static IEnumerable<string> KeysAsStrings(this LeaseTimeToLiveResponse response) =>
        response.Keys.Select(static key => key.ToStringUtf8());
}

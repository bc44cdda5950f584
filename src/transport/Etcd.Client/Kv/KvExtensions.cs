using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Etcd.Protocol.Rpc;

namespace Etcd.Client;

/// <summary>JSON and transactions, built on the members of <see cref="IKvClient"/>.</summary>
/// <remarks>Without a <see cref="JsonTypeInfo{T}"/>, the type is read by reflection, with <see cref="JsonSerializerOptions.Default"/>
/// unless other options are given.</remarks>
public static class KvExtensions
{
    /// <inheritdoc cref="KvClient.Txn"/>
    /// <remarks>The commit calls <see cref="IKvClient.TxnAsync"/>.</remarks>
    public static Transaction Txn(this IKvClient kv) => new(kv);

    /// <summary>The value of a key, read from JSON, or the type's default value if the key does not exist.</summary>
    /// <remarks>Calls <see cref="IKvClient.GetAsync"/>.</remarks>
    /// <exception cref="EtcdClientException">Also if the value is not JSON of this type.</exception>
    public static async Task<T?> GetJsonAsync<T>(
        this IKvClient kv, string key, JsonTypeInfo<T> typeInfo, CancellationToken cancellationToken = default) =>
        await kv.GetAsync(key, cancellationToken).ConfigureAwait(false) is { } found ? found.ValueAsJson(typeInfo) : default;

    /// <inheritdoc cref="GetJsonAsync{T}(IKvClient, string, JsonTypeInfo{T}, CancellationToken)"/>
    [RequiresUnreferencedCode(ValueText.NeedsReflection), RequiresDynamicCode(ValueText.NeedsReflection)]
    public static Task<T?> GetJsonAsync<T>(this IKvClient kv, string key, CancellationToken cancellationToken = default) =>
        kv.GetJsonAsync(key, ValueText.Reflect<T>(options: null), cancellationToken);

    /// <inheritdoc cref="GetJsonAsync{T}(IKvClient, string, JsonTypeInfo{T}, CancellationToken)"/>
    [RequiresUnreferencedCode(ValueText.NeedsReflection), RequiresDynamicCode(ValueText.NeedsReflection)]
    public static Task<T?> GetJsonAsync<T>(
        this IKvClient kv, string key, JsonSerializerOptions options, CancellationToken cancellationToken = default) =>
        kv.GetJsonAsync(key, ValueText.Reflect<T>(options), cancellationToken);

    /// <summary>Writes a value as JSON.</summary>
    /// <remarks>Calls <see cref="IKvClient.PutAsync(string, string, CancellationToken)"/>.</remarks>
    public static Task<PutResponse> PutJsonAsync<T>(
        this IKvClient kv, string key, T value, JsonTypeInfo<T> typeInfo, CancellationToken cancellationToken = default) =>
        kv.PutAsync(key, JsonSerializer.Serialize(value, typeInfo), cancellationToken);

    /// <inheritdoc cref="PutJsonAsync{T}(IKvClient, string, T, JsonTypeInfo{T}, CancellationToken)"/>
    [RequiresUnreferencedCode(ValueText.NeedsReflection), RequiresDynamicCode(ValueText.NeedsReflection)]
    public static Task<PutResponse> PutJsonAsync<T>(
        this IKvClient kv, string key, T value, CancellationToken cancellationToken = default) =>
        kv.PutJsonAsync(key, value, ValueText.Reflect<T>(options: null), cancellationToken);

    /// <inheritdoc cref="PutJsonAsync{T}(IKvClient, string, T, JsonTypeInfo{T}, CancellationToken)"/>
    [RequiresUnreferencedCode(ValueText.NeedsReflection), RequiresDynamicCode(ValueText.NeedsReflection)]
    public static Task<PutResponse> PutJsonAsync<T>(
        this IKvClient kv, string key, T value, JsonSerializerOptions options, CancellationToken cancellationToken = default) =>
        kv.PutJsonAsync(key, value, ValueText.Reflect<T>(options), cancellationToken);

    /// <summary>Writes a value as JSON that is deleted after a time.</summary>
    /// <remarks>Calls <see cref="IKvClient.PutAsync(string, string, TimeSpan, CancellationToken)"/>.</remarks>
    public static Task<PutResponse> PutJsonAsync<T>(
        this IKvClient kv, string key, T value, TimeSpan timeToLive, JsonTypeInfo<T> typeInfo,
        CancellationToken cancellationToken = default) =>
        kv.PutAsync(key, JsonSerializer.Serialize(value, typeInfo), timeToLive, cancellationToken);

    /// <inheritdoc cref="PutJsonAsync{T}(IKvClient, string, T, TimeSpan, JsonTypeInfo{T}, CancellationToken)"/>
    [RequiresUnreferencedCode(ValueText.NeedsReflection), RequiresDynamicCode(ValueText.NeedsReflection)]
    public static Task<PutResponse> PutJsonAsync<T>(
        this IKvClient kv, string key, T value, TimeSpan timeToLive, CancellationToken cancellationToken = default) =>
        kv.PutJsonAsync(key, value, timeToLive, ValueText.Reflect<T>(options: null), cancellationToken);

    /// <inheritdoc cref="PutJsonAsync{T}(IKvClient, string, T, TimeSpan, JsonTypeInfo{T}, CancellationToken)"/>
    [RequiresUnreferencedCode(ValueText.NeedsReflection), RequiresDynamicCode(ValueText.NeedsReflection)]
    public static Task<PutResponse> PutJsonAsync<T>(
        this IKvClient kv, string key, T value, TimeSpan timeToLive, JsonSerializerOptions options,
        CancellationToken cancellationToken = default) =>
        kv.PutJsonAsync(key, value, timeToLive, ValueText.Reflect<T>(options), cancellationToken);
}

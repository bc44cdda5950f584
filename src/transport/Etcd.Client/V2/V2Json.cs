using System.Text.Json;
using System.Text.Json.Serialization;

namespace Etcd.Client.V2;

/// <summary>The JSON bodies of the v2 API.</summary>
/// <remarks>Generated code sets every <c>init</c> property, and sets those that the JSON does not contain to null; hence <c>field ?? …</c> in the
/// types.</remarks>
[JsonSourceGenerationOptions(DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(V2Response))]
[JsonSerializable(typeof(KeyRefusal))]
[JsonSerializable(typeof(Refusal))]
[JsonSerializable(typeof(V2Member))]
[JsonSerializable(typeof(MemberList))]
[JsonSerializable(typeof(PeerUrlList))]
[JsonSerializable(typeof(UserChange))]
[JsonSerializable(typeof(V2User))]
[JsonSerializable(typeof(UserList))]
[JsonSerializable(typeof(RoleChange))]
[JsonSerializable(typeof(V2Role))]
[JsonSerializable(typeof(RoleList))]
internal sealed partial class V2Json : JsonSerializerContext
{
    /// <summary>For request bodies: only what JSON requires is escaped, so that names stay readable in a log.</summary>
    public static V2Json Readable { get; } = new(new JsonSerializerOptions
    {
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        Encoder = System.Text.Encodings.Web.JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    });
}

internal sealed record KeyRefusal
{
    [JsonPropertyName("errorCode")]
    public int ErrorCode { get; init; }

    [JsonPropertyName("message")]
    public string Message { get => field ?? ""; init; }

    [JsonPropertyName("cause")]
    public string Cause { get => field ?? ""; init; }

    [JsonPropertyName("index")]
    public ulong Index { get; init; }
}

internal sealed record Refusal([property: JsonPropertyName("message")] string? Message);

internal sealed record MemberList([property: JsonPropertyName("members")] IReadOnlyList<V2Member>? Members);

internal sealed record PeerUrlList([property: JsonPropertyName("peerURLs")] IReadOnlyList<string> PeerUrls);

internal sealed record UserChange([property: JsonPropertyName("user")] string User)
{
    [JsonPropertyName("password")]
    public string? Password { get; init; }

    [JsonPropertyName("grant")]
    public IReadOnlyList<string>? Grant { get; init; }

    [JsonPropertyName("revoke")]
    public IReadOnlyList<string>? Revoke { get; init; }
}

internal sealed record UserList([property: JsonPropertyName("users")] IReadOnlyList<V2User>? Users);

internal sealed record RoleChange([property: JsonPropertyName("role")] string Role)
{
    [JsonPropertyName("permissions")]
    public V2Permissions? Permissions { get; init; }

    [JsonPropertyName("grant")]
    public V2Permissions? Grant { get; init; }

    [JsonPropertyName("revoke")]
    public V2Permissions? Revoke { get; init; }
}

internal sealed record RoleList([property: JsonPropertyName("roles")] IReadOnlyList<V2Role>? Roles);

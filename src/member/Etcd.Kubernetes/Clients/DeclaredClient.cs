using System.Text.Json;
using Etcd.Pki.Managed;
using Etcd.Protocol.Auth;
using Google.Protobuf;

namespace Etcd.Kubernetes.Clients;

/// <summary>A client as the chart's values declare it (docs/formats/joining.md#the-clients-of-a-statefulset).</summary>
/// <param name="Roles">Existing roles that it also has.</param>
internal sealed record DeclaredClient(string Name, IReadOnlyList<Permission> Permissions, IReadOnlyList<string> Roles)
{
    private static readonly string[] s_keys =
        ["prefixes", "readOnly", "roles", "namespace", "secretName", "passwordSecret", "passwordKey", "quota", "quotaKeys"];

    /// <summary>Where its Secrets are; null for the pod's own namespace.</summary>
    public string? Namespace { get; private init; }

    /// <summary>The Secret with its password; null if it has none.</summary>
    public string? PasswordSecret { get; private init; }

    public required string PasswordKey { get; init; }

    private string? SecretName { get; init; }

    private long? QuotaBytes { get; init; }

    private long? QuotaKeys { get; init; }

    /// <summary>One for each of its prefixes, or none.</summary>
    public IEnumerable<ClientQuota> QuotasOf(ClientRole role) => (QuotaBytes ?? QuotaKeys) is null ? []
        : Permissions.Select(granted => new ClientQuota(role, granted.Key.ToStringUtf8(), QuotaBytes, QuotaKeys));

    /// <summary>The name of the Secret with its certificate.</summary>
    public string SecretOf(StatefulSet set) => SecretName ?? $"{set.Name}-client-{Name}";

    /// <exception cref="KubernetesException">It is malformed.</exception>
    public static DeclaredClient Parse(string name, string json)
    {
        if (ClientRole.CheckName(name) is { } invalid)
            throw Malformed(name, invalid);
        try
        {
            using var document = JsonDocument.Parse(json);
            JsonElement client = document.RootElement;
            // A mistyped readOnly would grant writes.
            if (client.EnumerateObject().Select(static each => each.Name).Except(s_keys).FirstOrDefault() is { } unknown)
                throw Malformed(name, $"\"{unknown}\" is not one of {string.Join(", ", s_keys)}");
            bool isReadOnly = client.TryGetProperty("readOnly", out JsonElement flag) && flag.GetBoolean();
            if (isReadOnly && ListOf("roles").Length > 0)
                throw Malformed(name, "readOnly limits only its prefixes, and it has roles");
            return new(name, [.. ListOf("prefixes").Select(prefix => PermissionFor(prefix, isReadOnly))], ListOf("roles"))
            {
                Namespace = NameAt("namespace"),
                SecretName = NameAt("secretName"),
                PasswordSecret = NameAt("passwordSecret"),
                PasswordKey = NameAt("passwordKey") ?? "password",
                QuotaBytes = LimitAt("quota", ClientQuota.ParseSize, "a size such as 100MB or 2Gi"),
                QuotaKeys = LimitAt("quotaKeys", ClientQuota.ParseCount, "a whole number above 0"),
            };

            long? LimitAt(string key, Func<string, long?> parse, string expected) =>
                !client.TryGetProperty(key, out JsonElement value) ? null
                : isReadOnly || ListOf("prefixes").Length == 0 ? throw Malformed(name, $"its {key} needs prefixes that it may write")
                : parse(value.ToString()) ?? throw Malformed(name, $"its {key} is not {expected}");

            string? NameAt(string key) => !client.TryGetProperty(key, out JsonElement value) ? null
                : value.GetString() is { } text && IsName(text) ? text
                : throw Malformed(name, $"its {key} is not a name that Kubernetes accepts");

            string[] ListOf(string key) => !client.TryGetProperty(key, out JsonElement list) ? [] :
            [
                .. list.EnumerateArray().Select(each => each.GetString() is { Length: > 0 } text ? text
                    : throw Malformed(name, $"one of its {key} is empty")).Distinct(),
            ];
        }
        catch (Exception failure) when (failure is JsonException or InvalidOperationException)
        {
            throw Malformed(name, failure.Message);
        }
    }

    /// <summary>A name becomes part of a URL, whose meaning it must not change.</summary>
    private static bool IsName(string text) =>
        text.Any(char.IsAsciiLetterOrDigit) && text.All(static letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '_' or '.');

    private static Permission PermissionFor(string prefix, bool isReadOnly)
    {
        byte[] end = ByteString.CopyFromUtf8(prefix).ToByteArray();
        end[^1]++; // UTF-8 has no byte 0xFF.
        return new Permission
        {
            PermType = isReadOnly ? Permission.Types.Type.Read : Permission.Types.Type.Readwrite,
            Key = ByteString.CopyFromUtf8(prefix),
            RangeEnd = ByteString.CopyFrom(end),
        };
    }

    private static KubernetesException Malformed(string name, string reason) =>
        new($"the client \"{name}\" is not declared correctly: {reason}", "correct it under clients in the chart's values");
}

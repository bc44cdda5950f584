using System.Text.Json;
using Etcd.Pki.Managed;
using Etcd.Protocol.Auth;
using Google.Protobuf;

namespace Etcd.Kubernetes.Clients;

/// <summary>A client as the chart's values declare it (docs/formats/joining.md#the-clients-of-a-statefulset).</summary>
/// <param name="Roles">Existing roles that it also has.</param>
internal sealed record DeclaredClient(string Name, IReadOnlyList<Permission> Permissions, IReadOnlyList<string> Roles)
{
    private static readonly string[] s_keys = ["prefixes", "readOnly", "roles"];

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
                throw Malformed(name, $"\"{unknown}\" is not one of prefixes, readOnly and roles");
            bool isReadOnly = client.TryGetProperty("readOnly", out JsonElement flag) && flag.GetBoolean();
            if (isReadOnly && ListOf("roles").Length > 0)
                throw Malformed(name, "readOnly limits only its prefixes, and it has roles");
            return new(name, [.. ListOf("prefixes").Select(prefix => PermissionFor(prefix, isReadOnly))], ListOf("roles"));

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

using System.Text.Json;
using Etcd.Cli;
using Etcd.Cli.Text;
using Etcd.Client;
using Etcd.Foundation;
using Etcd.Pki.Managed;
using Etcd.Protocol.Auth;
using Etcd.Protocol.Certificates;
using Google.Protobuf;

namespace Etcdctl.Commands.Clients;

/// <summary>A client as the auth store has it.</summary>
/// <param name="Permissions">Of its own role.</param>
internal sealed record ClientAccount(
    ClientRole Role, IReadOnlyList<Permission> Permissions, IReadOnlyList<string> OtherRoles, IReadOnlyList<ClientQuota> Quotas)
{
    public string Rights => string.Join(", ", Permissions.Select(Describe)
        .Concat(OtherRoles.Select(static role => $"role {KeyText.Name(role)}")).DefaultIfEmpty("no permissions")
        .Concat(Quotas.Select(Describe)));

    /// <summary>The prefixes that its own role may write.</summary>
    public IEnumerable<ByteString> WrittenPrefixes => Permissions
        .Where(static one => one.PermType != Permission.Types.Type.Read && IsPrefix(one)).Select(static one => one.Key);

    public void WriteTo(Utf8JsonWriter json, IEnumerable<ClientKey> keys)
    {
        json.WriteStartObject();
        json.WriteString("name", Role.Client);
        json.WriteStrings("roles", OtherRoles.Prepend(Role.Name));
        json.WriteObjects("permissions", Permissions, permission =>
        {
            json.WriteString("type", TypeOf(permission));
            json.WriteBase64String("key", permission.Key.Span);
            json.WriteBase64String("range_end", permission.RangeEnd.Span);
        });
        json.WriteObjects("quotas", Quotas, quota =>
        {
            json.WriteString("prefix", quota.Prefix);
            if (quota.Bytes is { } bytes)
                json.WriteNumber("bytes", bytes);
            if (quota.Keys is { } count)
                json.WriteNumber("keys", count);
        });
        json.WriteStartArray("keys");
        foreach (ClientKey key in keys)
        {
            var result = new JsonResult();
            KeyText.Write(result, key);
            json.WriteRawValue(result.ToString());
        }
        json.WriteEndArray();
        json.WriteEndObject();
    }

    private static string TypeOf(Permission permission) => permission.PermType.ToString().ToLowerInvariant();

    private static bool IsPrefix(Permission permission) => permission.RangeEnd == KeyRange.PrefixEnd(permission.Key);

    private static string Describe(ClientQuota quota)
    {
        string?[] limits =
            [quota.Bytes is { } bytes ? ByteCount.FormatExactly(bytes) : null, quota.Keys is { } keys ? Plural.Of(keys, "key") : null];
        return $"quota of {string.Join(" and ", limits.OfType<string>())} for {GoString.Quote(quota.Prefix)}";
    }

    private static string Describe(Permission permission)
    {
        string key = GoString.Quote(permission.Key.Span);
        string keys = permission.RangeEnd.IsEmpty ? $"key {key}"
            : permission.Key == KeyRange.All.Key && permission.RangeEnd == KeyRange.All.End ? "all keys"
            : IsPrefix(permission) ? $"prefix {key}"
            : $"from {key} to {GoString.Quote(permission.RangeEnd.Span)}";
        return $"{TypeOf(permission)} {keys}";
    }
}

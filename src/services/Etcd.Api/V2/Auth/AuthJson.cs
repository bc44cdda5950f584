using System.Buffers;
using System.Text.Json;
using Etcd.Foundation.GoText;

namespace Etcd.Api.V2.Auth;

/// <summary>Users and roles as JSON, in requests, answers and the store alike.</summary>
internal static class AuthJson
{
    /// <exception cref="JsonException">No JSON.</exception>
    /// <exception cref="FormatException">JSON of another shape.</exception>
    public static V2User ReadUser(ReadOnlySpan<byte> text)
    {
        using JsonDocument document = JsonBody.ParseFirst(text);
        JsonElement json = document.RootElement;
        return new V2User(
            JsonBody.Text(json, "user"), JsonBody.Text(json, "password"), JsonBody.Texts(json, "roles"), JsonBody.Texts(json, "grant"), JsonBody.Texts(json, "revoke"));
    }

    /// <inheritdoc cref="ReadUser"/>
    public static V2Role ReadRole(ReadOnlySpan<byte> text)
    {
        using JsonDocument document = JsonBody.ParseFirst(text);
        JsonElement json = document.RootElement;
        return new V2Role(
            JsonBody.Text(json, "role"), ReadPermissions(json, "permissions") ?? new V2Permissions(null, null), ReadPermissions(json, "grant"), ReadPermissions(json, "revoke"));
    }

    public static void WriteUser(IBufferWriter<byte> output, V2User user)
    {
        output.Write("{\"user\":"u8);
        GoJson.WriteString(output, user.Name);
        if (user.Password.Length > 0)
        {
            output.Write(",\"password\":"u8);
            GoJson.WriteString(output, user.Password);
        }
        output.Write(",\"roles\":"u8);
        JsonText.WriteList(output, user.Roles);
        WriteOptional(output, ",\"grant\":"u8, user.Grant);
        WriteOptional(output, ",\"revoke\":"u8, user.Revoke);
        output.Write("}"u8);
    }

    public static void WriteRole(IBufferWriter<byte> output, V2Role role)
    {
        output.Write("{\"role\":"u8);
        GoJson.WriteString(output, role.Name);
        WritePermissions(output, ",\"permissions\":"u8, role.Permissions);
        if (role.Grant is { } grant)
            WritePermissions(output, ",\"grant\":"u8, grant);
        if (role.Revoke is { } revoke)
            WritePermissions(output, ",\"revoke\":"u8, revoke);
        output.Write("}"u8);
    }

    /// <summary>A user with the contents of its roles, as lists and look-ups show it.</summary>
    public static void WriteUserWithRoles(IBufferWriter<byte> output, string name, IReadOnlyList<V2Role> roles)
    {
        output.Write("{\"user\":"u8);
        GoJson.WriteString(output, name);
        if (roles.Count > 0)
        {
            output.Write(",\"roles\":"u8);
            WriteAll(output, roles, WriteRole);
        }
        output.Write("}"u8);
    }

    /// <summary>A list; <c>null</c> if there is nothing in it, as Go prints a list that was never filled.</summary>
    public static void WriteAll<T>(IBufferWriter<byte> output, IReadOnlyList<T> items, Action<IBufferWriter<byte>, T> write)
    {
        if (items.Count == 0)
        {
            output.Write("null"u8);
            return;
        }
        for (int i = 0; i < items.Count; i++)
        {
            output.Write(i == 0 ? "["u8 : ","u8);
            write(output, items[i]);
        }
        output.Write("]"u8);
    }

    private static V2Permissions? ReadPermissions(JsonElement json, string name)
    {
        if (JsonBody.Member(json, name) is not { } permissions)
            return null;
        return JsonBody.Member(permissions, "kv") is { } keys
            ? new V2Permissions(JsonBody.Texts(keys, "read"), JsonBody.Texts(keys, "write"))
            : new V2Permissions(null, null);
    }

    private static void WriteOptional(IBufferWriter<byte> output, ReadOnlySpan<byte> name, IReadOnlyList<string>? texts)
    {
        if (texts is null or [])
            return;
        output.Write(name);
        JsonText.WriteList(output, texts);
    }

    private static void WritePermissions(IBufferWriter<byte> output, ReadOnlySpan<byte> name, V2Permissions permissions)
    {
        output.Write(name);
        output.Write("{\"kv\":{\"read\":"u8);
        JsonText.WriteList(output, permissions.Read);
        output.Write(",\"write\":"u8);
        JsonText.WriteList(output, permissions.Write);
        output.Write("}}"u8);
    }
}

using System.Buffers.Binary;
using System.Text;
using Etcd.Cli.Text;
using Etcd.Foundation;
using Etcd.Foundation.GoText;
using Etcd.Protocol.Auth;
using Etcd.Protocol.Kv;
using Etcd.Protocol.Leases;
using Etcd.Protocol.Wire;
using Etcd.Store.Backend;
using Google.Protobuf.Reflection;

namespace Etcdutl.Dumps;

/// <summary>One record of a bucket, told as etcdutl's <c>iterate-bucket</c> does.</summary>
internal static class RecordText
{
    /// <summary>Key and value as they are.</summary>
    public static string Raw(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) => $"key={GoString.Quote(key)}, value={GoString.Quote(value)}";

    /// <summary>What they mean.</summary>
    /// <exception cref="CorruptException">The key is not one of this bucket.</exception>
    /// <exception cref="Google.Protobuf.InvalidProtocolBufferException">Nor is the value.</exception>
    public static string Decoded(string bucket, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        switch (bucket)
        {
            case "key":
                Revision revision = RevisionKey.Parse(key, out bool isTombstone);
                KeyValue pair = KeyValue.Parser.ParseFrom(value);
                return $"rev={{Revision:{{Main:{revision.Main} Sub:{revision.Sub}}} tombstone:{(isTombstone ? "true" : "false")}}}, value=[key {GoString.Quote(pair.Key.Span)} | "
                    + $"val {GoString.Quote(pair.Value.Span)} | created {pair.CreateRevision} | mod {pair.ModRevision} | ver {pair.Version}]";
            case "lease" when key.Length == sizeof(long):
                Lease lease = Lease.Parser.ParseFrom(value);
                return $"lease ID={BinaryPrimitives.ReadInt64BigEndian(key):x16}, TTL={lease.TTL}s, remaining TTL={lease.RemainingTTL}s";
            case "auth":
                return $"key={GoString.Quote(key)}, value={(Number(value) is { } number ? $"{number}" : $"[{string.Join(' ', value.ToArray())}]")}";
            case "authRoles":
                Role role = Role.Parser.ParseFrom(value);
                return $"role={GoString.Quote(role.Name.Span)}, keyPermission=[{string.Join(' ', role.KeyPermission.Select(static permission => Tell(Permission.Descriptor, permission)))}]";
            case "authUsers":
                User user = UnknownFields.Parse(User.Parser, value);
                return $"user={GoString.Quote(user.Name.Span)}, roles=[{string.Join(' ', user.Roles.Select(GoString.Quote))}], option={(user.Options is null ? "<nil>" : Tell(UserAddOptions.Descriptor, user.Options))}";
            case "meta" when (key.SequenceEqual(BucketNames.ConsistentIndex) || key.SequenceEqual(BucketNames.Term)) && Number(value) is { } position:
                return $"key={GoString.Quote(key)}, value={position}";
            case "meta" when key.EndsWith("CompactRev"u8):
                Revision compacted = RevisionKey.Parse(value, out _);
                return $"key={GoString.Quote(key)}, value={{{compacted.Main} {compacted.Sub}}}";
            default:
                return Raw(key, value);
        }
    }

    /// <summary>The same as an object; the passwords' hashes are left out.</summary>
    /// <inheritdoc cref="Decoded"/>
    public static string Json(string bucket, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        var text = new StringBuilder($"{{\"bucket\":{GoJson.Quote(bucket)},");
        if (bucket == "key")
        {
            Revision revision = RevisionKey.Parse(key, out bool isTombstone);
            text.Append($"\"revision\":{revision.Main},\"sub\":{revision.Sub},\"deleted\":{(isTombstone ? "true" : "false")}");
        }
        else
        {
            text.Append($"\"key\":{MessageText.Base64(key)}");
        }
        MessageDescriptor? message = bucket switch { "key" => KeyValue.Descriptor, "lease" => Lease.Descriptor, "authRoles" => Role.Descriptor, "authUsers" => User.Descriptor, _ => null };
        if (message is not null)
            value = UnknownFields.Remove(value.ToArray(), message).Span;
        text.Append(message is null ? $",\"value\":{MessageText.Base64(value)}" : $",\"{(bucket == "key" ? "kv" : bucket == "lease" ? "lease" : bucket == "authRoles" ? "role" : "user")}\":{MessageText.Json(message, value.ToArray())}");
        return text.Append('}').ToString();
    }

    private static string Tell(MessageDescriptor type, Google.Protobuf.IMessage message) =>
        MessageText.Format(type, UnknownFields.Remove(Google.Protobuf.MessageExtensions.ToByteArray(message), type));

    private static ulong? Number(ReadOnlySpan<byte> value) => value.Length == sizeof(ulong) ? BinaryPrimitives.ReadUInt64BigEndian(value) : null;
}

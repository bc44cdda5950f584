using System.Buffers.Binary;
using Etcd.Foundation;
using Etcd.Protocol.Auth;
using Etcd.Protocol.Wire;
using Etcd.Store.Backend;
using Google.Protobuf;

namespace Etcd.Store.Auth;

/// <summary>How users, roles and the switch are stored in the buckets auth, authUsers and authRoles (docs/formats/disk.md#buckets,
/// #leases-users-and-roles).</summary>
internal static class AuthRecords
{
    private static readonly byte[] s_enabledKey = "authEnabled"u8.ToArray();
    private static readonly byte[] s_revisionKey = "authRevision"u8.ToArray();

    /// <exception cref="CorruptException">A record cannot be read.</exception>
    /// <exception cref="AmbiguousNameException">Two names cannot be told apart.</exception>
    public static AuthView Load(IBackend backend)
    {
        AuthView view = AuthView.Empty;
        try
        {
            return view.With(
                enabled: backend.Get(Bucket.Auth, s_enabledKey) is { Length: 1 } enabled && enabled.Span[0] == 1,
                revision: backend.Get(Bucket.Auth, s_revisionKey) is { Length: 8 } revision ? BinaryPrimitives.ReadUInt64BigEndian(revision.Span) : 0,
                users: view.Users.AddRange(ReadByName(backend, Bucket.AuthUsers, "user", User.Parser, static user => user.Name)),
                roles: view.Roles.AddRange(ReadByName(backend, Bucket.AuthRoles, "role", Role.Parser, static role => role.Name)
                    .Select(static role => KeyValuePair.Create(role.Key, new StoredRole(role.Value.Name, role.Value.KeyPermission)))));
        }
        catch (InvalidProtocolBufferException e)
        {
            throw new CorruptException("db", -1, $"a record of a user or role cannot be read: {e.Message}");
        }
    }

    public static void StoreEnabled(IBackend backend, bool enabled) =>
        backend.Put(Bucket.Auth, s_enabledKey, new byte[] { enabled ? (byte)1 : (byte)0 });

    public static void StoreRevision(IBackend backend, ulong revision)
    {
        byte[] value = new byte[8];
        BinaryPrimitives.WriteUInt64BigEndian(value, revision);
        backend.Put(Bucket.Auth, s_revisionKey, value);
    }

    public static void Store(IBackend backend, User user) => backend.Put(Bucket.AuthUsers, user.Name.Memory, user.ToByteArray());

    public static void Store(IBackend backend, StoredRole role) =>
        backend.Put(Bucket.AuthRoles, role.Name.Memory, new RoleRecord(role).Memory);

    public static void Delete(IBackend backend, User user) => backend.Delete(Bucket.AuthUsers, user.Name.Memory);

    public static void Delete(IBackend backend, StoredRole role) => backend.Delete(Bucket.AuthRoles, role.Name.Memory);

    private static Dictionary<string, T> ReadByName<T>(
        IBackend backend, Bucket bucket, string kind, MessageParser<T> parser, Func<T, ByteString> nameOf)
        where T : IMessage<T>, new()
    {
        var records = new Dictionary<string, T>(StringComparer.Ordinal);
        foreach (T record in backend.Scan(bucket).Select(pair => UnknownFields.Parse(parser, pair.Value.Span)))
        {
            if (!records.TryAdd(nameOf(record).ToStringUtf8(), record))
                throw new AmbiguousNameException(kind, nameOf(record));
        }
        return records;
    }
}

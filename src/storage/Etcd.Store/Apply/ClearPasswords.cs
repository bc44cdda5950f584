using Etcd.Protocol.Raft;
using Etcd.Protocol.Rpc;
using Etcd.Protocol.Wire;
using Etcd.Store.Auth;
using Google.Protobuf;

namespace Etcd.Store.Apply;

/// <summary>Finds the passwords that entries carry in clear text for Go's 3.4, and replaces them by their hashes.</summary>
public static class ClearPasswords
{
    public static bool AreIn(in Entry entry) => Read(entry) is not null;

    /// <summary>The entry without its password. Applying it stores the hash that a replay of the original does.</summary>
    public static Entry Remove(in Entry entry)
    {
        if (Read(entry) is not { } request)
            return entry;
        (ReadOnlyMemory<byte> data, ulong index) = (Known(entry), entry.Index);
        string HashOf(string name, string password, string hash)
        {
            RaftRequestFields fields = RaftRequestFields.Parse(data.Span);
            return hash.Length > 0 ? hash : Convert.ToBase64String(Bcrypt.Hash(
                PasswordText.Restore(password, data.Span[fields.Body]), Bcrypt.DefaultCost, AuthRequests.Salt(name, fields.Id, index)));
        }

        if (request.AuthUserAdd is { } add)
            (add.Password, add.HashedPassword) = ("", HashOf(add.Name, add.Password, add.HashedPassword));
        if (request.AuthUserChangePassword is { } change)
            (change.Password, change.HashedPassword) = ("", HashOf(change.Name, change.Password, change.HashedPassword));
        return entry with { Data = request.ToByteArray() };
    }

    /// <returns>Null unless the entry has a password.</returns>
    private static InternalRaftRequest? Read(in Entry entry)
    {
        if (entry.Type != EntryType.Normal || entry.Data.IsEmpty
            || (RequestKind)RaftRequestFields.Parse(entry.Data.Span).Variant
                is not (RequestKind.AuthUserAdd or RequestKind.AuthUserChangePassword))
        {
            return null;
        }
        try
        {
            InternalRaftRequest request = InternalRaftRequest.Parser.ParseFrom(Known(entry).Span);
            return (request.AuthUserAdd?.Password ?? request.AuthUserChangePassword?.Password) is { Length: > 0 } ? request : null;
        }
        catch (InvalidProtocolBufferException)
        {
            return null; // No etcd proposes such a request, and the state machine rejects it.
        }
    }

    private static ReadOnlyMemory<byte> Known(in Entry entry) => UnknownFields.Remove(entry.Data, InternalRaftRequest.Descriptor);
}

using System.Collections.Immutable;
using Etcd.Protocol.Auth;
using Google.Protobuf;

namespace Etcd.Store.Auth;

/// <summary>A role with its permissions. Immutable. A changed role shares the other permissions with the old one, so a change takes about
/// as long in a large role as in a small one.</summary>
public sealed class StoredRole
{
    internal StoredRole(ByteString name, IReadOnlyList<Permission> permissions)
        : this(name, [.. permissions], new Role { Name = name }.CalculateSize() + permissions.Sum(FieldBytes))
    {
    }

    private StoredRole(ByteString name, ImmutableList<Permission> permissions, int encodedBytes) =>
        (Name, KeyPermission, EncodedBytes) = (name, permissions, encodedBytes);

    public ByteString Name { get; }

    /// <summary>In byte-wise order of their keys. The messages are shared: do not change them.</summary>
    public ImmutableList<Permission> KeyPermission { get; }

    /// <summary>The size of <see cref="ToMessage"/>.</summary>
    public int EncodedBytes { get; }

    /// <summary>The permissions whose range begins at a key.</summary>
    public IReadOnlyList<Permission> PermissionsAt(ByteString key) =>
        Find(key) is var (start, end) ? KeyPermission.GetRange(start, end - start) : [];

    public Role ToMessage() => new() { Name = Name, KeyPermission = { KeyPermission } };

    public override string ToString() => ToMessage().ToString();

    internal StoredRole Grant(Permission wanted)
    {
        var granted = new Permission { PermType = wanted.PermType, Key = wanted.Key, RangeEnd = wanted.RangeEnd };
        (int start, int end) = Find(granted.Key);
        // Compat: only the first of several ranges with this key can be the one that is replaced. Another one that is
        // equal to the new range stays, so that both count; members must agree on that.
        return start < end && KeyPermission[start].RangeEnd == granted.RangeEnd
            ? Without(start).With(start, granted)
            : With(end, granted);
    }

    /// <returns>This role if it has no such permission.</returns>
    internal StoredRole Revoke(ByteString key, ByteString rangeEnd)
    {
        StoredRole rest = this;
        (int start, int end) = Find(key);
        for (int i = end - 1; i >= start; i--)
            rest = KeyPermission[i].RangeEnd == rangeEnd ? rest.Without(i) : rest;
        return rest;
    }

    private static int FieldBytes(Permission permission) =>
        CodedOutputStream.ComputeTagSize(Role.KeyPermissionFieldNumber) + CodedOutputStream.ComputeMessageSize(permission);

    private StoredRole With(int index, Permission added) => new(Name, KeyPermission.Insert(index, added), EncodedBytes + FieldBytes(added));

    private StoredRole Without(int index) => new(Name, KeyPermission.RemoveAt(index), EncodedBytes - FieldBytes(KeyPermission[index]));

    private (int Start, int End) Find(ByteString key)
    {
        int start = 0, end = KeyPermission.Count;
        while (start < end)
        {
            int middle = (start + end) / 2;
            (start, end) = KeyPermission[middle].Key.Span.SequenceCompareTo(key.Span) < 0 ? (middle + 1, end) : (start, middle);
        }
        while (end < KeyPermission.Count && KeyPermission[end].Key == key)
            end++;
        return (start, end);
    }
}

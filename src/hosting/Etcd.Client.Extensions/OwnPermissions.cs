using Etcd.Client.Connections;
using Etcd.Grpc.Client;
using Etcd.Protocol.Auth;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Google.Protobuf;

namespace Etcd.Client.Extensions;

/// <summary>The roles and permissions of a client's user. Every user may read its own.</summary>
internal sealed record OwnPermissions(string User, IReadOnlyList<string> Roles, IReadOnlyList<Permission> Permissions)
{
    /// <summary>It has rights to the maintenance calls, and to no key.</summary>
    public bool IsMonitor => Roles.Contains("etcd:monitor", StringComparer.Ordinal);

    /// <returns>Null if the client does not know as which user the cluster sees it.</returns>
    public static async Task<OwnPermissions?> ReadAsync(EtcdClient client, CallOptions options, CancellationToken cancellationToken)
    {
        if (client.FindUserName() is not { } name)
            return null;
        try
        {
            AuthUserGetResponse user = await client.Invoker.SendAsync(
                AuthMethods.UserGet, new AuthUserGetRequest { Name = name }, options, cancellationToken).ConfigureAwait(false);
            AuthRoleGetResponse[] roles = await Task.WhenAll(user.Roles.Select(role => client.Invoker.SendAsync(
                AuthMethods.RoleGet, new AuthRoleGetRequest { Role = role }, options, cancellationToken))).ConfigureAwait(false);
            return new OwnPermissions(name, user.Roles, [.. roles.SelectMany(static role => role.Perm)]);
        }
        catch (EtcdClientException problem) when (problem.Is(EtcdError.PermissionDenied))
        {
            return null; // A proxy has called with its own certificate.
        }
    }

    /// <summary>A key with this prefix that the user may read, or else one that it may write; null if there is none.</summary>
    public ByteString? FindKey(ByteString prefix) => Permissions
        .OrderBy(static permission => permission.PermType == Permission.Types.Type.Write)
        .Select(permission => FirstKey(permission, prefix)).FirstOrDefault(static key => key is not null);

    private static ByteString? FirstKey(Permission permission, ByteString prefix)
    {
        if (permission.Key.Span.StartsWith(prefix.Span))
            return permission.Key.IsEmpty ? KeyRange.All.Key : permission.Key;
        ReadOnlySpan<byte> end = permission.RangeEnd.Span;
        bool hasPrefix = permission.Key.Span.SequenceCompareTo(prefix.Span) < 0 && (end is [0] || end.SequenceCompareTo(prefix.Span) > 0);
        return hasPrefix ? prefix : null;
    }
}

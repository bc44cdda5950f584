using System.Buffers.Text;
using Etcd.Protocol.Auth;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Server;
using Etcd.Store.Apply;
using Etcd.Store.Auth;
using Etcd.Store.Membership;

namespace Etcd.Api.Services;

/// <summary>Keeps requests about users and roles out of the log if one release of etcd would apply them and another would not. The
/// members' auth revisions would differ afterwards, and some would drop writes that others acknowledge.</summary>
internal sealed class DisputedRequests(IMember member)
{
    private static readonly EtcdError s_hashBesideV34 = new(
        StatusCode.FailedPrecondition,
        "etcdserver: a member that runs etcd 3.4 ignores hashedPassword and would set an empty password; send the password itself");

    /// <summary>Go sorts up to this many items in a stable way.</summary>
    private const int MaxStablySorted = 12;

    private static readonly EtcdError s_ambiguousGrant = new(
        StatusCode.FailedPrecondition,
        "etcdserver: Go's members may add this permission instead of changing the role's present one; revoke that, then grant it");

    /// <summary>Etcd 3.4.23 accepts any range, and crashes without a permission. All releases crash at an overlong name.</summary>
    public EtcdError? Check(RequestKind kind, ReadOnlySpan<byte> request) => kind switch
    {
        RequestKind.AuthRoleGrantPermission => CheckGrant(AuthRoleGrantPermissionRequest.Parser.ParseFrom(request)),
        RequestKind.AuthRoleAdd => AuthStore.ValidateName(AuthRoleAddRequest.Parser.ParseFrom(request).Name),
        _ => null,
    };

    /// <summary>Checks a hash that the client has made, or the lack of one. Unlike .NET, Go allows no spaces or tabs in base64.</summary>
    public EtcdError? CheckHash(string hash) =>
        !Base64.IsValid(hash) || hash.AsSpan().ContainsAny(' ', '\t') ? EtcdError.PasswordForNoPasswordUser
        : member.MayHaveGoBefore(ClusterVersion.V35) ? s_hashBesideV34 : null;

    /// <summary>A grant changes a permission only if that is the first with its key. In a large role, Go's members may have them in
    /// another order, so some members would keep a right that others lose.</summary>
    private EtcdError? CheckGrant(AuthRoleGrantPermissionRequest request)
    {
        if (AuthStore.Validate(request.Perm) is { } malformed)
            return malformed;
        if (member.Auth.Current.Roles.GetValueOrDefault(request.Name) is not { KeyPermission.Count: > MaxStablySorted } role)
            return null;
        IReadOnlyList<Permission> alike = role.PermissionsAt(request.Perm.Key);
        bool takesRight = request.Perm.PermType != Permission.Types.Type.Readwrite
            && alike.Any(each => each.RangeEnd == request.Perm.RangeEnd && each.PermType != request.Perm.PermType);
        bool mayHaveGo = member.MayHaveGoBefore(ClusterVersion.V37) || member.HasGoMember;
        return alike.Count > 1 && takesRight && mayHaveGo ? s_ambiguousGrant : null;
    }
}

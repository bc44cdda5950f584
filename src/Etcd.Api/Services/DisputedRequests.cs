using System.Buffers.Text;
using System.Text;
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

    /// <summary>Etcd 3.4.23 accepts any range, and crashes without a permission. All releases crash at an overlong name.</summary>
    public static EtcdError? Check(RequestKind kind, ReadOnlySpan<byte> request) => kind switch
    {
        RequestKind.AuthRoleGrantPermission => AuthStore.Validate(AuthRoleGrantPermissionRequest.Parser.ParseFrom(request).Perm),
        RequestKind.AuthRoleAdd => AuthStore.ValidateName(AuthRoleAddRequest.Parser.ParseFrom(request).Name),
        _ => null,
    };

    /// <summary>Checks a password that enters the log in clear text. Some builds of 3.4 shorten a long one, and others reject it.</summary>
    public static EtcdError? CheckPassword(string password) =>
        Encoding.UTF8.GetByteCount(password) > Bcrypt.MaxPasswordBytes ? EtcdError.PasswordTooLong : null;

    /// <summary>Checks a hash that the client has made, or the lack of one. Unlike .NET, Go allows no spaces or tabs in base64.</summary>
    public EtcdError? CheckHash(string hash) =>
        !Base64.IsValid(hash) || hash.AsSpan().ContainsAny(' ', '\t') ? EtcdError.PasswordForNoPasswordUser
        : member.MayHaveGoBefore(ClusterVersion.V35) ? s_hashBesideV34 : null;
}

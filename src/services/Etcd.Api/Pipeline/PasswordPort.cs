using Etcd.Grpc.Server;
using Etcd.Protocol.Errors;
using Etcd.Store.Auth;

namespace Etcd.Api.Pipeline;

/// <summary>The rule of the ports that only a login protects (docs/adr/0077-passwords-have-their-own-ports.md). Elsewhere, a caller may do
/// everything while authentication is off. At these ports it may do nothing, also in a call that began earlier.</summary>
public static class PasswordPort
{
    public static EtcdError Closed { get; } = new(
        StatusCode.PermissionDenied, "this port is closed while authentication is off; in a member's pod, run: etcdctl auth enable");

    /// <param name="view">The same state by which the caller's rights are checked.</param>
    internal static EtcdError? Check(Call call, AuthView view) => !view.Enabled && call.Connection.NeedsAuthentication ? Closed : null;
}

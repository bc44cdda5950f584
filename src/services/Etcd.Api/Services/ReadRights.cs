using Etcd.Api.Pipeline;
using Etcd.Grpc.Server;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Wire;
using Etcd.Server;
using Etcd.Store.Apply;
using Etcd.Store.Auth;

namespace Etcd.Api.Services;

/// <summary>Judges a read again when users, roles or the switch have changed between its check and its data. The data may be from after
/// the change, so the former rights must not release it. A caller who still has the right is served.</summary>
internal static class ReadRights
{
    /// <param name="kind">A range, or a transaction that only reads.</param>
    /// <returns>The denial. It is never thrown, because the caller has a reply to dispose of.</returns>
    public static async ValueTask<EtcdError?> RecheckAsync(
        IMember member, Callers callers, ServerCall call, RequestOpKind kind, ReadOnlyMemory<byte> request)
    {
        AuthView view = member.Auth.Current;
        if (!view.Enabled)
            return PasswordPort.Check(call, view);
        try
        {
            Identity identity = await callers.ResolveAsync(call, view);
            return kind == RequestOpKind.Range
                ? KeyPermissions.CheckRange(view, identity, request.Span)
                : KeyPermissions.CheckTxn(view, identity, request.Span, member.Leases);
        }
        catch (EtcdException rejection)
        {
            return rejection.Error;
        }
        catch (OperationCanceledException)
        {
            return EtcdError.DeadlineExceeded;
        }
    }
}

using Etcd.Api.Pipeline;
using Etcd.Api.Watching;
using Etcd.Grpc.Server;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Server;
using Etcd.Store.Apply;
using Etcd.Store.Auth;
using Google.Protobuf;

namespace Etcd.Api.Recipes;

/// <summary>The lease of a lock or candidacy: the client's own, or one of 60 seconds that is renewed while the call runs
/// and its caller has the right to that.</summary>
internal sealed class CallSession : IAsyncDisposable
{
    private const long TtlSeconds = 60;
    private static readonly TimeSpan s_renewInterval = TimeSpan.FromSeconds(TtlSeconds / 3.0), s_retryInterval = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource _ending = new();
    private Task _renewing = Task.CompletedTask;

    /// <summary>Null until the caller has been found with authentication on.</summary>
    private WatchOwner? _owner;

    private CallSession(long leaseId) => LeaseId = leaseId;

    public long LeaseId { get; }

    /// <param name="leaseId">The client's lease; 0 if it has none.</param>
    public static async ValueTask<CallSession> OpenAsync(IMember member, Callers callers, ServerCall call, long leaseId, TimeProvider clock)
    {
        if (leaseId != 0)
            return new CallSession(leaseId);
        Identified caller = await WatchOwner.IdentifyAsync(member, callers, call);
        // The lease would outlive the rejected put of its key.
        if (member.Auth.Current.OnlyMonitors(call.Caller?.Name ?? ""))
            throw new EtcdException(EtcdError.PermissionDenied);
        var grant = new LeaseGrantRequest { ID = member.NextLeaseId(), TTL = TtlSeconds };
        ApplyResult granted = await callers.ProposeAsync(call, RequestKind.LeaseGrant, grant.ToByteArray());
        if (granted.Error is { } refusal)
            throw new EtcdException(refusal);
        var session = new CallSession(grant.ID) { _owner = caller.Owner };
        session._renewing = session.RenewAsync(member, callers, call, clock);
        return session;
    }

    public async ValueTask DisposeAsync()
    {
        _ending.Cancel();
        await _renewing;
        _ending.Dispose();
    }

    /// <summary>Asks for the right that a keep-alive needs. Like a watch, the session outlasts its token, but not its password.</summary>
    private async ValueTask<bool> MayRenewAsync(IMember member, Callers callers, ServerCall call)
    {
        if (_owner is null && await WatchOwner.IdentifyAsync(member, callers, call) is { IsOutdated: false } caller)
            _owner = caller.Owner;
        AuthView view = member.Auth.Current;
        return !view.Enabled ? PasswordPort.Check(call, view) is null
            : _owner is { } owner && !owner.HasNewPassword(view)
                && KeyPermissions.CheckLease(view, owner.In(view), LeaseId, member.Leases) is null;
    }

    private async Task RenewAsync(IMember member, Callers callers, ServerCall call, TimeProvider clock)
    {
        for (TimeSpan pause = s_renewInterval; ;)
        {
            try
            {
                await Task.Delay(pause, clock, _ending.Token);
                if (await MayRenewAsync(member, callers, call))
                    await member.RenewLeaseAsync(LeaseId, _ending.Token);
                pause = s_renewInterval;
            }
            catch (OperationCanceledException)
            {
                return; // The call is over.
            }
            catch (EtcdException failure)
            {
                // There may be no leader for a while. If the lease expires, the caller learns it from the queue.
                pause = failure.Error == EtcdError.LeaseNotFound ? Timeout.InfiniteTimeSpan : s_retryInterval;
            }
        }
    }
}

using Etcd.Api.Pipeline;
using Etcd.Grpc.Server;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Server;
using Etcd.Store.Apply;
using Google.Protobuf;

namespace Etcd.Api.Recipes;

/// <summary>The lease of a lock or candidacy: the client's own, or one of 60 seconds that is renewed while the call runs
/// and expires after it.</summary>
internal sealed class CallSession : IAsyncDisposable
{
    private const long TtlSeconds = 60;
    private static readonly TimeSpan s_renewInterval = TimeSpan.FromSeconds(TtlSeconds / 3.0), s_retryInterval = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource _ending = new();
    private Task _renewing = Task.CompletedTask;

    private CallSession(long leaseId) => LeaseId = leaseId;

    public long LeaseId { get; }

    /// <param name="leaseId">The client's lease; 0 if it has none.</param>
    public static async ValueTask<CallSession> OpenAsync(IMember member, Callers callers, ServerCall call, long leaseId, TimeProvider clock)
    {
        if (leaseId != 0)
            return new CallSession(leaseId);
        var grant = new LeaseGrantRequest { ID = member.NextLeaseId(), TTL = TtlSeconds };
        ApplyResult granted = await callers.ProposeAsync(call, RequestKind.LeaseGrant, grant.ToByteArray());
        if (granted.Error is { } refusal)
            throw new EtcdException(refusal);
        var session = new CallSession(grant.ID);
        session._renewing = session.RenewAsync(member, clock);
        return session;
    }

    public async ValueTask DisposeAsync()
    {
        _ending.Cancel();
        await _renewing;
        _ending.Dispose();
    }

    private async Task RenewAsync(IMember member, TimeProvider clock)
    {
        for (TimeSpan pause = s_renewInterval; ;)
        {
            try
            {
                await Task.Delay(pause, clock, _ending.Token);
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

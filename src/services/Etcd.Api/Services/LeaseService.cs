using System.Buffers;
using Etcd.Api.Pipeline;
using Etcd.Api.Records;
using Etcd.Api.Sharing;
using Etcd.Audit.Records;
using Etcd.Grpc;
using Etcd.Grpc.Server;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Protocol.Wire;
using Etcd.Server;
using Etcd.Store.Apply;
using Etcd.Store.Auth;
using Google.Protobuf;
using LeaseStatus = Etcd.Protocol.Rpc.LeaseStatus;

namespace Etcd.Api.Services;

/// <summary>etcdserverpb.Lease (docs/formats/api.md#leases).</summary>
internal sealed class LeaseService(IMember member, Rights rights, Callers callers, ResponseHeaders headers, WriteGate gate, ApiMetrics metrics)
{
    private const string Service = "etcdserverpb.Lease";
    private const long MaxTtlSeconds = 9_000_000_000;
    private const long ListedLeaseBytes = 128;

    public CallAudit? Audit { get; init; }

    public IEnumerable<Rpc> Routes =>
    [
        new(Service, "LeaseGrant", GrantAsync) { Right = rights.LeaseHolder, Cost = Costs.Small, Verb = Verbs.LeaseGrant },
        new(Service, "LeaseRevoke", RevokeAsync) { Right = rights.LeaseHolder, Cost = Costs.Small, Verb = Verbs.LeaseRevoke },
        new(Service, "LeaseKeepAlive", KeepAliveAsync, MethodKind.BidiStreaming)
        {
            Right = Rights.PerMessage,
            Cost = Costs.Small,
            Verb = Verbs.LeaseKeepAlive,
            RenewsLeases = true,
        },
        new(Service, "LeaseTimeToLive", call => TimeToLiveAsync(call, isRepeated: false))
        {
            Right = rights.User,
            Cost = Costs.Whole(KeyBytes),
            Verb = Verbs.LeaseGet,
        },
        new(Service, "LeaseLeases", ListAsync)
        {
            Right = rights.User,
            Cost = Costs.Whole(_ => member.Leases.Count * ListedLeaseBytes),
            Verb = Verbs.LeaseList,
        },
    ];

    private bool CanCatchUp => member.AppliedIndex < member.CommittedIndex && member.HasLeader;

    private async ValueTask<GrpcStatus> GrantAsync(ServerCall call)
    {
        if (gate.Check(call, kind: null, request: [], RequestCost.LeaseGrant, out List<Claim>? claims) is { } full)
            return full;
        LeaseGrantRequest request = call.Parse(LeaseGrantRequest.Parser);
        if (request.TTL > MaxTtlSeconds)
            return EtcdError.LeaseTtlTooLarge;
        // The entry carries the granted TTL, so a member or a restore with a shorter election timeout does not grant less.
        request.TTL = Math.Max(request.TTL, member.MinimumLeaseSeconds);
        if (request.ID == 0)
            request.ID = member.NextLeaseId();
        return headers.Reply(call, await gate.GrantAsync(call, request, claims));
    }

    private async ValueTask<GrpcStatus> RevokeAsync(ServerCall call)
    {
        LeaseRevokeRequest request = call.Parse(LeaseRevokeRequest.Parser);
        await RequireLeaseKeysAsync(call, request.ID, write: true);
        return headers.Reply(call, await callers.ProposeAsync(call, RequestKind.LeaseRevoke, request));
    }

    private async ValueTask<GrpcStatus> KeepAliveAsync(ServerCall call)
    {
        try
        {
            return await RenewAllAsync(call);
        }
        catch (RpcException)
        {
            metrics.StreamFailures.With("receive", "lease-keepalive").Increment();
            throw;
        }
    }

    /// <exception cref="RpcException">What the client sends is not a message.</exception>
    private ValueTask<GrpcStatus> RenewAllAsync(ServerCall call)
    {
        Right mayRenew = rights.Legacy.ForRenewal(async _ =>
        {
            await RequireLeaseKeysAsync(call, call.Parse(LeaseKeepAliveRequest.Parser).ID, write: true);
            return null;
        });
        return new OverlappingRequests<LeaseKeepAliveResponse>(call, BeginAsync, call.WriteMessage, () => member.RenewsInBatches)
            .ServeAsync();

        async ValueTask<Task<LeaseKeepAliveResponse>> BeginAsync()
        {
            LeaseKeepAliveRequest request = call.Parse(LeaseKeepAliveRequest.Parser);
            EtcdError? denial = member.Auth.Current.Enabled ? await mayRenew(call) : null;
            return (denial ?? PasswordPort.Check(call, member.Auth.Current)) is { } error
                ? throw new EtcdException(error)
                : RenewAsync(request.ID, call.CancellationToken);
        }
    }

    private async Task<LeaseKeepAliveResponse> RenewAsync(long leaseId, CancellationToken cancellationToken)
    {
        // Compat: the header shows the revision from before the renewal.
        var response = new LeaseKeepAliveResponse { Header = headers.Create(), ID = leaseId };
        response.TTL = await member.RenewLeaseAsync(leaseId, cancellationToken);
        return response;
    }

    private long KeyBytes(Call call) =>
        ((ServerCall)call).Parse(LeaseTimeToLiveRequest.Parser) is { Keys: true } request ? member.Leases.KeyBytesOf(request.ID) : 0;

    private async ValueTask<GrpcStatus> TimeToLiveAsync(ServerCall call, bool isRepeated)
    {
        LeaseTimeToLiveRequest request = call.Parse(LeaseTimeToLiveRequest.Parser);
        if (request.Keys)
            await RequireLeaseKeysAsync(call, request.ID, write: false);
        Store.Lease.LeaseStatus? found = await member.LeaseTimeToLiveAsync(request.ID, request.Keys, call.CancellationToken);
        if (found is { Keys: [_, ..] shown })
        {
            // The keys are the leader's, so they are checked once more, against rights that are at least as new.
            await member.ReadBarrierAsync(call.CancellationToken);
            AuthView view = member.Auth.Current;
            // The key that is denied may have left the lease since, so the call begins again with the lease's present keys.
            if (view.CheckReadEach(await callers.ResolveAsync(call, view), shown) is { } refusal)
                return isRepeated ? refusal : await TimeToLiveAsync(call, isRepeated: true);
        }
        if (Audit is not null && found is { Keys: [_, ..] keys } && await Audit.RecordShownAsync(call, Verbs.LeaseGet, keys) is { } failure)
            return failure;
        var response = new LeaseTimeToLiveResponse { Header = headers.Create(), ID = request.ID, TTL = -1 };
        if (found is { } lease)
            (response.TTL, response.GrantedTTL) = (lease.RemainingSeconds, lease.GrantedSeconds);
        WriteWithKeys(call, response, found?.Keys ?? []);
        return GrpcStatus.Ok;
    }

    /// <summary>Appends the keys, which are the last field, without the object that protobuf's message needs for each.</summary>
    private static void WriteWithKeys(ServerCall call, LeaseTimeToLiveResponse response, IReadOnlyList<ReadOnlyMemory<byte>> keys)
    {
        const int Field = LeaseTimeToLiveResponse.KeysFieldNumber;
        int keyBytes = keys.Sum(static key => WireWriter.BytesFieldSize(Field, key.Length));
        IBufferWriter<byte> output = call.StartMessage(response.CalculateSize() + keyBytes);
        response.WriteTo(output);
        foreach (ReadOnlyMemory<byte> key in keys)
        {
            var writer = new WireWriter(output.GetSpan(WireWriter.BytesFieldSize(Field, key.Length)));
            writer.WriteField(Field, key.Span);
            output.Advance(writer.BytesWritten);
        }
    }

    private async ValueTask<GrpcStatus> ListAsync(ServerCall call)
    {
        // As in Go's etcd, the list needs no quorum. Only a member that knows that it lags catches up first.
        if (CanCatchUp)
            await member.ReadBarrierAsync(call.CancellationToken);
        AuthView view = member.Auth.Current;
        Identity identity = await callers.ResolveAsync(call, view);
        long[] leases = member.Leases.List();
        foreach (long id in view.CheckMonitor(identity) is null ? [] : leases)
            RequireLeaseKeys(view, identity, id, write: false);
        var response = new LeaseLeasesResponse { Header = headers.Create() };
        response.Leases.AddRange(leases.Select(static id => new LeaseStatus { ID = id }));
        call.WriteMessage(response);
        return GrpcStatus.Ok;
    }

    /// <summary>Authentication on: some user, who must have the right to every key that hangs on the lease.</summary>
    private async ValueTask RequireLeaseKeysAsync(ServerCall call, long leaseId, bool write, bool hasCaughtUp = false)
    {
        if (member.Auth.Current is not { Enabled: true } view)
            return;
        Identity identity = await callers.ResolveAsync(call, view);
        try
        {
            RequireLeaseKeys(view, identity.UserName.Length > 0 ? identity : throw new EtcdException(EtcdError.UserEmpty), leaseId, write);
        }
        catch (EtcdException denial) when (denial.Error == EtcdError.PermissionDenied && !hasCaughtUp && CanCatchUp)
        {
            // While a snapshot is being installed, the leases and the rights are of two different states.
            await member.ReadBarrierAsync(call.CancellationToken);
            await RequireLeaseKeysAsync(call, leaseId, write, hasCaughtUp: true);
        }
    }

    private void RequireLeaseKeys(AuthView view, Identity identity, long leaseId, bool write)
    {
        if (KeyPermissions.CheckLease(view, identity, leaseId, member.Leases, write) is { } refusal)
            throw new EtcdException(refusal);
        if (write && view.OnlyMonitors(identity.UserName))
            throw new EtcdException(EtcdError.PermissionDenied);
    }
}

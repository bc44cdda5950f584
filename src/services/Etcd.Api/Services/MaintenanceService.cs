using Etcd.Api.Pipeline;
using Etcd.Audit.Records;
using Etcd.Cryptography;
using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Grpc;
using Etcd.Grpc.Server;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Protocol.Wire;
using Etcd.Server;
using Etcd.Store.Apply;
using Etcd.Store.AtRest;
using Etcd.Store.Backend;
using Etcd.Store.Membership;
using Etcd.Store.Mvcc;
using Google.Protobuf;

namespace Etcd.Api.Services;

/// <summary>etcdserverpb.Maintenance (docs/formats/api.md#maintenance).</summary>
internal sealed class MaintenanceService(
    IMember member, Rights rights, Callers callers, ResponseHeaders headers, ApiMetrics metrics, TimeProvider clock, Logger log)
{
    private const string Service = "etcdserverpb.Maintenance";
    private const int SnapshotChunkBytes = 32 * 1024, SnapshotBlockBytes = 16 * SnapshotChunkBytes;
    private const long DefaultQuotaBytes = 2L << 30;

    public IEnumerable<Rpc> Routes =>
    [
        new(Service, "Alarm", AlarmAsync)
        {
            Right = call => Reads((ServerCall)call) ? rights.User(call) : rights.RootForChange(call),
            Cost = Costs.Small,
            Verb = Verbs.AlarmChange,
            VerbOfRequest = VerbOfAlarm,
        },
        // Only when ready: kubeadm and scripts take a response for proof that the member has joined.
        new(Service, "Status", StatusAsync) { Right = rights.User, Cost = Costs.Small, Verb = Verbs.Status, OnLearners = true },
        new(Service, "Defragment", WithDiskErrors(DefragmentAsync))
        {
            Right = rights.Root, Cost = Costs.Small, Verb = Verbs.Defragment, OnStandbys = true,
        },
        new(Service, "Hash", HashAsync) { Right = rights.Root, Cost = Costs.Small, Verb = Verbs.Hash },
        new(Service, "HashKV", HashKvAsync)
        {
            Right = rights.Root, Cost = Costs.Small, Verb = Verbs.Hash, From = Readiness.HasData, OnStandbys = true,
        },
        new(Service, "Snapshot", WithDiskErrors(SnapshotAsync), MethodKind.ServerStreaming)
        {
            Right = rights.Root, Cost = Costs.Small, Verb = Verbs.Snapshot, From = Readiness.HasData, OnLearners = true,
            EndsByItself = true,
        },
        new(Service, "MoveLeader", MoveLeaderAsync) { Right = rights.Root, Cost = Costs.Small, Verb = Verbs.MoveLeader },
        new(Service, "Downgrade", DowngradeAsync) { Right = rights.RootAfterCatchingUp, Cost = Costs.Small, Verb = Verbs.Downgrade },
    ];

    /// <summary>For a call that works on the database's file. The transport would take its error for a client that has gone.</summary>
    private static GrpcHandler WithDiskErrors(GrpcHandler handler) => async call =>
    {
        try
        {
            return await handler(call);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            string fix = DiskErrors.SimpleFixFor(failure, "the member's disk")
                ?? "check the member's disk, and the permissions of its data directory";
            // Compat: Go's etcd sends the system's error with this code, which clients do not retry.
            return new GrpcStatus(StatusCode.Unknown, $"{failure.Message}; {fix}");
        }
    };

    private static bool Reads(ServerCall call) => call.Parse(AlarmRequest.Parser).Action == AlarmRequest.Types.AlarmAction.Get;

    private static Verb VerbOfAlarm(Call call)
    {
        try
        {
            return Reads((ServerCall)call) ? Verbs.AlarmList : Verbs.AlarmChange;
        }
        catch (RpcException)
        {
            return Verbs.AlarmChange;
        }
    }

    private async ValueTask<GrpcStatus> AlarmAsync(ServerCall call)
    {
        AlarmRequest request = call.Parse(AlarmRequest.Parser);
        // Every version of the Go server dies when it applies an unknown action; we never let one into the log.
        if (!Enum.IsDefined(request.Action) || !Enum.IsDefined(request.Alarm))
            return new GrpcStatus(StatusCode.InvalidArgument, $"etcdserver: unknown alarm request (action {(int)request.Action}, alarm {(int)request.Alarm})");
        if (!Reads(call) && request.Alarm == AlarmType.None)
        {
            // It changes nothing, and etcd 3.4 dies when it applies one.
            call.WriteMessage(new AlarmResponse { Header = headers.Create() });
            return GrpcStatus.Ok;
        }
        return headers.Reply(call, await callers.ProposeAsync(call, RequestKind.Alarm, request));
    }

    private ValueTask<GrpcStatus> StatusAsync(ServerCall call)
    {
        ClusterView cluster = member.Cluster.Current;
        var response = new StatusResponse
        {
            Header = headers.Create(),
            Version = MemberOptions.ServerVersion,
            DbSize = member.Backend.SizeBytes,
            DbSizeInUse = member.Backend.SizeInUseBytes,
            DbSizeQuota = member.Backend.QuotaBytes == long.MaxValue ? DefaultQuotaBytes : member.Backend.QuotaBytes,
            Leader = member.LeaderId,
            RaftIndex = member.CommittedIndex,
            RaftAppliedIndex = member.AppliedIndex,
            RaftTerm = member.RaftTerm,
            IsLearner = cluster.Find(member.MemberId)?.IsLearner ?? false,
            StorageVersion = MemberVersions.Storage(member),
            DowngradeInfo = new Protocol.Rpc.DowngradeInfo { Enabled = cluster.Downgrade.Enabled, TargetVersion = cluster.Downgrade.TargetVersion },
        };
        if (response.Leader == 0)
            response.Errors.Add(EtcdError.NoLeader.Message);
        response.Errors.AddRange(member.Alarms.Get(AlarmType.None).Select(static alarm => $"memberID:{alarm.MemberID} alarm:{AlarmNames.Of(alarm.Alarm)}"));
        call.WriteMessage(response);
        return ValueTask.FromResult(GrpcStatus.Ok);
    }

    private async ValueTask<GrpcStatus> DefragmentAsync(ServerCall call)
    {
        await member.DefragmentAsync(call.CancellationToken);
        call.WriteMessage(new DefragmentResponse());
        return GrpcStatus.Ok;
    }

    private async ValueTask<GrpcStatus> HashAsync(ServerCall call)
    {
        long began = clock.GetTimestamp();
        await ScanThreads.Enter(call);
        uint hash = member.Backend.Hash();
        metrics.Hash.Observe(clock.GetElapsedTime(began));
        call.WriteMessage(new HashResponse { Header = headers.Create(), Hash = hash });
        return GrpcStatus.Ok;
    }

    private async ValueTask<GrpcStatus> HashKvAsync(ServerCall call)
    {
        HashKVRequest request = call.Parse(HashKVRequest.Parser);
        long began = clock.GetTimestamp();
        await ScanThreads.Enter(call);
        EtcdError? refusal = member.Kv.HashKv(request.Revision, out KeyValueHash hash, call.CancellationToken);
        metrics.HashByRevision.Observe(clock.GetElapsedTime(began));
        if (refusal is not null)
            return refusal;
        call.WriteMessage(new HashKVResponse
        {
            Header = headers.Create(),
            Hash = hash.Hash,
            CompactRevision = hash.CompactRevision,
            HashRevision = hash.Revision,
        });
        return GrpcStatus.Ok;
    }

    private async ValueTask<GrpcStatus> SnapshotAsync(ServerCall call)
    {
        await ScanThreads.Enter(call); // Opening waits for a commit.
        using BackendSnapshot snapshot = member.Backend.OpenSnapshot();
        V2Appendix? v2 = member.V2.HasUserData ? new(member.V2.Capture(), snapshot.ConsistentIndex, snapshot.Key) : null;
        await Task.Yield();
        string? warning = FindSnapshotWarning();
        Digest sha = Digest.StartSha256();
        string version = MemberVersions.Storage(member);
        long total = snapshot.Length + (v2?.Length ?? 0), remaining = total, began = clock.GetTimestamp();
        log.Info("sending database snapshot to client", ("total-bytes", total), ("storage-version", version));
        foreach (ReadOnlyMemory<byte> block in BlocksOf(snapshot, v2))
        {
            // The hash takes longer than sending, so they run side by side.
            Task hashing = AppendAsync(sha, block);
            for (int start = 0; start < block.Length; start += SnapshotChunkBytes)
            {
                ByteString blob = UnsafeByteOperations.UnsafeWrap(block.Slice(start, Math.Min(SnapshotChunkBytes, block.Length - start)));
                remaining -= blob.Length;
                call.WriteMessage(new SnapshotResponse { RemainingBytes = (ulong)remaining, Blob = blob, Version = version });
                await call.FlushAsync();
            }
            await hashing;
        }
        var last = new SnapshotResponse { Blob = ByteString.CopyFrom(sha.Finish()), Version = version };
        if (warning is not null)
        {
            log.Warn(warning);
            SnapshotWarnings.Add(last, warning);
        }
        call.WriteMessage(last);
        log.Info("successfully sent database snapshot to client", ("total-bytes", total), ("took", clock.GetElapsedTime(began)));
        return GrpcStatus.Ok;
    }

    private static async Task AppendAsync(Digest sha, ReadOnlyMemory<byte> block)
    {
        await Task.Yield(); // Unlike Task.Run, this stays within the simulator's schedule.
        sha.Append(block.Span);
    }

    private static IEnumerable<ReadOnlyMemory<byte>> BlocksOf(BackendSnapshot snapshot, V2Appendix? v2)
    {
        byte[] block = new byte[Math.Min(SnapshotBlockBytes, snapshot.Length)];
        for (int read; (read = snapshot.Read(block)) > 0;)
            yield return block.AsMemory(0, read);
        foreach (ReadOnlyMemory<byte> piece in v2?.Pieces() ?? [])
            yield return piece;
    }

    private string? FindSnapshotWarning()
    {
        if (member.LeaderId != 0)
            return null;
        string since = member.TimeWithoutLeader?.TotalSeconds is { } seconds
            ? $"for {GoDuration.Format(TimeSpan.FromSeconds((long)seconds + 1))}, so the snapshot may lack the writes of that time"
            : "since it started, so the snapshot may lack all writes since it last ran";
        return $"this member has had no leader {since}; if another member has a leader, save a snapshot from that one";
    }

    private async ValueTask<GrpcStatus> MoveLeaderAsync(ServerCall call)
    {
        MoveLeaderRequest request = call.Parse(MoveLeaderRequest.Parser);
        await member.MoveLeaderAsync(request.TargetID, call.CancellationToken);
        call.WriteMessage(new MoveLeaderResponse()); // Compat: Go sends no header here.
        return GrpcStatus.Ok;
    }

    private async ValueTask<GrpcStatus> DowngradeAsync(ServerCall call)
    {
        DowngradeRequest request = call.Parse(DowngradeRequest.Parser);
        string version = await member.DowngradeAsync(request.Action, request.Version, call.CancellationToken);
        call.WriteMessage(new DowngradeResponse { Header = headers.Create(), Version = version });
        return GrpcStatus.Ok;
    }
}

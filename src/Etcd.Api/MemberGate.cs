using Etcd.Api.Archiving;
using Etcd.Api.Encrypting;
using Etcd.Api.Pipeline;
using Etcd.Api.Security;
using Etcd.Api.Traffic;
using Etcd.Foundation.FailPoints;
using Etcd.Grpc;
using Etcd.Grpc.Server;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Protocol.Wire;
using Etcd.Server;

namespace Etcd.Api;

/// <summary>What every call must pass before its handler runs, in etcd's order (docs/formats/api.md#order-of-checks).</summary>
public sealed class MemberGate(IMember member, ApiMetrics metrics) : ICallGate
{
    private const string RequiresLeader = "hasleader", ApiVersion = "client-api-version";

    // Kestrel puts it in place of bytes that are not UTF-8.
    private const char ReplacementCharacter = '\ufffd';

    /// <summary>Go's clients have no pause between their attempts, and one that knows only this member makes a hundred of them.</summary>
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(300);

    private readonly Callers _callers = new(member);

    internal RefusalCures? Cures { get; init; }

    public string? CureFor(GrpcStatus refusal) => Cures?.For(refusal);

    public ValueTask<GrpcStatus>? Delay(GrpcStatus refusal) => refusal == EtcdError.NotReady ? new(RefuseLaterAsync(refusal)) : null;

    /// <summary>Callers without credentials must not keep the large requests of users waiting.</summary>
    public async ValueTask AdmitLargeAsync(ServerCall call) => await _callers.RequireUserAsync(call);

    public GrpcStatus Enter(ServerCall call)
    {
        if (member.Readiness is not Readiness.Ready and var readiness)
            return readiness >= NeededFor(call) ? GrpcStatus.Ok : EtcdError.NotReady;
        if (member.Cluster.Current.Version is null)
            return EtcdError.NotCapable;
        bool isLearner = member.Cluster.Current.Find(member.MemberId) is { IsLearner: true };
        FailPoint.Reach("afterIsMemberExist");
        if (isLearner && !IsAllowedOnLearner(call))
            return EtcdError.NotSupportedForLearner;
        string? version = call.GetHeader(ApiVersion);
        if (version is not null && version.Contains(ReplacementCharacter, StringComparison.Ordinal))
            return EtcdError.InvalidClientApiVersion;
        metrics.CountClient(call.Method.IsStreaming ? "stream" : "unary", version);
        if (call.GetHeader(RequiresLeader) is "true")
        {
            if (!member.HasLeader)
                return EtcdError.NoLeader;
            call.RequiresLeader = true;
        }
        return GrpcStatus.Ok;
    }

    private static async Task<GrpcStatus> RefuseLaterAsync(GrpcStatus refusal)
    {
        await Task.Delay(s_pause);
        return refusal;
    }

    /// <summary>The survivor of a lost quorum can be read and backed up. Status needs a ready member: kubeadm and scripts take a response for
    /// proof that the member has joined.</summary>
    private static Readiness NeededFor(ServerCall call) => call.Method.Path switch
    {
        "/grpc.health.v1.Health/Check" or "/grpc.health.v1.Health/List" or "/grpc.health.v1.Health/Watch" => Readiness.Starting,
        "/etcdserverpb.Maintenance/HashKV" or "/etcdserverpb.Maintenance/Snapshot" or ArchiveService.StatusPath => Readiness.HasData,
        EncryptionService.StatusPath => Readiness.HasData,
        "/etcdserverpb.Cluster/MemberList" when !call.Parse(MemberListRequest.Parser).Linearizable => Readiness.HasData,
        "/etcdserverpb.KV/Range" when IsSerializable(call) => Readiness.Readable,
        _ => Readiness.Ready,
    };

    /// <summary>A learner's state may be old, so it answers only what is asked of itself.</summary>
    private static bool IsAllowedOnLearner(ServerCall call) => call.Method.Path switch
    {
        "/etcdserverpb.Maintenance/Status" or "/etcdserverpb.Maintenance/Snapshot" or ArchiveService.StatusPath => true,
        SecurityService.FactsPath or TrafficService.TopPath => true,
        EncryptionService.StatusPath or EncryptionService.RotatePath => true,
        "/etcdserverpb.KV/Range" => IsSerializable(call),
        _ => false,
    };

    private static bool IsSerializable(ServerCall call)
    {
        try
        {
            return RangeRequestFields.Parse(call.Message.Span).Serializable;
        }
        catch (WireFormatException)
        {
            // Let through: the service reports what is wrong with it.
            return true;
        }
    }
}

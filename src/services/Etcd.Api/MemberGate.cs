using Etcd.Api.Pipeline;
using Etcd.Foundation.FailPoints;
using Etcd.Grpc;
using Etcd.Grpc.Server;
using Etcd.Protocol.Errors;
using Etcd.Server;

namespace Etcd.Api;

/// <summary>What every call must pass before its handler runs, in etcd's order (docs/formats/api.md#order-of-checks).</summary>
internal sealed class MemberGate(IMember member, ApiMetrics metrics, IEnumerable<Rpc> routes) : ICallGate
{
    private const string RequiresLeader = "hasleader", ApiVersion = "client-api-version";

    // Kestrel puts it in place of bytes that are not UTF-8.
    private const char ReplacementCharacter = '\ufffd';

    /// <summary>Go's clients have no pause between their attempts, and one that knows only this member makes a hundred of them.</summary>
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(300);

    private readonly Callers _callers = new(member);
    private readonly Dictionary<string, Rpc> _routes = routes.ToDictionary(static route => route.Path);

    internal RefusalFixes? Fixes { get; init; }

    /// <inheritdoc cref="ApiOptions.ServesBeforeReady"/>
    internal bool ServesBeforeReady { get; init; }

    public string? FixFor(GrpcStatus refusal) => Fixes?.For(refusal);

    public ValueTask<GrpcStatus>? Delay(GrpcStatus refusal) => refusal == EtcdError.NotReady ? new(RefuseLaterAsync(refusal)) : null;

    /// <summary>Callers without credentials must not keep the large requests of users waiting.</summary>
    public async ValueTask AdmitLargeAsync(ServerCall call) => await _callers.RequireUserAsync(call);

    public GrpcStatus Enter(ServerCall call)
    {
        if (member.Readiness is not Readiness.Ready and var readiness)
            return IsServedEarly(call, readiness) ? GrpcStatus.Ok : EtcdError.NotReady;
        if (member.Cluster.Current.Version is null)
            return EtcdError.NotCapable;
        if (member.IsFenced && FencedRoutes.Rejects(RouteOf(call), call))
            return EtcdError.Fenced;
        bool isLearner = member.Cluster.Current.Find(member.MemberId) is { IsLearner: true };
        FailPoint.Reach("afterIsMemberExist");
        if (isLearner && !(RouteOf(call).OnLearners && AcceptsOldData(call))
            && !(RouteOf(call).OnStandbys && member.IsStandby(member.MemberId)))
        {
            // Compat: Go's clients try another member only after the code of their own release.
            return call.GetHeader(ApiVersion) is "3.4" or "3.5"
                ? new GrpcStatus(StatusCode.Unavailable, EtcdError.NotSupportedForLearner.Message)
                : EtcdError.NotSupportedForLearner;
        }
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

    /// <summary>Whether the caller wants a response from this very member, even if it is not ready.</summary>
    internal bool MeansThisMember(ServerCall call) => ServesBeforeReady || call.GetHeader(GrpcHeaders.ThisMember) is "true";

    private static async Task<GrpcStatus> RefuseLaterAsync(GrpcStatus refusal)
    {
        await Task.Delay(s_pause);
        return refusal;
    }

    /// <summary>Whether a member that is not ready serves the call. Its keys may be days old, so no caller gets them by chance.</summary>
    private bool IsServedEarly(ServerCall call, Readiness readiness) =>
        readiness >= RouteOf(call).From && AcceptsOldData(call) && (RouteOf(call).From < Readiness.Readable || MeansThisMember(call));

    private Rpc RouteOf(ServerCall call) => _routes[call.Method.Path];

    private bool AcceptsOldData(ServerCall call) => RouteOf(call).AcceptsOldData?.Invoke(call) ?? true;
}

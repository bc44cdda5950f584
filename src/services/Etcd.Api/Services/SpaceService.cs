using Etcd.Api.Pipeline;
using Etcd.Audit.Records;
using Etcd.Grpc;
using Etcd.Grpc.Server;
using Etcd.Protocol;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Space;
using Etcd.Server;
using Etcd.Store.Auth;
using Etcd.Store.Mvcc;

namespace Etcd.Api.Services;

/// <summary>spacepb.Space (docs/formats/api.md#space).</summary>
internal sealed class SpaceService(IMember member, Rights rights, Callers callers, ResponseHeaders headers)
{
    public IEnumerable<Rpc> Routes =>
    [
        new("spacepb.Space", "Usage", UsageAsync)
        {
            Right = rights.User,
            Cost = Costs.Whole(static call => UsageScan.BytesFor(((ServerCall)call).Parse(UsageRequest.Parser))),
            Verb = Verbs.Usage,
        },
    ];

    /// <summary>Finds the keys with a prefix whose names and sizes a caller may see.</summary>
    /// <param name="ranges">Null for all of them.</param>
    private static EtcdError? FindVisible(AuthView view, Identity who, ReadOnlySpan<byte> prefix, out List<(byte[], byte[])>? ranges)
    {
        byte[] first = prefix.IsEmpty ? [0] : prefix.ToArray(), end = KeyPrefix.EndOf(prefix);
        ranges = null;
        EtcdError? denial = view.CheckRead(who, first, end);
        if (denial != EtcdError.PermissionDenied)
            return denial;
        if (view.CheckMonitor(who) is null)
            return null;
        ranges = view.ReadableParts(who, first, end);
        return ranges.Count > 0 ? null : denial;
    }

    private async ValueTask<GrpcStatus> UsageAsync(ServerCall call)
    {
        UsageRequest request = call.Parse(UsageRequest.Parser);
        if (!request.Serializable)
            await member.ReadBarrierAsync(call.CancellationToken);
        while (true)
        {
            AuthView view = member.Auth.Current;
            Identity who = await callers.ResolveAsync(call, view);
            if (FindVisible(view, who, request.Prefix.Span, out List<(byte[], byte[])>? ranges) is { } denial)
                return denial;
            await ScanThreads.Enter(call);
            UsageResponse response = member.Kv.Usage(request, ranges, call.CancellationToken);
            // The scan may have seen keys that were written after the caller lost a right.
            AuthView now = member.Auth.Current;
            if (now.Enabled && !(view.Enabled && now.IsUnchanged(who.UserName, view)))
                continue;
            response.Header = headers.Create(response.Header.Revision);
            call.WriteMessage(response);
            return GrpcStatus.Ok;
        }
    }
}

using Etcd.Protocol.Errors;
using Etcd.Protocol.Requests;
using Etcd.Protocol.Rpc;
using Etcd.Server.Capabilities;
using Etcd.Store.Apply;
using Etcd.Store.Membership;

namespace Etcd.Server.V2;

/// <summary>The v2 requests that a member of Go's etcd would apply differently (docs/adr/0080-one-entry-one-result.md).</summary>
internal static class DisputedV2
{
    /// <summary>Go's etcd cannot read its own snapshot of a store with about 5,000 levels.</summary>
    private const int MostLevels = 4000;

    public static EtcdError DirectoryUpdate { get; } = Rejection("a member runs Go's etcd 3.5, which cannot update a v2 directory");

    private static readonly EtcdError s_tooDeep = Rejection($"a v2 key has at most {MostLevels} levels");

    private static readonly EtcdError s_notText = Rejection("beside a member of Go's etcd, a v2 key or a prevValue must be UTF-8");

    /// <returns>Null if the request may be proposed.</returns>
    public static EtcdError? FindRejection(Request request, ClusterCapabilities capabilities)
    {
        // The first level is that of all keys.
        if (request.Method is "PUT" or "POST" && request.Path.AsSpan().Count('/') - 1 > MostLevels)
            return s_tooDeep;
        // Go's members keep the bytes that this character has replaced here.
        bool isLossy = request.Path.Contains('\uFFFD', StringComparison.Ordinal)
            || request.PrevValue.Contains('\uFFFD', StringComparison.Ordinal);
        return isLossy && request.Method != "QGET" && capabilities.DissentOn(Dispute.V2Bytes) == Dissent.Known ? s_notText : null;
    }

    /// <summary>Whether the request must not be proposed if it names a directory. A cluster of version 3.4 seldom has a member of 3.5,
    /// and its clients keep their directories alive with these requests, so a member that is down does not stop them there.</summary>
    public static bool NeedsFile(Request request, ClusterVersion? version, ClusterCapabilities capabilities) =>
        V2Updates.MayUpdateDirectory(request)
        && capabilities.DissentOn(Dispute.V2Directory) >= (version?.Minor == 5 ? Dissent.Unknown : Dissent.Known);

    private static EtcdError Rejection(string reason) => new(StatusCode.FailedPrecondition, $"etcdserver: {reason}");
}

using Etcd.Api.Pipeline;
using Etcd.Grpc.Server;
using Etcd.Protocol.Wire;

namespace Etcd.Api;

/// <summary>The calls that a fenced cluster rejects, because their clients take the response for the present state
/// (docs/adr/0072-forks-and-fences.md).</summary>
internal static class FencedRoutes
{
    private static readonly string[] s_services =
    [
        "/etcdserverpb.KV/", "/etcdserverpb.Watch/", "/etcdserverpb.Lease/", "/v3lockpb.Lock/", "/v3electionpb.Election/",
        "/historypb.History/",
    ];

    /// <summary>Whether the call is about keys or leases.</summary>
    public static bool IsAboutData(ServerCall call) =>
        Array.Exists(s_services, service => call.Method.Path.StartsWith(service, StringComparison.Ordinal));

    public static bool Rejects(Route route, ServerCall call)
    {
        try
        {
            return IsAboutData(call) && (call.Method.IsStreaming || !Rights.IsSerializable(route, call));
        }
        catch (WireFormatException)
        {
            return true;
        }
    }
}

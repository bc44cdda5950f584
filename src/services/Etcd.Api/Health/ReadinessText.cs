using Etcd.Server;

namespace Etcd.Api.Health;

/// <summary>Says why a member does not serve every call, also to callers without credentials.</summary>
internal static class ReadinessText
{
    public static string Of(IMember member) => member switch
    {
        { DiffersFromPeers: true } => "this member's data differs from that of another member; see its log and `etcdctl doctor`",
        { Readiness: Readiness.Starting } => "this member has not loaded its cluster's data yet; see its log",
        _ => "this member has not caught up with a leader since its start; see `etcdctl doctor`",
    };
}

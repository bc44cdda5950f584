using Etcd.Protocol.Rpc;

namespace Etcdctl.Output;

/// <param name="Error">Empty if the endpoint is healthy.</param>
internal sealed record EndpointHealth(string Endpoint, bool IsHealthy, string Took, string Error);

/// <param name="Error">Why there is no status; empty if there is one.</param>
internal sealed record EndpointStatus(string Endpoint, StatusResponse Status, string Error = "")
{
    /// <summary>Of this server; empty if it is unknown, or the format does not show it.</summary>
    public string Release { get; init; } = "";
}

internal sealed record EndpointHashKv(string Endpoint, HashKVResponse HashKv);

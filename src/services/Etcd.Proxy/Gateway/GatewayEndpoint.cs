namespace Etcd.Proxy.Gateway;

/// <summary>A place that a gateway may connect its clients to.</summary>
/// <param name="Priority">Of its SRV record: only the lowest that answers is used. 0 for all without a record.</param>
/// <param name="Weight">Of its SRV record: its share among those of one priority. 0: in turn.</param>
public sealed record GatewayEndpoint(HostPort Place, ushort Priority = 0, ushort Weight = 0);

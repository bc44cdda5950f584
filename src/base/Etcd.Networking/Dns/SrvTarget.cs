namespace Etcd.Networking.Dns;

/// <summary>A place that a DNS SRV record (RFC 2782) points to.</summary>
/// <param name="Priority">Lower ones are to be used first.</param>
/// <param name="Target">Host name without the dot at its end.</param>
/// <param name="Weight">Share among those of one priority; 0: as good as none while others have some.</param>
public readonly record struct SrvTarget(ushort Priority, ushort Port, string Target, ushort Weight = 0);

namespace Etcd.Networking.Dns;

/// <summary>A name has no such records, or no server could be asked.</summary>
public sealed class DnsLookupException(string message) : Exception(message);

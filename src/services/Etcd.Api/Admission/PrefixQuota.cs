namespace Etcd.Api.Admission;

/// <summary>The most that the keys with a prefix may take (docs/operate/sharing.md#quotas). A figure of null is not limited.</summary>
/// <param name="Bytes">The bytes of their records, with history.</param>
public sealed record PrefixQuota(string Prefix, long? Bytes, long? Keys);

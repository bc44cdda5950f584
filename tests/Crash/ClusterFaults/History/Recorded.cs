namespace ClusterFaults.History;

/// <summary>One answered request. Times are those of one monotonic clock.</summary>
/// <param name="HeaderRevision">Revision of the whole store when it took effect.</param>
/// <param name="Value">What was written or read; null if the key did not exist.</param>
/// <param name="ModRevision">Reads: revision of the value read, 0 if there was none.</param>
internal sealed record Recorded(
    long Started, long Ended, bool IsWrite, string Key, string? Value, long HeaderRevision, long ModRevision);

/// <summary>One change as the log of all changes shows it.</summary>
internal sealed record Change(long Revision, string Key, string? Value);

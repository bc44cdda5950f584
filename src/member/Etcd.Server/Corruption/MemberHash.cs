namespace Etcd.Server.Corruption;

/// <summary>A member's hash of its keys. Two hashes are comparable if their compacted revisions are equal.</summary>
/// <param name="CurrentRevision">The member's newest revision when it responded.</param>
public readonly record struct MemberHash(ulong MemberId, uint Hash, long CompactRevision, long CurrentRevision);

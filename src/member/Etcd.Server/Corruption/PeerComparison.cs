using Etcd.Protocol.Errors;
using Etcd.Server.Peers;
using Etcd.Store;
using Etcd.Store.Membership;
using Etcd.Store.Mvcc;

namespace Etcd.Server.Corruption;

/// <summary>How another member's data relates to this member's at the same point of the log.</summary>
internal enum Likeness
{
    Unknown,
    Same,

    /// <summary>The same revision with other content.</summary>
    Other,

    /// <summary>A higher revision.</summary>
    More,

    /// <summary>A lower revision.</summary>
    Less,
}

/// <param name="Hash">What the member reported; null if nothing.</param>
internal sealed record ComparedPeer(StoredMember Member, Likeness Likeness, PeerHash? Hash)
{
    public bool Differs => Likeness is not (Likeness.Unknown or Likeness.Same);
}

/// <summary>Compares this member's data with another's while both go on applying.</summary>
/// <remarks><code>
/// here:   linearizable read: r1 ─────────────────────────────────────→ linearizable read: r2
/// there:                         linearizable read ─→ revision r, hash
/// </code>
/// Members with the same data have r1 ≤ r ≤ r2 and the same hash at r. Without writes that is exact; with writes, a difference in the revision
/// is a difference in the hash, because each record holds its revision. Members of Go's etcd respond to these questions, too.</remarks>
internal sealed class PeerComparison(
    StoreRooms rooms, PeerHashes peers, Func<CancellationToken, ValueTask> readBarrier, MemberOptions options, TimeProvider clock)
{
    /// <summary>Begins the comparison with each of the members.</summary>
    /// <param name="isFounder">Also compare the revisions of users and roles, and of the compaction. In a running cluster, releases of Go's
    /// etcd have let them drift without harm.</param>
    /// <param name="needsHash">Equal revisions are not enough, so the members get all the time that a hash takes.</param>
    /// <returns>Tasks that fail with <see cref="EtcdException"/> if there is no leader.</returns>
    public List<Task<ComparedPeer>> Begin(
        IEnumerable<StoredMember> members, bool isFounder, bool needsHash, CancellationToken cancellationToken)
    {
        // From the records, as the others do: the hash that a compaction has left at its revision is of the state before it.
        var own = new OwnHashes(revision =>
            rooms.Mvcc.ComputeHash(revision, out KeyValueHash hash, cancellationToken) is null ? hash : null);
        return [.. members.Select(member => CompareAsync(member, revision: 0, own, isFounder, needsHash, cancellationToken))];
    }

    /// <param name="revision">0, or <see cref="PeerHash.NoRecords"/> to compare only the revisions.</param>
    private async Task<ComparedPeer> CompareAsync(
        StoredMember member, long revision, OwnHashes own, bool isFounder, bool needsHash, CancellationToken cancellationToken)
    {
        Revisions before = await ReadAsync(cancellationToken);
        PeerVersions? current = await peers.WaitUntilCurrentAsync(member, cancellationToken);
        bool isCurrent = current is not null, isOurs = current?.Features is not null;
        long asked = clock.GetTimestamp();
        PeerHash? theirs = await peers.AskAsync(member, revision, needsHash ? peers.FullLimit : options.RequestTimeout, cancellationToken);
        // A large database cannot be hashed in time, but two snapshots of it hardly ever have the same revision.
        if (theirs is null && revision == 0 && isOurs && !needsHash && clock.GetElapsedTime(asked) > options.RequestTimeout / 2)
            return await CompareAsync(member, PeerHash.NoRecords, own, isFounder, needsHash, cancellationToken);
        Revisions after = await ReadAsync(cancellationToken);
        cancellationToken.ThrowIfCancellationRequested();
        if (theirs is null)
            return new ComparedPeer(member, Likeness.Unknown, Hash: null);
        Likeness likeness = Place(theirs.CurrentRevision, before.Keys, after.Keys, isCurrent);
        if (likeness == Likeness.Same && isFounder && theirs.AuthRevision is { } users)
            likeness = Place(users, before.Users, after.Users, isCurrent);
        // Snapshots of one revision may differ in their compaction, and then have no comparable hashes.
        if (theirs.HashRevision > 0 && likeness == Likeness.Same && isOurs && (isFounder || needsHash)
            && Place(Math.Max(theirs.CompactRevision, 0), before.Compaction, after.Compaction, isCurrent) != Likeness.Same)
            likeness = Likeness.Other;
        if (revision == 0 && likeness is Likeness.Same or Likeness.Unknown)
            likeness = await options.Executor.RunBlockingAsync(() => CompareHashes(theirs, own, ifEqual: likeness));
        return new ComparedPeer(member, likeness, theirs);
    }

    private static Likeness Place(long theirs, long before, long after, bool isCurrent)
    {
        if (theirs > after)
            return Likeness.More;
        if (theirs >= before)
            return Likeness.Same;
        return isCurrent ? Likeness.Less : Likeness.Unknown;
    }

    private static Likeness CompareHashes(PeerHash theirs, OwnHashes hashes, Likeness ifEqual)
    {
        long revision = theirs.HashRevision > 0 ? theirs.HashRevision : theirs.CurrentRevision;
        if (hashes.At(revision) is not { } own || own.CompactRevision != theirs.CompactRevision)
            return Likeness.Unknown;
        return own.Hash == theirs.Hash ? ifEqual : Likeness.Other;
    }

    private async Task<Revisions> ReadAsync(CancellationToken cancellationToken)
    {
        await readBarrier(cancellationToken);
        return new Revisions(rooms.Mvcc.CurrentRevision, (long)rooms.Auth.Current.Revision, Math.Max(rooms.Mvcc.CompactedRevision, 0));
    }

    private readonly record struct Revisions(long Keys, long Users, long Compaction);
}

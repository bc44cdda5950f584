using Etcd.Store.Apply;
using Etcd.Store.Backend;
using Etcd.Wal.Snapshots;

namespace Etcd.Server;

/// <summary>Sees what a member does, for metrics. Called on the member's own threads; must be quick.</summary>
public interface IMemberObserver : ICommitObserver
{
    /// <param name="elapsed">Time of one fdatasync of the write-ahead log.</param>
    void WalSynced(TimeSpan elapsed);

    /// <param name="bytes">Size of one write to the write-ahead log.</param>
    /// <param name="elapsed">Its time.</param>
    void WalWritten(int bytes, TimeSpan elapsed);

    /// <param name="leaderId">The leader from now on; 0 if there is none.</param>
    void LeaderChanged(ulong leaderId);

    /// <param name="elapsed">Time to apply one batch of committed entries.</param>
    /// <param name="entries">How many.</param>
    void Applied(int entries, TimeSpan elapsed);

    /// <summary>Several requests of one kind, one after the other in the log, were applied.</summary>
    /// <param name="elapsed">Time of all of them.</param>
    void RequestsApplied(RequestKind kind, bool succeeded, int requests, TimeSpan elapsed)
    {
    }

    /// <summary>A request that this member proposed has its answer. Any thread.</summary>
    /// <param name="succeeded">It was applied and not refused.</param>
    /// <param name="elapsed">Since it was proposed.</param>
    void RequestEnded(RequestKind kind, bool succeeded, TimeSpan elapsed)
    {
    }

    void Began(MemberWork work)
    {
    }

    void Ended(MemberWork work, TimeSpan elapsed)
    {
    }

    void Happened(MemberEvent what, int times)
    {
    }

    /// <param name="elapsed">Time of one part of saving a snapshot.</param>
    void SnapshotSaved(SnapshotWork part, TimeSpan elapsed)
    {
    }

    void LeaseGranted(long ttlSeconds)
    {
    }

    /// <param name="reason">etcd's text.</param>
    void LearnerNotPromoted(string reason)
    {
    }
}

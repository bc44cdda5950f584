using Etcd.Store.Membership;

namespace Etcd.Server.Loop;

/// <summary>Divides <see cref="MemberOptions.LogBudget"/> among the holders of raft's entries. Each limit follows the budget at the moment
/// that it is read. Thread-safe.</summary>
/// <remarks><code>
/// applied entries in memory   3/8   CatchUpBytes or FeedBytes, and SnapshotBytes
/// unapplied entries           2/8   UnappliedBytes; messages to peers refer to the same memory
/// received messages           1/8   ReceivedBytes; a leader gets proposals, a follower entries
/// uncommitted in the database 1/8   PendingBytes
/// </code>
/// The last eighth is for buffers, and for the one request by which each holder may pass its limit. More than the caps gains
/// nothing.</remarks>
internal sealed class LogLimits(MemberOptions options, Cluster cluster)
{
    private const long MostBytes = 128 << 20;

    /// <summary>Entries since the last snapshot on disk that make the next one due.</summary>
    public long SnapshotBytes => Math.Min(Budget / 8, Followers > 0 ? MostBytes : MostBytes / 8);

    /// <summary>Applied entries that are kept for slow followers. Few, if older ones are read from the disk.</summary>
    public long CatchUpBytes => Followers > 0
        ? Math.Min(Budget / 4, options.CatchesUpFromDisk ? MostBytes / 16 : MostBytes)
        : Math.Min(Budget / 4, MostBytes) / 8;

    /// <summary>Applied entries that are kept for subscribers of the feed. Never less than <see cref="CatchUpBytes"/>.</summary>
    public long FeedBytes => Budget / 4;

    /// <summary>Entries that may wait for their commit, the disk or the state machine.</summary>
    public long UnappliedBytes => 2 * OwnProposalBytes;

    /// <summary>The part of <see cref="UnappliedBytes"/> up to which a leader takes its own clients' proposals. The rest is for forwarded
    /// ones, which cannot wait.</summary>
    public long OwnProposalBytes => Math.Max(Math.Min(Budget / 8, MostBytes), 2L * options.MaxRequestBytes);

    /// <summary>Proposals that one follower has on their way through the leader.</summary>
    public long ForwardedBytes => OwnProposalBytes / 2 / Math.Max(Followers, 1);

    /// <summary>Entries on their way to one follower. Raft reads it once, at the start.</summary>
    public long InflightBytes => OwnProposalBytes / 2;

    /// <summary>The same for entries that were read from the log's segments, and so take memory of their own.</summary>
    public long ReadAgainBytes => Math.Min(InflightBytes / Math.Max(Followers, 1), MostBytes / 16);

    /// <summary>Entries in received messages that raft has not taken yet.</summary>
    public long ReceivedBytes => OwnProposalBytes;

    private long Budget => options.LogBudget();

    private int Followers => cluster.Current.Members.Count - 1;

    /// <summary>Applied writes that the database has not committed.</summary>
    public static long PendingBytes(MemberOptions options) => Math.Min(options.LogBudget() / 8, 2 * MostBytes);
}

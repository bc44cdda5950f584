using Etcd.Encryption;

namespace Etcd.Store.Backend;

/// <summary>How a <see cref="BatchingBackend"/> batches and bounds its work.</summary>
public sealed record BackendOptions
{
    private const long DefaultQuotaBytes = 2L << 30;

    private const int DefaultBatchLimit = 10_000;

    private static readonly TimeSpan s_defaultInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>With the time that the commit takes, the file is at most 1 s behind the log.</summary>
    private static readonly TimeSpan s_quietInterval = TimeSpan.FromMilliseconds(900);

    private TimeSpan _givenInterval;

    /// <summary>Longest time that a write stays uncommitted (<c>--backend-batch-interval</c>): 0 means 100 ms, and
    /// <see cref="QuietInterval"/> for small batches.</summary>
    public TimeSpan BatchInterval
    {
        get => _givenInterval == TimeSpan.Zero ? s_defaultInterval : _givenInterval;
        set => _givenInterval = value;
    }

    /// <summary>Longest time that a small batch of keys and leases stays uncommitted (docs/adr/0073-a-quiet-member.md). Null if
    /// <see cref="BatchInterval"/> was given, because that then holds for every write.</summary>
    public TimeSpan? QuietInterval => _givenInterval == TimeSpan.Zero ? s_quietInterval : null;

    /// <summary>Operations after which a commit starts at once (<c>--backend-batch-limit</c>): 0 means 10 000.</summary>
    public int BatchLimit { get; set => field = value == 0 ? DefaultBatchLimit : value; } = DefaultBatchLimit;

    /// <summary>Uncommitted operations at which the apply thread is made to wait for the disk.</summary>
    public int MaxPendingOperations { get; init; } = 100_000;

    /// <summary>The same in bytes; asked after each entry. A member derives it from its budget for the log.</summary>
    public Func<long> MaxPendingBytes { get; init; } = static () => 256 << 20;

    /// <summary><c>--quota-backend-bytes</c>: 0 means 2 GiB, negative means no limit.</summary>
    public long QuotaBackendBytes { get; set; }

    /// <summary><see cref="QuotaBackendBytes"/>, or the default that 0 stands for.</summary>
    public long EffectiveQuotaBytes => QuotaBackendBytes == 0 ? DefaultQuotaBytes : QuotaBackendBytes;

    /// <summary>The member gives free space of the file back without being asked (<c>--auto-defrag</c>).</summary>
    public bool ShrinksAutomatically { get; set; } = true;

    /// <summary>The member ends a NOSPACE alarm when there is room again (<c>--auto-disarm-nospace</c>).</summary>
    public bool DisarmsNoSpace { get; set; } = true;

    /// <summary>The member keeps a file that it deletes when the disk is full (<c>--disk-reserve</c>).</summary>
    public bool KeepsDiskReserve { get; set; } = true;

    /// <summary>Opens an encrypted file. A new or rewritten one gets the current key.</summary>
    public Keyring Keys { get; init; } = Keyring.None;

    /// <summary>The file with the checksums of the database; null for none.</summary>
    public string? ChecksumPath { get; init; }

    /// <summary>Told of damage by the thread that finds it, which may hold any lock.</summary>
    public Action<Foundation.CorruptException>? Damaged { get; init; }

    /// <summary>Told about every commit; null if nobody wants to know.</summary>
    public ICommitObserver? Observer { get; init; }
}

/// <summary>Sees every commit, for metrics and alarms. Called on the committing thread; must not block.</summary>
public interface ICommitObserver
{
    void Committed(in CommitReport report);

    /// <summary>The disk had no room; everything stays pending and is tried again at the next commit.</summary>
    void OutOfSpace(IOException reason);

    /// <summary>The commit failed for good: the member has to stop. Called once.</summary>
    void Failed(Exception reason);

    /// <summary>A copy of the database was read and closed, on any thread.</summary>
    /// <param name="elapsed">Since it was opened.</param>
    void SnapshotRead(TimeSpan elapsed)
    {
    }
}

/// <summary>What one commit did.</summary>
/// <param name="Operations">Puts and deletes in the transaction.</param>
/// <param name="Total">From the start of the database transaction until it was durable.</param>
/// <param name="Rebalance">Of it: merging pages that deletions left too small.</param>
/// <param name="Spill">Of it: splitting nodes into pages.</param>
/// <param name="Write">Of it: writing and syncing.</param>
public readonly record struct CommitReport(int Operations, TimeSpan Total, TimeSpan Rebalance, TimeSpan Spill, TimeSpan Write);

/// <summary>Whether the backend can keep what it is given.</summary>
public enum BackendHealth
{
    /// <summary>Commits succeed.</summary>
    Ok,

    /// <summary>The last commit found no room on the disk. Nothing is lost and nothing new should be accepted until
    /// a later commit succeeds.</summary>
    OutOfSpace,

    /// <summary>A commit failed in a way that must not be retried (a failed sync). The member has to stop.</summary>
    Failed,
}

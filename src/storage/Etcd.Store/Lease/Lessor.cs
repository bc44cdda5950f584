using System.Runtime.InteropServices;
using Etcd.Foundation.FailPoints;
using Etcd.Protocol.Errors;
using Etcd.Store.Auth;
using Etcd.Store.Backend;
using Etcd.Store.Sharing;

namespace Etcd.Store.Lease;

/// <summary>All leases of the store: who has which keys, and, on the leader only, when each runs out.</summary>
/// <remarks>Grant, Remove, Checkpoint, Attach and Detach belong to the apply thread; the rest may be called from any
/// thread. Knows no clock: <c>now</c> is a monotonic time since any fixed start.
/// <para>Expiry never deletes anything here. <see cref="Advance"/> names the expired leases, their owner proposes
/// LeaseRevoke, and applying that calls <see cref="Remove"/> on every member.</para></remarks>
public sealed class Lessor : ILeaseKeys
{
    /// <summary>Longest TTL that can be granted; etcd counts it in 64-bit nanoseconds.</summary>
    public const long MaximumTtlSeconds = 9_000_000_000;

    // etcd revokes at most this many leases per second, half of it in each of its two rounds per second.
    private const int RevokesPerSecond = 1000;

    /// <summary>From so many leases on, a new leader spreads their expiries.</summary>
    private static int SpreadLeases => Limit.Of(RevokesPerSecond, least: 4);

    /// <summary>The memory of a lease, and of a key on it besides the key's bytes.</summary>
    public const int LeaseBytes = 300, AttachedKeyBytes = 200;

    // Smaller leases are revoked within the memory that any batch of writes may take.
    private const int LargeLeaseKeys = 512;

    private readonly Lock _lock = new();
    private readonly IBackend _backend;
    private readonly LessorOptions _options;
    private readonly Dictionary<long, LeaseEntry> _leases = [];
    private readonly Dictionary<byte[], LeaseEntry> _leaseOfKey = new(KeyComparer.Instance);
    private readonly ExpiryHeap _expiries = new();
    // May name leases that are gone or were scheduled anew; LeaseEntry.CheckpointAt tells when due.
    private readonly PriorityQueue<long, TimeSpan> _checkpoints = new();
    // The leases that have had more than LargeLeaseKeys keys.
    private readonly HashSet<LeaseEntry> _large = [];
    private LeaseCounts _counts;
    private bool _isPrimary;
    private long _keyBytes;
    private (long Id, int Keys) _largest;

    /// <summary>Reads the leases of the database. Keys are attached by Mvcc when it opens.</summary>
    /// <exception cref="Foundation.CorruptException">A record in the bucket is not a lease.</exception>
    public Lessor(IBackend backend, LessorOptions options)
    {
        _backend = backend;
        _options = options;
        Load();
    }

    public int Count
    {
        get
        {
            lock (_lock)
                return _leases.Count;
        }
    }

    /// <summary>Memory that leases and their keys take, about. Any thread; without the lock, because every put asks.</summary>
    public long Bytes => ((long)_leases.Count * LeaseBytes) + ((long)_leaseOfKey.Count * AttachedKeyBytes) + _keyBytes;

    /// <summary>No lease has more keys than this; 0 if all are small. Any thread.</summary>
    public int MostKeys => Math.Min(_largest.Keys, _leaseOfKey.Count);

    /// <summary>True on the leader, from <see cref="Promote"/> to <see cref="Demote"/>: only then leases expire.</summary>
    public bool IsPrimary
    {
        get
        {
            lock (_lock)
                return _isPrimary;
        }
    }

    /// <summary>The number of keys that <see cref="FirstKeyOutside"/> has looked at.</summary>
    internal long CheckedKeys { get; private set; }

    /// <summary>Reads everything again, after the database was replaced by another one. Mvcc attaches the keys when it reloads.
    /// Apply thread; this member does not lead.</summary>
    /// <exception cref="Foundation.CorruptException">A record in the bucket is not a lease.</exception>
    public void Reload()
    {
        lock (_lock)
        {
            _leases.Clear();
            _leaseOfKey.Clear();
            _large.Clear();
            (_keyBytes, _largest) = (0, default);
            _expiries.Clear();
            _checkpoints.Clear();
            Load();
        }
    }

    /// <summary>Creates a lease.</summary>
    /// <param name="leaseId">Chosen by the client or by the member that took the call; not 0.</param>
    /// <param name="ttlSeconds">Raised to the minimum if below it.</param>
    /// <param name="grantedSeconds">The TTL that the lease got.</param>
    /// <param name="author">For whom it counts until it is removed.</param>
    public EtcdError? Grant(long leaseId, long ttlSeconds, TimeSpan now, out long grantedSeconds, Author? author = null)
    {
        grantedSeconds = 0;
        if (leaseId == 0)
            return EtcdError.LeaseNotFound;
        if (ttlSeconds > MaximumTtlSeconds)
            return EtcdError.LeaseTtlTooLarge;
        lock (_lock)
        {
            if (_leases.ContainsKey(leaseId))
                return EtcdError.LeaseExists;
            // Compat: a TTL below the minimum, even a negative one, is raised and not refused.
            grantedSeconds = Math.Max(ttlSeconds, _options.MinimumTtlSeconds);
            var lease = new LeaseEntry(leaseId, grantedSeconds, 0) { Author = author };
            author?.AddLeases(1);
            _leases.Add(leaseId, lease);
            _counts = _counts with { Granted = _counts.Granted + 1 };
            _options.Granted?.Invoke(grantedSeconds);
            Store(lease, 0);
            if (_isPrimary)
            {
                lease.Refresh(now, TimeSpan.Zero);
                Schedule(lease, now);
            }
        }
        return null;
    }

    /// <summary>Forgets a revoked lease, whose keys were deleted (or are let go). Does nothing if it is unknown.</summary>
    public void Remove(long leaseId)
    {
        lock (_lock)
        {
            if (!_leases.Remove(leaseId, out LeaseEntry? lease))
                return;
            _counts = _counts with { Revoked = _counts.Revoked + 1 };
            lease.Author?.AddLeases(-1);
            foreach (byte[] key in lease.Keys)
            {
                _leaseOfKey.Remove(key);
                _keyBytes -= key.Length;
            }
            if (_large.Remove(lease) && leaseId == _largest.Id)
            {
                LeaseEntry? next = _large.MaxBy(static other => other.KeyCount);
                _largest = next is { KeyCount: > LargeLeaseKeys } ? (next.Id, next.KeyCount) : default;
            }
            _expiries.Remove(lease);
            _backend.Delete(Bucket.Lease, LeaseRecord.Key(leaseId));
        }
    }

    /// <summary>Notes how much of a lease is left, so that a new leader does not start it from its full TTL. Unknown leases are skipped.</summary>
    /// <param name="persist">Also in the database; needs a cluster version of 3.6 or the operator's consent.</param>
    public void Checkpoint(LeaseCheckpoint checkpoint, bool persist, TimeSpan now)
    {
        lock (_lock)
        {
            if (!_leases.TryGetValue(checkpoint.LeaseId, out LeaseEntry? lease))
                return;
            (lease.CheckpointSeconds, lease.MayHaveUnknownCheckpoint) = (checkpoint.RemainingSeconds, false);
            // After a downgrade, the database may hold a checkpoint although new ones are not stored.
            if (persist || checkpoint.RemainingSeconds == 0)
                Store(lease, checkpoint.RemainingSeconds);
            if (_isPrimary)
                ScheduleCheckpoint(lease, now);
        }
    }

    /// <summary>For metrics.</summary>
    public LeaseCounts Counts
    {
        get
        {
            lock (_lock)
                return _counts;
        }
    }

    public bool Exists(long leaseId)
    {
        lock (_lock)
            return _leases.ContainsKey(leaseId);
    }

    /// <inheritdoc/>
    public void Attach(long leaseId, ReadOnlyMemory<byte> key)
    {
        lock (_lock)
        {
            if (!_leases.TryGetValue(leaseId, out LeaseEntry? lease))
                return;
            if (_leaseOfKey.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(key.Span, out byte[]? owned, out LeaseEntry? previous))
            {
                if (previous == lease)
                    return;
                previous.RemoveKey(owned);
            }
            else
            {
                owned = Own(key);
                _keyBytes += owned.Length;
            }
            _leaseOfKey[owned] = lease;
            lease.AddKey(owned);
            NoteSize(lease);
        }
    }

    /// <inheritdoc/>
    public void Detach(ReadOnlySpan<byte> key)
    {
        lock (_lock)
        {
            if (!_leaseOfKey.GetAlternateLookup<ReadOnlySpan<byte>>().Remove(key, out byte[]? owned, out LeaseEntry? lease))
                return;
            _keyBytes -= owned.Length;
            lease.RemoveKey(owned);
        }
    }

    /// <summary>Keys of the lease in byte-wise order; null if it does not exist.</summary>
    public IReadOnlyList<ReadOnlyMemory<byte>>? KeysOf(long leaseId)
    {
        lock (_lock)
            return _leases.TryGetValue(leaseId, out LeaseEntry? lease) ? lease.CopyKeys() : null;
    }

    /// <summary>As <see cref="KeysOf"/>, for a revocation: the list lets go of each key that it has returned. The memory of a detached
    /// key is then free for the record of the next deletion.</summary>
    public IEnumerable<ReadOnlyMemory<byte>>? KeysToDelete(long leaseId)
    {
        lock (_lock)
            return _leases.TryGetValue(leaseId, out LeaseEntry? lease) ? Drain(lease.CopyKeys()) : null;

        static IEnumerable<ReadOnlyMemory<byte>> Drain(ReadOnlyMemory<byte>[] keys)
        {
            for (int i = 0; i < keys.Length; i++)
            {
                yield return keys[i];
                keys[i] = default;
            }
        }
    }

    /// <summary>Memory that a list of the lease's keys takes, about.</summary>
    public long KeyBytesOf(long leaseId)
    {
        lock (_lock)
            return _leases.TryGetValue(leaseId, out LeaseEntry? lease) ? lease.KeyBytes + ((long)lease.KeyCount * AttachedKeyBytes) : 0;
    }

    /// <summary>Keep-alive.</summary>
    /// <param name="ttlSeconds">The granted TTL if renewed, else 0.</param>
    public RenewOutcome Renew(long leaseId, TimeSpan now, out long ttlSeconds)
    {
        ttlSeconds = 0;
        lock (_lock)
        {
            if (!_isPrimary)
                return RenewOutcome.NotPrimary;
            if (!_leases.TryGetValue(leaseId, out LeaseEntry? lease))
                return RenewOutcome.NotFound;
            // Its revocation may be in the log already: renewing now would promise time that the lease does not have.
            if (lease.Expiry <= now)
                return RenewOutcome.Expired;
            // Extended at once, so that it does not expire while the response waits for the log.
            lease.Renew(now);
            _expiries.AddOrMove(lease, lease.Expiry);
            bool isPending = lease.HasPendingCheckpoint;
            Planted.Bug("RenewalOvertakesCheckpoint", ref isPending, wrong: false);
            if (isPending)
                return RenewOutcome.CheckpointPending;
            if (_options.CheckpointInterval is not null && (lease.CheckpointSeconds > 0 || lease.MayHaveUnknownCheckpoint))
                return RenewOutcome.NeedsCheckpointReset;
            ttlSeconds = lease.TtlSeconds;
            _counts = _counts with { Renewed = _counts.Renewed + 1 };
            return RenewOutcome.Renewed;
        }
    }

    /// <summary>What is left of a lease; null if it is unknown or has expired. Only the leader knows.</summary>
    public LeaseStatus? TimeToLive(long leaseId, bool withKeys, TimeSpan now)
    {
        ReadOnlyMemory<byte>[] keys = [];
        TimeSpan remaining;
        long grantedSeconds;
        lock (_lock)
        {
            if (!_leases.TryGetValue(leaseId, out LeaseEntry? lease) || lease.Expiry <= now)
                return null;
            remaining = lease.Expiry == LeaseEntry.Forever ? LeaseEntry.Forever : lease.Expiry - now;
            grantedSeconds = lease.TtlSeconds;
            if (withKeys)
                keys = lease.CopyKeys();
        }
        return new LeaseStatus(remaining.Ticks / TimeSpan.TicksPerSecond, grantedSeconds, keys);
    }

    /// <summary>Every lease id, soonest expiry first.</summary>
    public long[] List()
    {
        (TimeSpan Expiry, long Id)[] leases;
        lock (_lock)
        {
            leases = new (TimeSpan, long)[_leases.Count];
            int count = 0;
            foreach (LeaseEntry lease in _leases.Values)
                leases[count++] = (lease.Expiry, lease.Id);
        }
        Array.Sort(leases);
        return Array.ConvertAll(leases, static lease => lease.Id);
    }

    /// <summary>This member became leader: leases start to run, each with its full TTL (or its checkpoint).</summary>
    /// <param name="extend">Extra time for clients to find the new leader: the election timeout.</param>
    public void Promote(TimeSpan now, TimeSpan extend)
    {
        lock (_lock)
        {
            _isPrimary = true;
            foreach (LeaseEntry lease in _leases.Values)
            {
                Planted.Bug("LeaseNeverEndsAfterPromotion", ref extend, TimeSpan.FromDays(1));
                Planted.Bug("LeaseEndsEarlyAfterPromotion", ref extend, -TimeSpan.FromSeconds(lease.TtlSeconds / 2));
                lease.Refresh(now, extend);
                Schedule(lease, now);
            }
            if (_leases.Count >= SpreadLeases)
                SpreadExpiries(now, extend);
        }
    }

    /// <summary>This member is not the leader any more: its leases stop running.</summary>
    public void Demote()
    {
        lock (_lock)
        {
            _isPrimary = false;
            _expiries.Clear();
            _checkpoints.Clear();
            foreach (LeaseEntry lease in _leases.Values)
                lease.NeverExpire();
        }
    }

    /// <summary>Leases to revoke now, oldest expiry first. A lease that is named once is named again only after the
    /// retry interval, in case its revocation got lost.</summary>
    /// <param name="maximum">etcd takes 500 in each of its rounds, 500 ms apart.</param>
    public List<long> Advance(TimeSpan now, int maximum = RevokesPerSecond / 2)
    {
        List<long> expired = [];
        lock (_lock)
        {
            while (expired.Count < maximum && _expiries.First is { } lease && lease.LookAt <= now)
            {
                expired.Add(lease.Id);
                _expiries.AddOrMove(lease, now + _options.ExpiredRetryInterval);
            }
            _counts = _counts with { Expired = _counts.Expired + expired.Count };
        }
        return expired;
    }

    /// <summary>The revocation of an expired lease was dropped or rejected, so it need not wait for the retry interval.</summary>
    public void RevocationDropped(long leaseId, TimeSpan retryAt)
    {
        lock (_lock)
        {
            if (_leases.TryGetValue(leaseId, out LeaseEntry? lease) && lease.Expiry <= retryAt)
                _expiries.AddOrMove(lease, retryAt);
        }
    }

    /// <summary>Checkpoints to propose now, each at most once until it was applied. Renewals of their leases wait for
    /// <see cref="SettleCheckpoints"/>.</summary>
    public List<LeaseCheckpoint> DueCheckpoints(TimeSpan now, int maximum = 1000)
    {
        List<LeaseCheckpoint> due = [];
        lock (_lock)
        {
            while (due.Count < maximum && _checkpoints.TryPeek(out long leaseId, out TimeSpan at) && at <= now)
            {
                _checkpoints.Dequeue();
                if (!_leases.TryGetValue(leaseId, out LeaseEntry? lease) || lease.CheckpointAt != at || lease.Expiry <= now)
                    continue;
                lease.CheckpointAt = LeaseEntry.Forever;
                if (lease.HasPendingCheckpoint)
                    continue;
                long remainingSeconds = CeilingSeconds(lease.Expiry - now);
                lease.HasPendingCheckpoint = remainingSeconds < lease.TtlSeconds;
                if (lease.HasPendingCheckpoint)
                    due.Add(new LeaseCheckpoint(leaseId, remainingSeconds));
                else
                    ScheduleCheckpoint(lease, now); // Just renewed; etcd forgets such a lease until the next leader.
            }
        }
        return due;
    }

    /// <summary>Lets renewals continue, because these checkpoints, or resets that follow them in the log, have been applied.</summary>
    public void SettleCheckpoints(IEnumerable<LeaseCheckpoint> checkpoints)
    {
        lock (_lock)
        {
            foreach (LeaseCheckpoint checkpoint in checkpoints)
                _leases.GetValueOrDefault(checkpoint.LeaseId)?.HasPendingCheckpoint = false;
        }
    }

    /// <summary>The applied checkpoints from which a new leader would start.</summary>
    public List<LeaseCheckpoint> ListCheckpoints()
    {
        lock (_lock)
        {
            return [.. _leases.Values.Where(static lease => lease.CheckpointSeconds > 0)
                .Select(static lease => new LeaseCheckpoint(lease.Id, lease.CheckpointSeconds))];
        }
    }

    /// <summary>Finds the first key of a lease that lies outside the ranges; null if there is none, or no such lease.</summary>
    /// <remarks>It skips to the end of each range that holds a key, so its cost does not grow with the lease.</remarks>
    internal byte[]? FirstKeyOutside(long leaseId, KeyRanges ranges)
    {
        lock (_lock)
        {
            LeaseEntry? lease = _leases.GetValueOrDefault(leaseId);
            for (byte[]? from = []; from is not null && lease?.FirstKeyFrom(from) is { } key;)
            {
                CheckedKeys++;
                if (!ranges.Contains(key, out from))
                    return key;
            }
            return null;
        }
    }

    // Many leases that run out in the same second would keep the revocations busy for long. From the second on in
    // which more than 750 run out, the surplus is moved back in proportion; etcd's rule, number for number.
    private void SpreadExpiries(TimeSpan now, TimeSpan extend)
    {
        int targetPerSecond = 3 * SpreadLeases / 4;
        LeaseEntry[] leases = [.. _leases.Values];
        Array.Sort(leases, static (left, right) => (left.Expiry, left.Id).CompareTo((right.Expiry, right.Id)));
        TimeSpan windowStart = leases[0].Expiry - now;
        TimeSpan windowEnd = windowStart + TimeSpan.FromSeconds(1);
        int expiring = 0;
        foreach (LeaseEntry lease in leases)
        {
            TimeSpan remaining = lease.Expiry - now;
            if (remaining > windowEnd)
            {
                windowStart = remaining;
                windowEnd = windowStart + TimeSpan.FromSeconds(1);
                expiring = 1;
                continue;
            }
            if (++expiring <= targetPerSecond)
                continue;
            TimeSpan delay = TimeSpan.FromSeconds((double)expiring / targetPerSecond) - (remaining - windowStart);
            windowEnd = windowStart + delay;
            lease.Refresh(now, delay + extend);
            Schedule(lease, now);
        }
    }

    private void NoteSize(LeaseEntry lease)
    {
        if (lease.KeyCount <= LargeLeaseKeys)
            return;
        _large.Add(lease);
        if (lease.KeyCount > _largest.Keys)
            _largest = (lease.Id, lease.KeyCount);
    }

    private void Schedule(LeaseEntry lease, TimeSpan now)
    {
        _expiries.AddOrMove(lease, lease.Expiry);
        ScheduleCheckpoint(lease, now);
    }

    private void ScheduleCheckpoint(LeaseEntry lease, TimeSpan now)
    {
        if (_options.CheckpointInterval is not { } interval || lease.RemainingSeconds <= (long)interval.TotalSeconds)
            return;
        lease.CheckpointAt = now + interval;
        _checkpoints.Enqueue(lease.Id, lease.CheckpointAt);
    }

    private void Load()
    {
        foreach ((_, ReadOnlyMemory<byte> value) in _backend.Scan(Bucket.Lease))
        {
            Protocol.Leases.Lease record = LeaseRecord.Decode(value);
            long ttlSeconds = Math.Max(record.TTL, _options.MinimumTtlSeconds);
            _leases[record.ID] = new LeaseEntry(record.ID, ttlSeconds, record.RemainingTTL)
            {
                MayHaveUnknownCheckpoint = ttlSeconds > _options.CheckpointInterval?.TotalSeconds,
            };
        }
    }

    private void Store(LeaseEntry lease, long remainingSeconds) =>
        _backend.Put(Bucket.Lease, LeaseRecord.Key(lease.Id), LeaseRecord.Encode(lease.Id, lease.TtlSeconds, remainingSeconds));

    private static long CeilingSeconds(TimeSpan span) => (span.Ticks + TimeSpan.TicksPerSecond - 1) / TimeSpan.TicksPerSecond;

    // A key that is a slice of a larger request would keep all of it alive.
    private static byte[] Own(ReadOnlyMemory<byte> key) =>
        MemoryMarshal.TryGetArray(key, out ArraySegment<byte> segment) && segment.Array!.Length == segment.Count ? segment.Array : key.ToArray();
}

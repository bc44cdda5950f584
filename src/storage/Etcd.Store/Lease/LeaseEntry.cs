using Etcd.Store.Sharing;

namespace Etcd.Store.Lease;

/// <summary>One lease. Guarded by the lessor's lock.</summary>
internal sealed class LeaseEntry(long id, long ttlSeconds, long checkpointSeconds)
{
    /// <summary>Leases of a follower, or of a leader that has not been promoted, never run out.</summary>
    public static readonly TimeSpan Forever = TimeSpan.MaxValue;

    // Null, one key (most leases), or all keys. A lease per key is common, so the lone key needs no set.
    private byte[]? _onlyKey;
    private SortedSet<byte[]>? _keys;

    public long Id { get; } = id;

    /// <summary>Null if this member has not applied the grant since it opened its database, or authentication was off.</summary>
    public Author? Author { get; init; }

    /// <summary>TTL at the grant, in seconds; never below the minimum.</summary>
    public long TtlSeconds { get; } = ttlSeconds;

    /// <summary>Seconds left according to the last checkpoint; 0 if there is none.</summary>
    public long CheckpointSeconds { get; set; } = checkpointSeconds;

    /// <summary>The lease was loaded from the database, which has no checkpoints from before cluster version 3.6. Other members may
    /// still have one in memory, and would start from it as the leader.</summary>
    public bool MayHaveUnknownCheckpoint { get; set; }

    /// <summary>Monotonic time of expiry, or <see cref="Forever"/>.</summary>
    public TimeSpan Expiry { get; private set; } = Forever;

    /// <summary>When the expiry heap looks at this lease next: its expiry, or a retry after it.</summary>
    public TimeSpan LookAt { get; set; }

    /// <summary>When the next checkpoint is due. Queued times that differ from it are stale.</summary>
    public TimeSpan CheckpointAt { get; set; } = Forever;

    /// <summary>A checkpoint has been taken and may still be on its way into the log.</summary>
    public bool HasPendingCheckpoint { get; set; }

    /// <summary>Place in the expiry heap; -1 if it is not there.</summary>
    public int HeapIndex { get; set; } = -1;

    /// <summary>What a new leader starts from.</summary>
    public long RemainingSeconds => CheckpointSeconds > 0 ? CheckpointSeconds : TtlSeconds;

    /// <summary>In byte-wise order.</summary>
    public IEnumerable<byte[]> Keys => _keys ?? (_onlyKey is null ? Enumerable.Empty<byte[]>() : [_onlyKey]);

    public int KeyCount => _keys?.Count ?? (_onlyKey is null ? 0 : 1);

    /// <summary>The length of all its keys together.</summary>
    public long KeyBytes { get; private set; }

    public void Refresh(TimeSpan now, TimeSpan extend) => Expiry = now + extend + TimeSpan.FromSeconds(RemainingSeconds);

    public void Renew(TimeSpan now) => Expiry = now + TimeSpan.FromSeconds(TtlSeconds);

    public void NeverExpire() => (Expiry, HasPendingCheckpoint) = (Forever, false);

    /// <param name="key">A key that the lease does not have.</param>
    public void AddKey(byte[] key)
    {
        KeyBytes += key.Length;
        if (_keys is not null)
            _keys.Add(key);
        else if (_onlyKey is null)
            _onlyKey = key;
        else
            (_keys, _onlyKey) = (new SortedSet<byte[]>(KeyComparer.Instance) { _onlyKey, key }, null);
    }

    /// <param name="key">A key that the lease has.</param>
    public void RemoveKey(byte[] key)
    {
        KeyBytes -= key.Length;
        _keys?.Remove(key);
        _onlyKey = null;
    }

    /// <summary>Returns the smallest key that is not below <paramref name="from"/>; null if there is none.</summary>
    public byte[]? FirstKeyFrom(byte[] from)
    {
        byte[]? last = _keys is null ? _onlyKey : _keys.Max;
        if (last is null || KeyComparer.Instance.Compare(last, from) < 0)
            return null;
        return _keys is null ? last : _keys.GetViewBetween(from, last).Min;
    }

    public ReadOnlyMemory<byte>[] CopyKeys()
    {
        var keys = new ReadOnlyMemory<byte>[KeyCount];
        int count = 0;
        foreach (byte[] key in Keys)
            keys[count++] = key;
        return keys;
    }
}

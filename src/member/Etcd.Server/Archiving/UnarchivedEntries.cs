using System.Buffers;
using Etcd.Archive.Format;
using Etcd.Protocol.Raft;
using Etcd.Raft;
using Etcd.Server.Feed;
using Etcd.Store.Apply;

namespace Etcd.Server.Archiving;

/// <summary>Keeps and reads the applied entries that the chain lacks. They stay in raft's log, within the feed's bound. The archive's
/// thread.</summary>
internal sealed class UnarchivedEntries : IDisposable
{
    private const ulong Nothing = ulong.MaxValue;

    private readonly AppliedFeed _feed;
    private readonly MemoryStorage _storage;
    private FeedSubscription? _kept;
    private ulong _keptFrom = Nothing;
    private long _appendedAtLastRead;

    /// <summary>Keeps all that the start has read, until it is known where the chain ends.</summary>
    public UnarchivedEntries(AppliedFeed feed, MemoryStorage storage)
    {
        (_feed, _storage) = (feed, storage);
        KeepFrom(storage.FirstIndex);
    }

    /// <summary>Of raft's log, committed or not.</summary>
    public ulong LastIndex => _storage.LastIndex;

    /// <summary>About how much the log has grown since <see cref="ReadAsync"/>.</summary>
    public long NewBytes => _storage.AppendedBytes - _appendedAtLastRead;

    /// <summary>Calls back once, on another thread, when the log has grown by so much from now on.</summary>
    public void RingAfter(long bytes, Action ring) => _feed.RingAt(_storage.AppendedBytes + bytes, ring);

    /// <summary>Whether a snapshot at this index would keep the next start from reading wanted entries. Any thread.</summary>
    public bool AreNeededUpTo(ulong index) => Volatile.Read(ref _keptFrom) is var from && from <= index && !IsGone(from);

    /// <param name="index">The chain's last entry: it is kept to be compared.</param>
    public void KeepFrom(ulong index)
    {
        if (index == _keptFrom)
            return;
        FeedSubscription? before = _kept;
        _kept = _feed.Subscribe(index);
        Volatile.Write(ref _keptFrom, index);
        before?.Dispose();
    }

    /// <summary>Once one entry is lost, those after it are of no use.</summary>
    public void ReleaseIfBroken()
    {
        if (_kept is not null && IsGone(_keptFrom))
            Dispose();
    }

    /// <summary>Keeps the entries from an index on while a segment that ends there is created.</summary>
    public IDisposable KeepAlso(ulong index) => _feed.Subscribe(index);

    /// <param name="index">Is applied.</param>
    /// <returns>Empty if the entry has left the log, or has a password.</returns>
    public async Task<string> FingerprintAsync(ulong index, CancellationToken cancellationToken)
    {
        if (index < _storage.FirstIndex)
            return "";
        using FeedSubscription reader = _feed.Subscribe(index);
        FeedBatch batch = await reader.ReadAsync(cancellationToken);
        return batch.FollowsGap ? "" : FingerprintOf(batch.Entries[0]);
    }

    /// <summary>An entry with a password has none, because its checksum would help to guess the password.</summary>
    public static string FingerprintOf(in Entry entry) => ClearPasswords.AreIn(entry) ? "" : SegmentPayload.Fingerprint(entry);

    /// <summary>Writes applied entries into a payload, until the last one or until it has enough bytes. Passwords are
    /// written as hashes.</summary>
    /// <returns>The last entry that was written; null if the first has left the log.</returns>
    public async Task<Entry?> ReadAsync(
        ulong first, ulong last, ArrayBufferWriter<byte> payload, int enoughBytes, CancellationToken cancellationToken)
    {
        if (first < _storage.FirstIndex)
            return null;
        long appended = _storage.AppendedBytes;
        using FeedSubscription reader = _feed.Subscribe(first);
        Entry? written = null;
        while (await reader.ReadAsync(cancellationToken) is { FollowsGap: false } batch)
        {
            for (int i = 0; i < batch.Entries.Count; i++)
            {
                Entry entry = batch.Entries[i];
                SegmentPayload.Write(payload, ClearPasswords.Remove(entry));
                written = entry;
                if (entry.Index == last)
                    _appendedAtLastRead = appended;
                if (entry.Index == last || payload.WrittenCount >= enoughBytes)
                    return entry;
            }
        }
        return written;
    }

    public void Dispose()
    {
        Volatile.Write(ref _keptFrom, Nothing);
        _kept?.Dispose();
        _kept = null;
    }

    private bool IsGone(ulong keptFrom) => keptFrom + 1 < _storage.FirstIndex;
}

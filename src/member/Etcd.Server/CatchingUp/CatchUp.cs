using Etcd.Foundation.Logging;
using Etcd.Protocol.Raft;
using Etcd.Raft;
using Etcd.Server.Loop;
using Etcd.Wal.Indexing;

namespace Etcd.Server.CatchingUp;

/// <summary>Gives raft the entries that a follower lacks and memory no longer has, from the log's segments
/// (docs/internals/catching-up.md). Member loop.</summary>
/// <remarks>The choice between entries and a snapshot is made once. After either, the follower gets entries until it needs only those in
/// memory, so that a snapshot does not lead to the next.</remarks>
internal sealed class CatchUp(
    EntryIndex index, EntryReader reader, MemoryStorage storage, CatchUpCosts costs, LogLimits limits, TimeProvider clock, Logger log)
    : ICompactedLog
{
    private readonly SortedDictionary<ulong, Follower> _followers = [];

    public ulong MaxInflightBytes => (ulong)limits.ReadAgainBytes;

    public ulong? TermOf(ulong entry) => index.TermOf(entry);

    public RaftError? Entries(ulong follower, ulong from, out ReadOnlyMemory<Entry> entries)
    {
        entries = default;
        if (index.TailFrom(from) is not { } missing)
            return RaftError.Compacted;
        if (!_followers.TryGetValue(follower, out Follower? state))
        {
            if (!costs.PrefersEntries(missing))
                return RaftError.Compacted;
            _followers[follower] = state = new Follower();
        }
        if (state.StartedAt is null)
            Begin(follower, state, from, missing);
        if (state.Entries is [var first, ..] && first.Index == from)
        {
            state.SentBytes += state.Entries.Sum(static entry => entry.Data.Length);
            (entries, state.Entries) = (state.Entries, []);
            return null;
        }
        if (!state.IsReading)
            reader.Request(follower, from, storage.FirstIndex - 1);
        state.IsReading = true;
        return RaftError.Unavailable;
    }

    /// <param name="entries">Empty if they could not be read.</param>
    public void EntriesRead(ulong follower, Entry[] entries)
    {
        if (_followers.TryGetValue(follower, out Follower? state))
            (state.Entries, state.IsReading) = (entries, false);
    }

    public void SnapshotArrived(ulong follower) => _followers.TryAdd(follower, new Follower());

    /// <summary>Called every heartbeat interval: forgets the followers that have caught up, or follow somebody else.</summary>
    public void Tick(RaftNode raft)
    {
        if (_followers.Count == 0)
            return;
        IReadOnlyList<MemberProgress> members = raft.Status().Progress;
        foreach ((ulong id, Follower state) in _followers.ToArray())
        {
            bool isFollower = members.Any(member => member.Id == id);
            if (isFollower && !members.Any(member => member.Id == id && member.MatchIndex + 1 >= storage.FirstIndex))
                continue;
            _followers.Remove(id);
            if (isFollower && state.StartedAt is { } started)
            {
                log.Info(
                    "sent the entries that another member had missed", LogField.Hex("remote-peer-id", id),
                    ("bytes-from-disk", state.SentBytes), ("took", clock.GetElapsedTime(started)));
            }
        }
    }

    private void Begin(ulong follower, Follower state, ulong from, LogTail missing)
    {
        state.StartedAt = clock.GetTimestamp();
        log.Info(
            "sending missed entries from the write-ahead log", LogField.Hex("remote-peer-id", follower), ("first-index", from),
            ("entries", missing.Entries), ("bytes", missing.Bytes));
    }

    private sealed class Follower
    {
        /// <summary>Read, and not sent yet.</summary>
        public Entry[] Entries { get; set; } = [];

        public bool IsReading { get; set; }

        /// <summary>Null until it needs an entry from the segments.</summary>
        public long? StartedAt { get; set; }

        public long SentBytes { get; set; }
    }
}

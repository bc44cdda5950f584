using Etcd.Raft;

namespace Etcd.Server.Loop;

/// <summary>Whether a leader with little memory waits for a voter that is behind but moving. Member loop.</summary>
/// <remarks>Its log holds a few large entries. A follower that falls out of it needs a snapshot, during which it falls out again, so it
/// would serve nothing for as long as the writes go on. CockroachDB's proposal quota does the same.</remarks>
/// <param name="allowedLag">See <see cref="LogLimits.FollowerLagBytes"/>.</param>
/// <param name="catchUpEntries">A follower that lacks more would get a snapshot with any memory, and is not waited for.</param>
/// <param name="patienceTicks">A follower that has not moved for so long is not waited for.</param>
internal sealed class FollowerPace(RaftNode raft, MemoryStorage storage, Func<long?> allowedLag, ulong catchUpEntries, int patienceTicks)
{
    private readonly Dictionary<ulong, (ulong MatchIndex, long Tick)> _lastMoves = [];
    private long _bytesSinceLook;
    private bool _waits;

    /// <summary>The leader has appended so much.</summary>
    public void Count(long bytes) => _bytesSinceLook += bytes;

    public bool MustWait(long tick)
    {
        if (allowedLag() is not { } lagBytes)
            return false;
        // A look allocates and walks the log, so it is not made for every small batch.
        if (_waits || _bytesSinceLook >= lagBytes / 4)
            (_waits, _bytesSinceLook) = (IsSomeFollowerBehind(lagBytes, tick), 0);
        return _waits;
    }

    private bool IsSomeFollowerBehind(long lagBytes, long tick)
    {
        RaftStatus status = raft.Status();
        ulong committed = Math.Min(status.Basic.HardState.Commit, storage.LastIndex), needed = storage.IndexBefore(committed, lagBytes);
        bool isBehind = false;
        foreach (MemberProgress follower in status.Progress)
        {
            if (!_lastMoves.TryGetValue(follower.Id, out (ulong MatchIndex, long Tick) moved) || moved.MatchIndex != follower.MatchIndex)
                _lastMoves[follower.Id] = moved = (follower.MatchIndex, tick);
            isBehind |= follower is { State: ProgressState.Replicate, IsLearner: false } && follower.Id != status.Basic.Id
                && follower.MatchIndex < needed && committed - follower.MatchIndex <= catchUpEntries && tick - moved.Tick <= patienceTicks;
        }
        return isBehind;
    }
}

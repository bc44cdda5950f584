using Etcd.Raft;

namespace Etcd.Server.Loop;

/// <summary>Whether a leader with little memory waits for a voter that is behind.</summary>
/// <remarks>Its log holds a few large entries. A follower that falls out of it needs a snapshot, during which it falls out again, so a
/// short pause of a healthy follower would keep it from serving for as long as the writes go on. But a slow minority must not set the pace
/// of the cluster. So waiting costs credit, one account for all voters, which the leader earns while it does not wait.</remarks>
/// <param name="allowedLag">See <see cref="LogLimits.FollowerLagBytes"/>.</param>
/// <param name="catchUpEntries">A follower that lacks more would get a snapshot with any memory, and is not waited for.</param>
/// <param name="savedTicks">Ticks of waiting for which credit can be saved.</param>
internal sealed class FollowerPace(RaftNode raft, MemoryStorage storage, Func<long?> allowedLag, ulong catchUpEntries, int savedTicks)
{
    /// <summary>Ticks without waiting that pay for one with: in the long run the leader waits a fifth of the time at most.</summary>
    private const int WaitPrice = 4;

    private int _credit = WaitPrice * savedTicks;
    private long _bytesSinceLook;
    private bool _isBehind;

    /// <summary>The leader has appended so much.</summary>
    public void Count(long bytes) => _bytesSinceLook += bytes;

    public void Tick() => _credit = _isBehind && MustWait() ? _credit - WaitPrice : Math.Min(_credit + 1, WaitPrice * savedTicks);

    public bool MustWait()
    {
        if (_credit < WaitPrice || allowedLag() is not { } lagBytes)
            return false;
        // A look allocates and walks the log, so it is not made for every small batch.
        if (_isBehind || _bytesSinceLook >= lagBytes / 4)
            (_isBehind, _bytesSinceLook) = (IsSomeVoterBehind(lagBytes), 0);
        return _isBehind;
    }

    private bool IsSomeVoterBehind(long lagBytes)
    {
        RaftStatus status = raft.Status();
        ulong committed = Math.Min(status.Basic.HardState.Commit, storage.LastIndex), needed = storage.IndexBefore(committed, lagBytes);
        // One whose next entry has left the log needs a snapshot, however long the leader waits.
        return status.Progress.Any(follower =>
            follower is { State: ProgressState.Replicate, IsLearner: false } && follower.Id != status.Basic.Id
            && follower.MatchIndex < needed && committed - follower.MatchIndex <= catchUpEntries
            && follower.NextIndex >= storage.FirstIndex);
    }
}

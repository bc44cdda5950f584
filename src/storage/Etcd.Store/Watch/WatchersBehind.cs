using Etcd.Foundation.FailPoints;

namespace Etcd.Store.Watch;

/// <summary>The watchers that wait for history, and the choice of those that the next batch serves. Users take turns, with one batch each.
/// The hub's lock guards it.</summary>
internal sealed class WatchersBehind
{
    private static int MaxWatchersPerStep => Limit.Of(512, least: 1);

    private readonly Dictionary<string, Queue<Watcher>> _byUser = [];
    private readonly Queue<string> _turns = new();
    private int _turnsLeftInRound;
    private bool _servesOldest;

    /// <summary>Includes watchers that were closed while they waited.</summary>
    public IEnumerable<Watcher> All => _turns.SelectMany(user => _byUser[user]);

    public void Add(Watcher watcher)
    {
        string user = watcher.Stream.Client.User;
        if (!_byUser.TryGetValue(user, out Queue<Watcher>? watchers))
        {
            _byUser[user] = watchers = new Queue<Watcher>();
            _turns.Enqueue(user);
        }
        watchers.Enqueue(watcher);
    }

    /// <summary>Takes watchers of the next user who has space for events, and marks them as catching up.</summary>
    public List<Watcher> Choose()
    {
        List<Watcher> chosen = [];
        for (int left = Math.Max(_turns.Count, 1); left > 0 && chosen.Count == 0; left--)
        {
            if (--_turnsLeftInRound <= 0)
                (_turnsLeftInRound, _servesOldest) = (_turns.Count, !_servesOldest);
            if (!_turns.TryDequeue(out string? user))
                break;
            Queue<Watcher> watchers = _byUser[user];
            Choose(watchers, chosen);
            if (watchers.Count > 0)
                _turns.Enqueue(user);
            else
                _byUser.Remove(user);
        }
        return chosen;
    }

    private void Choose(Queue<Watcher> watchers, List<Watcher> chosen)
    {
        // Every second round serves a user's watchers that are furthest behind. They join the others as they reach them, so all of them
        // together read the history about twice. The rounds in between take them in order, so that no watcher waits for that whole pass.
        long? start = _servesOldest ? OldestWanted(watchers) : null;
        for (int left = watchers.Count; left > 0 && chosen.Count < MaxWatchersPerStep; left--)
        {
            Watcher watcher = watchers.Dequeue();
            if (watcher.State != WatcherState.Behind)
                continue;
            // One batch of history serves watchers whose next revisions are close to each other.
            bool isClose = start is null || Math.Abs(watcher.NextRevision - start.Value) <= HistoryBatch.MaxRevisions;
            if (isClose && watcher.Stream.Queue.HasRoomOrWaits())
            {
                start ??= watcher.NextRevision;
                watcher.State = WatcherState.CatchingUp;
                chosen.Add(watcher);
                continue;
            }
            watchers.Enqueue(watcher);
        }
    }

    /// <summary>The oldest revision that a watcher with space in its queue misses; null if there is no such watcher.</summary>
    private static long? OldestWanted(Queue<Watcher> watchers)
    {
        long? oldest = null;
        foreach (Watcher watcher in watchers)
        {
            bool isOlder = watcher.State == WatcherState.Behind && watcher.NextRevision < (oldest ?? long.MaxValue);
            if (isOlder && watcher.Stream.Queue.HasRoomOrWaits())
                oldest = watcher.NextRevision;
        }
        return oldest;
    }
}

using Etcd.Foundation.Sharing;
using Etcd.Store.Mvcc;

namespace Etcd.Store.Watch;

/// <summary>Which events a watcher has.</summary>
internal enum WatcherState : byte
{
    /// <summary>Has everything up to the hub's revision and gets new changes as they come.</summary>
    Synced,

    /// <summary>Misses events, and waits until they are read from history.</summary>
    Behind,

    /// <summary>History is being read for it.</summary>
    CatchingUp,

    /// <summary>Its next revision was compacted away. The client was told so; nothing more is sent until it cancels.</summary>
    Compacted,

    Closed,
}

/// <summary>One watch. Everything that changes is guarded by the hub's lock.</summary>
internal sealed class Watcher(WatchStream stream, long id, byte[] key, byte[]? end, bool isSingle, WatchFlags flags, long startRevision)
{
    private static readonly byte[] s_noEnd = [0];

    public WatchStream Stream => stream;

    public long Id => id;

    public byte[] Key => key;

    /// <inheritdoc cref="WatchCreate.Account"/>
    public SessionAccount? Account { get; init; }

    /// <summary>Exclusive; null: no end.</summary>
    public byte[]? End => end;

    public bool IsSingle => isSingle;

    /// <summary>As in <see cref="WatchCreate"/>.</summary>
    public byte[] RangeEnd => isSingle ? [] : end ?? s_noEnd;

    public bool WantsPrevious => (flags & WatchFlags.PreviousKeyValue) != WatchFlags.None;

    public bool WantsProgress => (flags & WatchFlags.ProgressNotify) != WatchFlags.None;

    public bool WantsFragments => (flags & WatchFlags.Fragment) != WatchFlags.None;

    /// <summary>As the client asked for it; 0 for "from now".</summary>
    public long StartRevision => startRevision;

    public WatcherState State { get; set; }

    /// <summary>Smallest revision that it may still get. Only valid while it misses events.</summary>
    public long NextRevision { get; set; }

    /// <summary>An event was queued since the last progress tick.</summary>
    public bool HadEvent { get; set; }

    /// <summary>The revision up to which its client knows that it has all events: that of its start, or of its last event.</summary>
    public long KnownRevision { get; set; }

    /// <summary>Its neighbours in a <see cref="WatcherList"/>.</summary>
    public Watcher? Before { get; set; }

    public Watcher? After { get; set; }

    /// <summary>It has fallen behind after it was in sync, as opposed to having started in the past.</summary>
    public bool WasSynced { get; set; }

    /// <summary>Events of the revision that is being handed out, if it has several changes.</summary>
    public List<FoundEvent>? Gathered { get; set; }

    public bool Covers(ReadOnlySpan<byte> changed) => new KeyRange(key, RangeEnd).Contains(changed);

    public bool Filters(bool isDelete) => (flags & (isDelete ? WatchFlags.NoDelete : WatchFlags.NoPut)) != WatchFlags.None;
}

/// <summary>The watchers of one key or range, in the order in which they came. They are linked in a ring, so a list needs no object of its own.
/// A watcher is in one list at a time.</summary>
internal static class WatcherList
{
    /// <param name="first">Null for a new list.</param>
    /// <returns>The list's first watcher.</returns>
    public static Watcher Add(Watcher? first, Watcher watcher)
    {
        Watcher before = first?.Before ?? watcher, after = first ?? watcher;
        (watcher.Before, watcher.After) = (before, after);
        before.After = after.Before = watcher;
        return after;
    }

    /// <returns>The list's first watcher; null if none is left.</returns>
    public static Watcher? Remove(Watcher first, Watcher watcher)
    {
        Watcher before = watcher.Before!, after = watcher.After!;
        (before.After, after.Before) = (after, before);
        watcher.Before = watcher.After = null;
        if (after == watcher)
            return null;
        return first == watcher ? after : first;
    }

    public static void AddTo(Watcher first, List<Watcher> target)
    {
        target.Add(first);
        for (Watcher next = first.After!; next != first; next = next.After!)
            target.Add(next);
    }
}

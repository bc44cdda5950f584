namespace Etcd.Kubernetes.Api;

/// <summary>Keeps the last response about an object for as long as a watch of that object is open and silent. Thread-safe.</summary>
/// <remarks>The events are not parsed. Each only makes the next read ask the API, as every read does while there is no watch.</remarks>
internal sealed class ResponseCache(ResponseCache.Watch watchAsync, TimeProvider clock) : IDisposable
{
    /// <summary>Limits the attempts of a pod whose Role does not allow watches.</summary>
    private static readonly TimeSpan s_betweenWatches = TimeSpan.FromSeconds(30);

    private readonly Lock _lock = new();
    private readonly Dictionary<string, Entry> _entries = [];
    private readonly CancellationTokenSource _stopping = new();

    /// <summary>Runs a watch until the API server ends it.</summary>
    /// <param name="changed">Called for each event. The first event has the object's present state.</param>
    /// <exception cref="KubernetesException">The watch was rejected, or has broken.</exception>
    public delegate Task Watch(string path, Action changed, CancellationToken cancellationToken);

    public async Task<T> ReadAsync<T>(string watchPath, Func<Task<T>> readAsync) where T : notnull
    {
        Slot? slot;
        lock (_lock)
            slot = EnsureWatch(watchPath).Slot;
        if (slot?.Response is T known)
            return known;
        T response = await readAsync();
        slot?.Response = response;
        return response;
    }

    /// <summary>Drops the response after a write, whose event may arrive after the next read.</summary>
    public void Forget(string watchPath)
    {
        lock (_lock)
        {
            if (_entries.GetValueOrDefault(watchPath) is { Slot: not null } entry)
                entry.Slot = new Slot();
        }
    }

    public void Dispose() => _stopping.Cancel();

    private Entry EnsureWatch(string path)
    {
        if (!_entries.TryGetValue(path, out Entry? entry)
            || (entry.Watching.IsCompleted && clock.GetElapsedTime(entry.StartedAt) >= s_betweenWatches))
        {
            entry = _entries[path] = new Entry(clock.GetTimestamp());
            entry.Watching = FollowAsync(path, entry);
        }
        return entry;
    }

    private async Task FollowAsync(string path, Entry entry)
    {
        // A failure needs no report. The reads then go to the API, and report their own failures.
        await watchAsync(path, () => Replace(new Slot()), _stopping.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Replace(null);

        void Replace(Slot? slot)
        {
            lock (_lock)
                entry.Slot = slot;
        }
    }

    private sealed class Entry(long startedAt)
    {
        public long StartedAt => startedAt;

        public Task Watching { get; set; } = Task.CompletedTask;

        /// <summary>Null unless the watch is open.</summary>
        public Slot? Slot { get; set; }
    }

    /// <summary>Holds a response. Each event replaces the slot, so a response that an event has overtaken is never reused.</summary>
    private sealed class Slot
    {
        public object? Response { get; set; }
    }
}

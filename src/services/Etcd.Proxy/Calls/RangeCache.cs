using System.Text;
using Etcd.Foundation.Metrics;

namespace Etcd.Proxy.Calls;

/// <summary>Answers to ranges, for callers that do not mind old ones (<c>serializable</c>).</summary>
/// <remarks>A write through this proxy removes what it touches, and also keeps out answers that were on their way meanwhile. Writes that went
/// elsewhere are noticed late: no answer is given for longer than <see cref="MaxAge"/>. Thread-safe.
/// <code>
/// Begin(range) ── ask a member ── Complete: kept, unless Invalidate(an overlapping range) came between
/// </code></remarks>
internal sealed class RangeCache
{
    /// <summary>As many as etcd's proxy keeps.</summary>
    private const int MaxEntries = 2048;

    private const int MaxEntryBytes = 1024 * 1024;
    private const int MaxBytes = 64 * 1024 * 1024;

    private readonly TimeProvider _clock;
    private readonly Counter _hits;
    private readonly Counter _misses;
    private readonly Lock _lock = new();
    private readonly Dictionary<string, LinkedListNode<Entry>> _byId = new(StringComparer.Ordinal);
    // Most recently used first.
    private readonly LinkedList<Entry> _entries = new();
    private readonly HashSet<Filling> _fillings = [];
    // Most writes touch one key, and most answers are about one: these two spare a look at every entry.
    private readonly Dictionary<string, HashSet<LinkedListNode<Entry>>> _ofOneKey = new(StringComparer.Ordinal);
    private readonly HashSet<LinkedListNode<Entry>> _ofManyKeys = [];
    private long _bytes;

    public RangeCache(MetricRegistry registry, TimeProvider clock)
    {
        _clock = clock;
        // Compat: etcd's help texts; hits and misses are gauges there.
        registry.AddSampledGauge("etcd_grpc_proxy_cache_keys_total", "Total number of keys/ranges cached", () => _byId.Count);
        _hits = new Counter();
        _misses = new Counter();
        registry.AddSampledGauge("etcd_grpc_proxy_cache_hits_total", "Total number of cache hits", () => _hits.Value);
        registry.AddSampledGauge("etcd_grpc_proxy_cache_misses_total", "Total number of cache misses", () => _misses.Value);
    }

    /// <summary>How old an answer may get.</summary>
    public static TimeSpan MaxAge { get; } = TimeSpan.FromSeconds(5);

    /// <summary>Whether a write has nothing to remove.</summary>
    public bool IsIdle
    {
        get
        {
            lock (_lock)
                return _byId.Count + _fillings.Count == 0;
        }
    }

    /// <param name="id">Equal for requests with equal answers.</param>
    public bool TryGet(string id, out ReadOnlyMemory<byte> answer)
    {
        answer = default;
        lock (_lock)
        {
            if (_byId.TryGetValue(id, out LinkedListNode<Entry>? node) && _clock.GetElapsedTime(node.Value.Since) < MaxAge)
            {
                _entries.Remove(node);
                _entries.AddFirst(node);
                answer = node.Value.Answer;
            }
        }
        (answer.IsEmpty ? _misses : _hits).Increment();
        return !answer.IsEmpty;
    }

    /// <summary>Before a member is asked.</summary>
    public Filling Begin(string id, KeyInterval range)
    {
        var filling = new Filling(id, range, _clock.GetTimestamp());
        lock (_lock)
            _fillings.Add(filling);
        return filling;
    }

    /// <summary>After it was asked.</summary>
    /// <param name="answer">Empty if there is none.</param>
    public void Complete(Filling filling, ReadOnlyMemory<byte> answer)
    {
        lock (_lock)
        {
            // An older answer must go even if this one cannot take its place.
            if (!answer.IsEmpty && _byId.TryGetValue(filling.Id, out LinkedListNode<Entry>? old))
                Remove(old);
            if (!_fillings.Remove(filling) || answer.IsEmpty || answer.Length + filling.Id.Length > MaxEntryBytes)
                return;
            Add(_entries.AddFirst(new Entry(filling.Id, filling.Range, answer, filling.Since)));
            while (_byId.Count > MaxEntries || _bytes > MaxBytes)
                Remove(_entries.Last!);
        }
    }

    /// <summary>Something in a range was or may have been written.</summary>
    public void Invalidate(KeyInterval written)
    {
        lock (_lock)
        {
            _fillings.RemoveWhere(filling => filling.Range.Overlaps(written));
            LinkedListNode<Entry>[] touched = written.IsSingle
                ? [.. _ofOneKey.GetValueOrDefault(NameOf(written)) ?? [], .. _ofManyKeys.Where(node => node.Value.Range.Overlaps(written))]
                : [.. _byId.Values.Where(node => node.Value.Range.Overlaps(written))];
            Array.ForEach(touched, Remove);
        }
    }

    /// <summary>Something was written to unknown keys.</summary>
    public void Clear()
    {
        lock (_lock)
        {
            _fillings.Clear();
            _byId.Clear();
            _ofOneKey.Clear();
            _ofManyKeys.Clear();
            _entries.Clear();
            _bytes = 0;
        }
    }

    private void Add(LinkedListNode<Entry> node)
    {
        Entry entry = node.Value;
        _byId[entry.Id] = node;
        _bytes += entry.Bytes;
        if (!entry.Range.IsSingle)
            _ofManyKeys.Add(node);
        else if (_ofOneKey.TryGetValue(NameOf(entry.Range), out HashSet<LinkedListNode<Entry>>? others))
            others.Add(node);
        else
            _ofOneKey[NameOf(entry.Range)] = [node];
    }

    private void Remove(LinkedListNode<Entry> node)
    {
        Entry entry = node.Value;
        _entries.Remove(node);
        _byId.Remove(entry.Id);
        _bytes -= entry.Bytes;
        if (!entry.Range.IsSingle)
            _ofManyKeys.Remove(node);
        else if (_ofOneKey.TryGetValue(NameOf(entry.Range), out HashSet<LinkedListNode<Entry>>? all) && all.Remove(node) && all.Count == 0)
            _ofOneKey.Remove(NameOf(entry.Range));
    }

    private static string NameOf(in KeyInterval range) => Encoding.Latin1.GetString(range.Key.Span);

    /// <summary>An answer that a member was asked for.</summary>
    public sealed class Filling(string id, KeyInterval range, long since)
    {
        public string Id { get; } = id;

        public KeyInterval Range { get; } = range;

        public long Since { get; } = since;
    }

    private sealed record Entry(string Id, KeyInterval Range, ReadOnlyMemory<byte> Answer, long Since)
    {
        /// <summary>The request counts, too: a client may make its keys as long as it likes.</summary>
        public long Bytes => Answer.Length + ((long)Id.Length * sizeof(char)) + Range.Key.Length + Range.RangeEnd.Length;
    }
}

using System.Buffers.Binary;
using System.Collections.Concurrent;
using Etcd.Foundation.FailPoints;
using Etcd.Foundation.Threading;
using Etcd.Protocol.Errors;
using Etcd.Raft;
using Etcd.Server.Loop;

namespace Etcd.Server.Reads;

/// <summary>Makes a linearizable read wait until this member has applied all that was committed when the read began (Raft thesis
/// §6.4).</summary>
/// <remarks>Readers that arrive while a read index request is in flight form the next batch, and one request to raft serves the whole
/// batch. Any thread may call <see cref="WaitAsync"/>. Only the raft loop calls <see cref="TakeBatch"/>, <see cref="IndexKnown"/> and
/// <see cref="TakeUnanswered"/>, and only the apply loop calls <see cref="AppliedUpTo"/>.</remarks>
/// <param name="nextId">Makes request ids. They must be unique in the cluster, because the leader tells requests apart by them.</param>
/// <param name="raft">The inbox of the raft loop, which requests the read index.</param>
/// <param name="executor">Resumes the readers.</param>
internal sealed class ReadBarrier(Func<ulong> nextId, LoopInbox raft, IExecutor executor, TimeProvider clock)
{
    /// <summary>The number of read index requests that may be in flight. Each costs the leader a round of heartbeats; a second request
    /// shortens the wait of readers that missed the first.</summary>
    private const int MaxInFlight = 2;

    /// <summary>The in-flight limit on a slow or broken link, where extra requests are sent <see cref="s_slowLinkPause"/> apart.</summary>
    private const int MaxInFlightOnSlowLink = 8;

    private const int PoolSize = 4096;

    private static readonly TimeSpan s_slowLinkPause = TimeSpan.FromMilliseconds(10);

    private readonly Lock _lock = new();
    private readonly ConcurrentQueue<WaitingReader> _pool = new();
    private readonly List<ReaderBatch> _asked = [];
    private readonly List<ReaderBatch> _waitingForApply = [];
    private ReaderBatch? _gathering;
    private ulong _appliedIndex;
    private long _lastAskedAt;
    private EtcdError? _ended;

    private bool MayAsk =>
        _asked.Count < MaxInFlight || (_asked.Count < MaxInFlightOnSlowLink && clock.GetElapsedTime(_lastAskedAt) >= s_slowLinkPause);

    public ValueTask WaitAsync(CancellationToken cancellationToken)
    {
        if (!_pool.TryDequeue(out WaitingReader? reader))
            reader = new WaitingReader(this);
        long now = clock.GetTimestamp();
        ValueTask done;
        bool first = false;
        lock (_lock)
        {
            if (_ended is not null)
                return ValueTask.FromException(new EtcdException(_ended));
            if (_gathering is null)
            {
                _gathering = new ReaderBatch(nextId(), executor);
                first = true;
            }
            done = reader.Begin(_gathering.Id, now);
            _gathering.Add(reader);
        }
        reader.EndWaitOn(cancellationToken);
        if (first)
            raft.Tell(LoopEvent.ReadersWait.Instance);
        return done;
    }

    /// <summary>Takes a reader back into the pool after its caller has continued.</summary>
    public void Return(WaitingReader reader)
    {
        if (_pool.Count < PoolSize)
            _pool.Enqueue(reader);
    }

    /// <summary>Closes the gathering batch: readers that come later join the next one.</summary>
    /// <returns>The context for raft's ReadIndex, or null if no reader waits or too many requests are in flight.</returns>
    public byte[]? TakeBatch()
    {
        lock (_lock)
        {
            if (_gathering is not { } batch || !MayAsk)
                return null;
            (_gathering, _lastAskedAt) = (null, clock.GetTimestamp());
            _asked.Add(batch);
            return Context(batch.Id);
        }
    }

    /// <summary>The number of read index requests in flight.</summary>
    public int Asked
    {
        get
        {
            lock (_lock)
                return _asked.Count;
        }
    }

    /// <summary>Whether a batch of readers is waiting and its read index may be requested now.</summary>
    public bool HasQuestion
    {
        get
        {
            lock (_lock)
                return _gathering is not null && MayAsk;
        }
    }

    /// <summary>Returns a new context for each batch that still lacks a read index, because raft drops requests when the leader
    /// changes.</summary>
    /// <remarks>A context is never reused, because older Go leaders confirm reads by context. A late heartbeat response to the first use
    /// would confirm the second use and every read before it (etcd issue 20418).</remarks>
    public IReadOnlyList<byte[]> TakeUnanswered()
    {
        lock (_lock)
            return [.. _asked.Select(batch => Context(batch.AskAgainAs(nextId())))];
    }

    /// <summary>Counts a retry for each request in flight, and fails the readers of those that exceed the given number of rounds.</summary>
    public void GiveUpAfter(int rounds, EtcdError reason) => FailAsked(batch => ++batch.Rounds > rounds, reason);

    /// <summary>Fails all readers whose read index request is in flight. Readers that only wait for entries to be applied keep
    /// waiting.</summary>
    public void FailUnanswered(EtcdError reason) => FailAsked(static _ => true, reason);

    /// <summary>Fails the readers that have waited longer than the given age. A timer calls it regularly.</summary>
    public void RefuseOlderThan(TimeSpan age, EtcdError reason)
    {
        long moment = clock.GetTimestamp() - (long)(age.TotalSeconds * clock.TimestampFrequency);
        List<WaitingReader> late = [];
        lock (_lock)
        {
            foreach (ReaderBatch batch in All())
                batch.TakeStartedBefore(moment, late);
        }
        foreach (WaitingReader reader in late)
            reader.Complete(reason);
    }

    public void IndexKnown(in ReadState state)
    {
        if (state.Context.Length != sizeof(ulong))
            return;
        ReaderBatch? ready = null;
        lock (_lock)
        {
            if (FindAsked(BinaryPrimitives.ReadUInt64BigEndian(state.Context.Span)) is not { } batch)
                return;
            _asked.Remove(batch);
            ulong index = state.Index;
            Planted.Bug("ReadBeforeApplied", ref index, wrong: 0ul);
            batch.Index = index;
            if (batch.Index <= _appliedIndex)
                ready = batch;
            else
                _waitingForApply.Add(batch);
        }
        ready?.Resume(refusal: null);
    }

    public void AppliedUpTo(ulong index)
    {
        lock (_lock)
        {
            _appliedIndex = index;
            for (int i = _waitingForApply.Count - 1; i >= 0; i--)
            {
                if (_waitingForApply[i].Index > index)
                    continue;
                _waitingForApply[i].Resume(refusal: null);
                _waitingForApply.RemoveAt(i);
            }
        }
    }

    /// <summary>Fails all current and future readers, because the member is stopping.</summary>
    public void Fail(EtcdError reason)
    {
        lock (_lock)
        {
            _ended = reason;
            foreach (ReaderBatch batch in All())
                batch.Resume(reason);
            _asked.Clear();
            _waitingForApply.Clear();
            _gathering = null;
        }
    }

    private ReaderBatch? FindAsked(ulong requestId)
    {
        foreach (ReaderBatch batch in _asked)
        {
            if (batch.WasAskedAs(requestId))
                return batch;
        }
        return null;
    }

    private IEnumerable<ReaderBatch> All() =>
        _gathering is null ? _asked.Concat(_waitingForApply) : _asked.Concat(_waitingForApply).Append(_gathering);

    private void FailAsked(Func<ReaderBatch, bool> isMeant, EtcdError reason)
    {
        lock (_lock)
        {
            foreach (ReaderBatch batch in _asked.Where(isMeant).ToArray())
            {
                _asked.Remove(batch);
                batch.Resume(reason);
            }
        }
    }

    private static byte[] Context(ulong id)
    {
        byte[] context = new byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64BigEndian(context, id);
        return context;
    }
}

using System.Buffers.Binary;
using System.Collections.Concurrent;
using Etcd.Foundation.FailPoints;
using Etcd.Foundation.Threading;
using Etcd.Protocol.Errors;
using Etcd.Raft;
using Etcd.Server.Loop;

namespace Etcd.Server.Reads;

/// <summary>Lets readers wait until everything that was committed when they asked is applied here (thesis §6.4).</summary>
/// <remarks>Readers that come while a read index is being asked for gather into the next batch: one question to raft
/// serves all of them. <see cref="WaitAsync"/> may be called from any thread, <see cref="TakeBatch"/>,
/// <see cref="IndexKnown"/> and <see cref="TakeUnanswered"/> belong to the member loop, <see cref="AppliedUpTo"/> to the apply loop.</remarks>
/// <param name="nextId">Names a question; no other member may use the same, since the leader tells questions apart by it.</param>
/// <param name="raft">Asked for the read index.</param>
/// <param name="executor">Resumes the readers.</param>
internal sealed class ReadBarrier(Func<ulong> nextId, LoopInbox raft, IExecutor executor, TimeProvider clock)
{
    /// <summary>Questions that may be on their way at once. Each costs the leader a round of heartbeats; a second one shortens the wait of
    /// readers that came too late for the first.</summary>
    private const int MaxQuestions = 2;

    /// <summary>The same on a slow or broken link, where further questions follow at <see cref="s_slowLinkPause"/>.</summary>
    private const int MaxQuestionsOnSlowLink = 8;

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
        _asked.Count < MaxQuestions || (_asked.Count < MaxQuestionsOnSlowLink && clock.GetElapsedTime(_lastAskedAt) >= s_slowLinkPause);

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
    /// <returns>The context for raft's ReadIndex, or null if nobody waits or enough questions are on their way.</returns>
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

    /// <summary>Questions that have no answer yet.</summary>
    public int Asked
    {
        get
        {
            lock (_lock)
                return _asked.Count;
        }
    }

    /// <summary>A batch gathered and may be asked for now.</summary>
    public bool HasQuestion
    {
        get
        {
            lock (_lock)
                return _gathering is not null && MayAsk;
        }
    }

    /// <summary>New contexts for all batches that raft has not answered: it drops questions when the leader changes.</summary>
    /// <remarks>Go's older leaders confirm reads by context. A late heartbeat response to the first use of one would confirm its second
    /// use and every read before that (etcd issue 20418).</remarks>
    public IReadOnlyList<byte[]> TakeUnanswered()
    {
        lock (_lock)
            return [.. _asked.Select(batch => Context(batch.AskAgainAs(nextId())))];
    }

    /// <summary>Refuses the readers whose question has been asked that many times without an answer.</summary>
    public void GiveUpAfter(int rounds, EtcdError reason) => FailAsked(batch => ++batch.Rounds > rounds, reason);

    /// <summary>Refuses all readers that wait for an answer of raft. Those that only wait for entries to be applied keep waiting.</summary>
    public void FailUnanswered(EtcdError reason) => FailAsked(static _ => true, reason);

    /// <summary>Refuses the readers that have waited for longer. Called regularly.</summary>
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

    /// <summary>Refuses all readers, also those that come later: the member stops.</summary>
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

    private ReaderBatch? FindAsked(ulong questionId)
    {
        foreach (ReaderBatch batch in _asked)
        {
            if (batch.WasAskedAs(questionId))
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

using System.Collections.Concurrent;
using Etcd.Foundation.FailPoints;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Requests;
using Etcd.Store.Apply;

namespace Etcd.Server.Proposals;

/// <summary>Requests of this member's clients that wait for their entry to be applied, found again by request id.</summary>
/// <remarks>Ids count up by one, so their low bits address a ring without collisions until 65 536 requests wait at once;
/// the rare rest goes to a dictionary. Thread-safe.</remarks>
/// <param name="reasonOfTimeout">What a client is told whose request began at that moment, may be in the log, and was not applied in time.</param>
/// <param name="observer">Told how long each request took.</param>
/// <param name="clock">By which requests begin.</param>
internal sealed class ProposalTable(Func<long, EtcdError> reasonOfTimeout, IMemberObserver observer, TimeProvider clock)
{
    private static uint RingSize => (uint)Limit.Of(1 << 16, least: 2);
    private const int PoolSize = 4096;
    private const long EndOfTime = long.MaxValue;

    private readonly PendingRequest?[] _ring = new PendingRequest?[RingSize];
    private readonly ConcurrentDictionary<ulong, PendingRequest> _overflow = new();
    private readonly ConcurrentQueue<PendingRequest> _pool = new();
    private int _waiting;
    private long _refused;

    /// <summary>Requests that wait now (metric <c>etcd_server_proposals_pending</c>).</summary>
    public int Waiting => Volatile.Read(ref _waiting);

    /// <summary>Requests so far that ended without their entry being applied.</summary>
    public long Refused => Interlocked.Read(ref _refused);

    /// <summary>Starts a wait under an id that nothing else waits under.</summary>
    /// <param name="kind">Null if it is not a v3 request.</param>
    /// <param name="entry">Kept while the request waits, to be proposed again if it is lost; null if it never may.</param>
    public ValueTask<ApplyResult> Wait(
        ulong id, RequestKind? kind, long startedAt, CancellationToken cancellationToken, IRequestSource? source = null,
        byte[]? entry = null)
    {
        if (!_pool.TryDequeue(out PendingRequest? request))
            request = new PendingRequest(this);
        request.Source = source;
        ValueTask<ApplyResult> task = request.Begin(id, kind, startedAt, entry);
        if (Interlocked.CompareExchange(ref _ring[id % RingSize], request, null) is not null)
            _overflow[id] = request;
        Interlocked.Increment(ref _waiting);
        request.EndWaitOn(cancellationToken);
        return task;
    }

    /// <summary>Whether a client still waits for the request.</summary>
    public bool IsWaiting(ulong id)
    {
        bool isWaiting = Find(id) is not null;
        Planted.Bug("RefusedWriteComesBack", ref isWaiting, wrong: true);
        return isWaiting;
    }

    /// <inheritdoc cref="PendingRequest.TryPropose"/>
    public bool TryPropose(ulong id, bool isTermBound = false)
    {
        bool isWaiting = Find(id) is { } request && request.TryPropose(id, isTermBound);
        Planted.Bug("RefusedWriteComesBack", ref isWaiting, wrong: true);
        return isWaiting;
    }

    /// <inheritdoc cref="PendingRequest.TakeBack"/>
    public void TakeBack(ulong id) => Find(id)?.TakeBack();

    /// <summary>Takes back the writes that were bound to a term and have not been applied. Member loop.</summary>
    /// <returns>In the order of their ids.</returns>
    public List<Proposal> TakeBackTermBound() =>
        [.. All().Select(static request => request.TakeBackIfTermBound()).OfType<Proposal>().OrderBy(static lost => lost.RequestId)];

    /// <summary>No write that waits counts as bound to a term any longer. Member loop.</summary>
    public void ForgetTermBound()
    {
        foreach (PendingRequest request in All())
            request.ForgetTermBound();
    }

    /// <summary>The request is applied, and its answer waits for work of any length: only its client or the member's end cuts that short.</summary>
    public void LiftTimeout(ulong id) => Find(id)?.PatientId = id;

    public EtcdError ReasonOfTimeout(long startedAt) => reasonOfTimeout(startedAt);

    /// <summary>A request is about to get its answer.</summary>
    public void Report(PendingRequest request, bool succeeded)
    {
        if (request.Kind is { } kind)
            observer.RequestEnded(kind, succeeded, clock.GetElapsedTime(request.StartedAt));
    }

    /// <summary>Claims the request that waits under the id and gives it its answer.</summary>
    /// <returns>Null if nobody waits here any more: another member's request, a replayed entry, a caller that left.</returns>
    public PendingRequest? Claim(ulong id, in ApplyResult result)
    {
        if (Find(id) is not { } request || !request.TryClaim(id))
            return null;
        request.Answer(result);
        Forget(id, request);
        return request;
    }

    /// <summary>Answers one waiting request at once, on this thread.</summary>
    public void Refuse(ulong id, EtcdError error)
    {
        if (Claim(id, ApplyResult.Refused(error)) is not { } request)
            return;
        Interlocked.Increment(ref _refused);
        request.Complete();
    }

    /// <summary>Refuses everything that waits.</summary>
    public void RefuseAll(EtcdError reason) => RefuseStartedBefore(EndOfTime, (_, _) => reason);

    /// <summary>Refuses the waiting requests that have a <see cref="RequestKind"/>: not v2 writes, and not membership changes.</summary>
    public void RefuseV3(EtcdError reason)
    {
        foreach (PendingRequest request in All())
        {
            // The id first: if the object serves another request by now, the claim fails.
            if (request.WaitingId is not 0 and var id && request.Kind is not null)
                Refuse(id, reason);
        }
    }

    /// <summary>Ends the wait of every request that started before the moment.</summary>
    /// <remarks>Clients repeat a write that ended with "deadline exceeded", so only writes that were never proposed end with it.</remarks>
    public void TimeOutStartedBefore(long moment) =>
        RefuseStartedBefore(moment, (request, id) => request.WasProposed(id) ? reasonOfTimeout(request.StartedAt) : EtcdError.DeadlineExceeded);

    /// <summary>Takes a claimed request out of the table.</summary>
    public void Forget(ulong id, PendingRequest request)
    {
        if (Interlocked.CompareExchange(ref _ring[id % RingSize], null, request) != request)
            _overflow.TryRemove(id, out _);
        Interlocked.Decrement(ref _waiting);
    }

    /// <summary>Takes a request back into the pool after its answer has been read.</summary>
    public void Return(PendingRequest request)
    {
        if (_pool.Count < PoolSize)
            _pool.Enqueue(request);
    }

    private PendingRequest? Find(ulong id)
    {
        PendingRequest? request = Volatile.Read(ref _ring[id % RingSize]);
        if (request is not null && request.WaitingId == id)
            return request;
        return !_overflow.IsEmpty && _overflow.TryGetValue(id, out request) && request.WaitingId == id ? request : null;
    }

    private void RefuseStartedBefore(long moment, Func<PendingRequest, ulong, EtcdError> reason)
    {
        foreach (PendingRequest request in All())
            RefuseIfOlder(request, moment, reason);
    }

    private IEnumerable<PendingRequest> All()
    {
        if (Waiting == 0)
            yield break;
        foreach (PendingRequest? request in _ring)
        {
            if (request is not null)
                yield return request;
        }
        foreach (PendingRequest request in _overflow.Values)
            yield return request;
    }

    /// <remarks>The id is read before the time: if the object serves another request by now, the claim fails. The reason is asked for after
    /// the claim, when nobody can propose the request any more.</remarks>
    private void RefuseIfOlder(PendingRequest request, long moment, Func<PendingRequest, ulong, EtcdError> reason)
    {
        ulong id = request.WaitingId;
        if (id == 0 || request.StartedAt >= moment)
            return;
        if ((request.PatientId == id && moment != EndOfTime) || !request.TryClaim(id))
            return;
        request.Answer(ApplyResult.Refused(reason(request, id)));
        Forget(id, request);
        Interlocked.Increment(ref _refused);
        request.Complete();
    }
}

using System.Collections.Concurrent;
using Etcd.Foundation.FailPoints;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Requests;
using Etcd.Store.Apply;

namespace Etcd.Server.Proposals;

/// <summary>Holds the requests of this member's clients, by request id, while they wait for their entries to be applied.</summary>
/// <remarks>Ids count up by one, so their low bits index a ring without collisions until 65 536 requests wait at once. A request whose slot
/// is taken goes to a dictionary. The table is thread-safe.</remarks>
/// <param name="reasonOfTimeout">Chooses the error for a proposed request that was not applied in time, given its start time.</param>
/// <param name="observer">Told how long each request took.</param>
/// <param name="clock">The clock that the requests' start times come from.</param>
internal sealed class ProposalTable(Func<long, EtcdError> reasonOfTimeout, IMemberObserver observer, TimeProvider clock)
{
    private static uint RingSize => (uint)Limit.Of(1 << 16, least: 2);
    private const int PoolSize = 4096;
    private const long EndOfTime = long.MaxValue;

    private readonly PendingRequest?[] _ring = new PendingRequest?[RingSize];
    private readonly ConcurrentDictionary<ulong, PendingRequest> _overflow = new();
    private readonly ConcurrentQueue<PendingRequest> _pool = new();
    private int _waiting;
    private long _rejected;

    /// <summary>Requests that wait now (metric <c>etcd_server_proposals_pending</c>).</summary>
    public int Waiting => Volatile.Read(ref _waiting);

    /// <summary>The number of requests so far that were rejected or timed out while they waited.</summary>
    public long Refused => Interlocked.Read(ref _rejected);

    /// <summary>Registers a request under an unused id, and returns the task that completes with its result.</summary>
    /// <param name="kind">Null if it is not a v3 request.</param>
    /// <param name="entry">The encoded entry, kept to be proposed again if it is lost; null if it must never be proposed again.</param>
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

    /// <summary>Takes back the unapplied writes that were bound to a term, to be proposed again. Only the raft loop calls it.</summary>
    /// <returns>The writes, ordered by request id.</returns>
    public List<Proposal> TakeBackTermBound() =>
        [.. All().Select(static request => request.TakeBackIfTermBound()).OfType<Proposal>().OrderBy(static lost => lost.RequestId)];

    /// <summary>Clears the term binding of every waiting write. Only the raft loop calls it.</summary>
    public void ForgetTermBound()
    {
        foreach (PendingRequest request in All())
            request.ForgetTermBound();
    }

    /// <summary>Exempts an applied request from the timeout, because its response waits for work of any length, such as a compaction. Only
    /// a cancellation by the client or the member's stop can then cut the wait short.</summary>
    public void LiftTimeout(ulong id) => Find(id)?.PatientId = id;

    public EtcdError ReasonOfTimeout(long startedAt) => reasonOfTimeout(startedAt);

    /// <summary>Reports a request's outcome and duration to the observer, just before the request completes.</summary>
    public void Report(PendingRequest request, bool succeeded)
    {
        if (request.Kind is { } kind)
            observer.RequestEnded(kind, succeeded, clock.GetElapsedTime(request.StartedAt));
    }

    /// <summary>Removes the request with this id from the table and sets its result. The caller must then complete the request.</summary>
    /// <returns>Null if no request waits here: the entry came from another member or was replayed, or its caller has left.</returns>
    public PendingRequest? Claim(ulong id, in ApplyResult result)
    {
        if (Find(id) is not { } request || !request.TryClaim(id))
            return null;
        request.Answer(result);
        Forget(id, request);
        return request;
    }

    /// <summary>Fails one waiting request with the error, and completes it on this thread.</summary>
    public void Refuse(ulong id, EtcdError error)
    {
        if (Claim(id, ApplyResult.Refused(error)) is not { } request)
            return;
        Interlocked.Increment(ref _rejected);
        request.Complete();
    }

    /// <summary>Rejects every waiting request.</summary>
    public void RefuseAll(EtcdError reason) => RejectStartedBefore(EndOfTime, (_, _) => reason);

    /// <summary>Rejects the waiting requests that have a <see cref="RequestKind"/>, which excludes v2 writes and membership
    /// changes.</summary>
    public void RefuseV3(EtcdError reason)
    {
        foreach (PendingRequest request in All())
        {
            // The id is read first, so the claim fails if the pooled object has since been reused for another request.
            if (request.WaitingId is not 0 and var id && request.Kind is not null)
                Refuse(id, reason);
        }
    }

    /// <summary>Times out every request that started before the given timestamp.</summary>
    /// <remarks>Clients repeat a write that ended with "deadline exceeded", so only writes that were never proposed end with it.</remarks>
    public void TimeOutStartedBefore(long moment) =>
        RejectStartedBefore(
            moment, (request, id) => request.WasProposed(id) ? reasonOfTimeout(request.StartedAt) : EtcdError.DeadlineExceeded);

    /// <summary>Takes a claimed request out of the table.</summary>
    public void Forget(ulong id, PendingRequest request)
    {
        if (Interlocked.CompareExchange(ref _ring[id % RingSize], null, request) != request)
            _overflow.TryRemove(id, out _);
        Interlocked.Decrement(ref _waiting);
    }

    /// <summary>Returns a request object to the pool after its result has been read.</summary>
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

    private void RejectStartedBefore(long moment, Func<PendingRequest, ulong, EtcdError> reason)
    {
        foreach (PendingRequest request in All())
            RejectIfOlder(request, moment, reason);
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

    /// <remarks>The id is read before the start time, so the claim fails if the pooled object has since been reused. The error is chosen
    /// after the claim, when the request can no longer be proposed.</remarks>
    private void RejectIfOlder(PendingRequest request, long moment, Func<PendingRequest, ulong, EtcdError> reason)
    {
        ulong id = request.WaitingId;
        if (id == 0 || request.StartedAt >= moment)
            return;
        if ((request.PatientId == id && moment != EndOfTime) || !request.TryClaim(id))
            return;
        request.Answer(ApplyResult.Refused(reason(request, id)));
        Forget(id, request);
        Interlocked.Increment(ref _rejected);
        request.Complete();
    }
}

using System.Threading.Tasks.Sources;
using Etcd.Foundation.FailPoints;
using Etcd.Protocol.Requests;
using Etcd.Store.Apply;

namespace Etcd.Server.Proposals;

/// <summary>One request of a client on this member that waits for its entry to be applied. Pooled by <see cref="ProposalTable"/>.</summary>
/// <remarks>Whoever first claims it (apply, the deadline sweep, a cancelled caller, the end of the member) completes it, so it
/// completes exactly once. Continuations run inline: the completer decides on which thread.</remarks>
internal sealed class PendingRequest(ProposalTable table) : IValueTaskSource<ApplyResult>
{
    private ManualResetValueTaskSourceCore<ApplyResult> _source;
    private CancellationTokenRegistration _cancellation;
    private ApplyResult _result;
    private ulong _waitingId; // The id while it waits; 0 once claimed. Ids are never 0.
    private ulong _proposedId; // The last id under which it was handed to raft. Written by the member loop alone.
    private ulong _termBoundId; // The same, if it can enter the log only in the term of that moment. Member loop.
    private byte[]? _entry;

    /// <summary>Moment (<see cref="TimeProvider.GetTimestamp"/>) at which the request started.</summary>
    public long StartedAt { get; private set; }

    /// <summary>What it asks for; null if it is not a v3 request.</summary>
    public RequestKind? Kind { get; private set; }

    /// <summary>The call that waits; null for the server's own requests. Only for the claimant.</summary>
    public IRequestSource? Source { get; set; }

    /// <summary>The last id under which it was told to wait for as long as its client does.</summary>
    public ulong PatientId { get; set; }

    public ulong WaitingId => Volatile.Read(ref _waitingId);

    /// <summary>Makes a pooled request wait again, under a new id.</summary>
    /// <param name="entry">Null if it must never be proposed again.</param>
    public ValueTask<ApplyResult> Begin(ulong id, RequestKind? kind, long startedAt, byte[]? entry)
    {
        (Kind, StartedAt, _entry) = (kind, startedAt, entry);
        Volatile.Write(ref _waitingId, id);
        return new ValueTask<ApplyResult>(this, _source.Version);
    }

    /// <summary>Lets a cancelled token end the wait. Called once, after <see cref="Begin"/>.</summary>
    public void EndWaitOn(CancellationToken cancellationToken)
    {
        if (cancellationToken.CanBeCanceled)
            _cancellation = cancellationToken.UnsafeRegister(static (state, token) => ((PendingRequest)state!).Cancel(token), this);
    }

    /// <summary>Called before the request is handed to raft, by the member loop.</summary>
    /// <returns>False: the client has its answer already, so the request must not be proposed.</returns>
    public bool TryPropose(ulong id, bool isTermBound)
    {
        if (WaitingId != id)
            return false;
        _termBoundId = isTermBound ? id : 0;
        // A full fence between our mark and the second look: whoever claims the request meanwhile sees the mark, or we see the claim.
        Interlocked.Exchange(ref _proposedId, id);
        return WaitingId == id;
    }

    /// <summary>Raft refused the request: it is in no log.</summary>
    public void TakeBack()
    {
        _termBoundId = 0;
        Interlocked.Exchange(ref _proposedId, 0);
    }

    /// <summary>Takes the request back if it was bound to a term and has not been applied. Member loop.</summary>
    public Proposal? TakeBackIfTermBound()
    {
        // The entry is read before the id: if the object serves another request meanwhile, the ids differ.
        byte[]? entry = Volatile.Read(ref _entry);
        ulong id = _termBoundId;
        bool isApplied = PatientId == id;
        Planted.Bug("ProposesAppliedRequestAgain", ref isApplied, wrong: false);
        if (entry is null || id == 0 || WaitingId != id || isApplied)
            return null;
        TakeBack();
        return new Proposal(id, entry);
    }

    public void ForgetTermBound() => _termBoundId = 0;

    /// <summary>Whether the request may be in the log of some member. Only for the claimant.</summary>
    public bool WasProposed(ulong id)
    {
        bool wasProposed = Volatile.Read(ref _proposedId) == id;
        Planted.Bug("RepeatInvitedForLoggedWrite", ref wasProposed, wrong: false);
        return wasProposed;
    }

    /// <summary>True for the one caller that may complete this request.</summary>
    public bool TryClaim(ulong id) => Interlocked.CompareExchange(ref _waitingId, 0, id) == id;

    /// <summary>Keeps the answer until <see cref="Complete"/> hands it over. Only for the claimant.</summary>
    public void Answer(in ApplyResult result) => _result = result;

    /// <summary>Resumes the waiting caller, on this thread. Only for the claimant.</summary>
    public void Complete()
    {
        table.Report(this, succeeded: _result.Error is null);
        _source.SetResult(_result);
    }

    private void Cancel(CancellationToken cancellationToken)
    {
        ulong id = WaitingId;
        if (id == 0 || !TryClaim(id))
            return;
        table.Forget(id, this);
        table.Report(this, succeeded: false);
        // A client may repeat a write after its deadline, unless it is told that the write could still happen.
        if (WasProposed(id))
            _source.SetResult(ApplyResult.Refused(table.ReasonOfTimeout(StartedAt)));
        else
            _source.SetException(new OperationCanceledException(cancellationToken));
    }

    ApplyResult IValueTaskSource<ApplyResult>.GetResult(short token)
    {
        // Disposing waits for a callback that runs right now, so a late one can never meet the next use of this object.
        _cancellation.Dispose();
        _cancellation = default;
        try
        {
            return _source.GetResult(token);
        }
        finally
        {
            // Not at its next use: the pool would keep thousands of answers in memory.
            _source.Reset();
            (_result, Source, _entry) = (default, null, null);
            table.Return(this);
        }
    }

    ValueTaskSourceStatus IValueTaskSource<ApplyResult>.GetStatus(short token) => _source.GetStatus(token);

    void IValueTaskSource<ApplyResult>.OnCompleted(
        Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _source.OnCompleted(continuation, state, token, flags);
}

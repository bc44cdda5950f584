using System.Threading.Tasks.Sources;
using Etcd.Protocol.Errors;

namespace Etcd.Server.Reads;

/// <summary>One reader that waits in a <see cref="ReaderBatch"/>. Pooled by the <see cref="ReadBarrier"/>.</summary>
/// <remarks>Whoever first claims it (its batch, the deadline sweep, a cancelled caller) completes it. A cancelled reader stays in its
/// batch and may be back in use by then, which the id of the batch tells; if in the same batch, it is claimed once all the same.</remarks>
internal sealed class WaitingReader(ReadBarrier barrier) : IValueTaskSource
{
    private ManualResetValueTaskSourceCore<bool> _source;
    private CancellationTokenRegistration _cancellation;
    private ulong _batch; // 0 once claimed. Ids are never 0.

    /// <summary>Moment (<see cref="TimeProvider.GetTimestamp"/>) at which it came.</summary>
    public long StartedAt { get; private set; }

    /// <summary>Makes a pooled reader wait again.</summary>
    public ValueTask Begin(ulong batch, long startedAt)
    {
        StartedAt = startedAt;
        Volatile.Write(ref _batch, batch);
        return new ValueTask(this, _source.Version);
    }

    /// <summary>Lets a cancelled token end the wait. Called once, after <see cref="Begin"/>.</summary>
    public void EndWaitOn(CancellationToken cancellationToken)
    {
        if (cancellationToken.CanBeCanceled)
            _cancellation = cancellationToken.UnsafeRegister(static (state, token) => ((WaitingReader)state!).Cancel(token), this);
    }

    /// <summary>True for the one caller that may complete this reader.</summary>
    public bool TryClaim(ulong batch) => Interlocked.CompareExchange(ref _batch, 0, batch) == batch;

    /// <summary>Resumes the waiting caller, on this thread. Only for the claimant.</summary>
    public void Complete(EtcdError? refusal)
    {
        if (refusal is null)
            _source.SetResult(true);
        else
            _source.SetException(new EtcdException(refusal));
    }

    private void Cancel(CancellationToken cancellationToken)
    {
        ulong batch = Volatile.Read(ref _batch);
        if (batch != 0 && TryClaim(batch))
            _source.SetException(new OperationCanceledException(cancellationToken));
    }

    void IValueTaskSource.GetResult(short token)
    {
        // Disposing waits for a callback that runs right now, so a late one can never meet the next use of this object.
        _cancellation.Dispose();
        _cancellation = default;
        try
        {
            _source.GetResult(token);
        }
        finally
        {
            // Not at its next use: the pool would keep thousands of responses in memory, through their continuations.
            _source.Reset();
            barrier.Return(this);
        }
    }

    ValueTaskSourceStatus IValueTaskSource.GetStatus(short token) => _source.GetStatus(token);

    void IValueTaskSource.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _source.OnCompleted(continuation, state, token, flags);
}

using Etcd.Foundation.Threading;
using Etcd.Protocol.Leases;
using Etcd.Server.Peers;

namespace Etcd.Server.Leases;

/// <summary>Sends a follower's lease calls to one URL of its leader in batches, so that a burst needs few requests and connections.
/// Thread-safe.</summary>
/// <remarks>A batch leaves when the one before it has its response, so a lone call does not wait. A call never joins a batch that has
/// left, because the leader must confirm its leadership after the call began.</remarks>
internal sealed class LeaseBatches(Func<LeaseBatchRequest, CancellationToken, Task<LeaseBatchResponse>> send, TimeProvider clock)
{
    /// <summary>Each request that is under way needs a connection.</summary>
    public const int MaxUnderWay = 8;

    /// <summary>So many fit into the 64 KiB that a leader accepts.</summary>
    public const int MaxCalls = 4000;

    /// <summary>The longest wait for the batch before, whose response may be far away or lost.</summary>
    public static readonly TimeSpan LongestPause = TimeSpan.FromMilliseconds(10);

    private readonly Lock _lock = new();
    private readonly List<Batch> _unsent = [];

    /// <summary>The batch that left last, until it has ended.</summary>
    private Batch? _latest;
    private int _underWay;

    /// <exception cref="PeerCallException">The request has failed.</exception>
    public async Task<LeaseResult> AskAsync(LeaseCall call, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var caller = new Caller(call);
        Batch batch;
        lock (_lock)
        {
            if (_unsent is not [.., { Callers.Count: < MaxCalls }])
                _unsent.Add(new Batch());
            batch = _unsent[^1];
            batch.Callers.Add(caller);
            batch.Waiting++;
        }
        SendIfDue();
        using (cancellationToken.UnsafeRegister(_ => Leave(batch, caller), null))
            return await caller.Task;
    }

    /// <summary>A batch ends when nobody waits for it, which frees the connection of a lost response.</summary>
    private void Leave(Batch batch, Caller caller)
    {
        bool isAbandoned;
        lock (_lock)
        {
            isAbandoned = --batch.Waiting == 0;
            if (isAbandoned)
                _unsent.Remove(batch);
        }
        if (isAbandoned)
            batch.Abandoned.Cancel();
        caller.TrySetCanceled();
    }

    private void SendIfDue()
    {
        while (TakeDue() is { } batch)
        {
            batch.Pause?.Dispose();
            _ = SendAsync(batch);
        }
    }

    /// <summary>Takes the first unsent batch if it may leave, and otherwise starts its pause.</summary>
    private Batch? TakeDue()
    {
        lock (_lock)
        {
            if (_unsent is not [var batch, ..])
                return null;
            if (_underWay == MaxUnderWay || (_latest is not null && !batch.HasPaused))
            {
                batch.Pause ??= clock.CreateTimer(EndPause, batch, LongestPause, Timeout.InfiniteTimeSpan);
                return null;
            }
            _unsent.RemoveAt(0);
            _latest = batch;
            _underWay++;
            return batch;
        }
    }

    private void EndPause(object? batch)
    {
        lock (_lock)
            ((Batch)batch!).HasPaused = true;
        SendIfDue();
    }

    private async Task SendAsync(Batch batch)
    {
        try
        {
            var request = new LeaseBatchRequest { Calls = { batch.Callers.Select(static caller => caller.Call) } };
            LeaseBatchResponse response = await send(request, batch.Abandoned.Token);
            if (response.Results.Count != request.Calls.Count)
                throw new PeerCallException($"the leader has {response.Results.Count} results for {request.Calls.Count} lease calls");
            // The callers continue on this thread, so their next calls gather in one batch.
            WorkBatch.Begin();
            foreach ((Caller caller, LeaseResult result) in batch.Callers.Zip(response.Results))
                caller.TrySetResult(result);
            WorkBatch.End();
        }
        catch (Exception failure)
        {
            foreach (Caller caller in batch.Callers)
                caller.TrySetException(failure);
        }
        lock (_lock)
        {
            _underWay--;
            _latest = _latest == batch ? null : _latest;
        }
        SendIfDue();
    }

    private sealed class Caller(LeaseCall call) : TaskCompletionSource<LeaseResult>
    {
        public LeaseCall Call => call;
    }

    private sealed class Batch
    {
        public List<Caller> Callers { get; } = [];

        public CancellationTokenSource Abandoned { get; } = new();

        /// <summary>The callers that have not given up.</summary>
        public int Waiting { get; set; }

        public ITimer? Pause { get; set; }

        public bool HasPaused { get; set; }
    }
}

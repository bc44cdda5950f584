using System.Threading.Channels;
using Etcd.Protocol.Leases;
using Etcd.Server.Leases;
using Etcd.Server.Peers;
using Microsoft.Extensions.Time.Testing;

namespace Etcd.Server.Tests.Leases;

public sealed class LeaseBatchesTests
{
    private readonly FakeTimeProvider _clock = new();
    private readonly Channel<Request> _sent = Channel.CreateUnbounded<Request>();
    private readonly LeaseBatches _batches;

    public LeaseBatchesTests() => _batches = new LeaseBatches(Send, _clock);

    [Fact]
    public async Task Burst_GoesInFullBatches_AndEachCallerGetsItsOwnResult()
    {
        int[] ids = [.. Enumerable.Range(0, LeaseBatches.MaxCalls + 3)], sizes = [1, LeaseBatches.MaxCalls, 2];
        Task<LeaseResult>[] calls = [.. ids.Select(id => AskAsync(id))];

        foreach (int size in sizes)
            Assert.Equal(size, (await NextAsync()).Respond());

        Assert.Equal(ids, (await Task.WhenAll(calls)).Select(static result => (int)result.Remaining));
    }

    [Fact]
    public async Task SilentLeader_GetsABatchAfterEachPause_UpToTheBound()
    {
        using var impatient = new CancellationTokenSource();
        Task first = AskAsync(0, impatient.Token);
        for (int id = 1; id < 100; id++)
        {
            _ = AskAsync(id);
            _clock.Advance(LeaseBatches.LongestPause);
        }
        Assert.Equal(LeaseBatches.MaxUnderWay, _sent.Reader.Count);

        await impatient.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => first);
        for (int i = 0; i < LeaseBatches.MaxUnderWay; i++)
            await NextAsync();

        Assert.Equal(100 - LeaseBatches.MaxUnderWay, (await NextAsync()).Respond());
    }

    [Fact]
    public void SilentLeader_GetsTheBatchAfterAFullOne_WithoutAFurtherCall()
    {
        for (int id = 0; id < LeaseBatches.MaxCalls + 2; id++)
            _ = AskAsync(id);

        _clock.Advance(LeaseBatches.LongestPause);
        _clock.Advance(LeaseBatches.LongestPause);

        Assert.Equal(3, _sent.Reader.Count);
    }

    [Fact]
    public async Task Caller_ThatGivesUpOrGetsABadResponse_FailsNoOther()
    {
        using var impatient = new CancellationTokenSource();
        (Task first, Task leaving, Task<LeaseResult> staying) = (AskAsync(1), AskAsync(2, impatient.Token), AskAsync(3));

        (await NextAsync()).SetResult(new LeaseBatchResponse());
        Request second = await NextAsync();
        await impatient.CancelAsync();
        second.Respond();

        await Assert.ThrowsAsync<PeerCallException>(() => first);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => leaving);
        Assert.Equal(3, (await staying).Remaining);
    }

    private Task<LeaseResult> AskAsync(int id) => AskAsync(id, CancellationToken.None);

    private Task<LeaseResult> AskAsync(int id, CancellationToken token) => _batches.AskAsync(new LeaseCall { Id = id }, token);

    private Task<Request> NextAsync() => _sent.Reader.ReadAsync().AsTask().WaitAsync(TimeSpan.FromMinutes(1));

    private Task<LeaseBatchResponse> Send(LeaseBatchRequest batch, CancellationToken abandoned)
    {
        var request = new Request(batch);
        _sent.Writer.TryWrite(request);
        return request.Task.WaitAsync(abandoned);
    }

    private sealed class Request(LeaseBatchRequest batch) : TaskCompletionSource<LeaseBatchResponse>
    {
        /// <returns>The number of its calls.</returns>
        public int Respond()
        {
            SetResult(new() { Results = { batch.Calls.Select(static call => new LeaseResult { Remaining = call.Id }) } });
            return batch.Calls.Count;
        }
    }
}

using Etcd.Client;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;

namespace Etcdctl.Commands.Archive;

/// <summary>Puts keys back, each only if it is still as it was seen. Many share a request, and one that has changed does not hold up the
/// others.</summary>
internal sealed class RevertWriter(KvClient kv, RevertReport report)
{
    private const int BatchBytes = 512 << 10, Attempts = 3;

    private readonly List<KeyDifference> _batch = [];
    private int _batchBytes;

    // Below etcd's default --max-txn-ops, which nested transactions share. It falls if the cluster's is lower.
    private int _mostKeys = 100;

    public async Task AddAsync(KeyDifference difference, CancellationToken cancellationToken)
    {
        int bytes = (3 * difference.Key.Length) + (difference.Past?.Value.Length ?? 0);
        if (_batch.Count >= _mostKeys || _batchBytes + bytes > BatchBytes)
            await FlushAsync(cancellationToken);
        _batch.Add(difference);
        _batchBytes += bytes;
    }

    public async Task FlushAsync(CancellationToken cancellationToken)
    {
        if (_batch.Count > 0)
            await WriteAsync([.. _batch], cancellationToken);
        _batch.Clear();
        _batchBytes = 0;
    }

    private static TxnRequest Swap(KeyDifference difference) => new()
    {
        Compare = { Condition.ModRevision(difference.Key, Compare.Types.CompareResult.Equal, difference.SeenRevision) },
        Success = { difference.Past is { } past ? Operation.Put(past.Key, past.Value, past.Lease) : Operation.Delete(difference.Key) },
        Failure = { Operation.Range(difference.Key) },
    };

    private static bool IsTooLarge(EtcdClientException problem) => problem.Is(EtcdError.RequestTooLarge)
        || (problem.Code == StatusCode.ResourceExhausted && problem.Message.Contains("larger than max", StringComparison.Ordinal));

    private async Task WriteAsync(KeyDifference[] batch, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        try
        {
            IEnumerable<TxnResponse> responses = batch is [var only]
                ? [await SendAsync(Swap(only), cancellationToken)]
                : (await SendAsync(new() { Success = { batch.Select(static each => Operation.Txn(Swap(each))) } }, cancellationToken))
                    .Responses.Select(static each => each.ResponseTxn);
            foreach ((KeyDifference difference, TxnResponse response) in batch.Zip(responses))
            {
                // An earlier run, or an attempt that timed out, may have put it back.
                bool isBack = response.Succeeded
                    || KeyDifference.AreEqual(difference.Past, response.Responses[0].ResponseRange.Kvs.FirstOrDefault());
                report.Add(difference, isBack ? Outcome.Reverted : Outcome.ChangedMeanwhile);
            }
        }
        catch (EtcdClientException problem) when (batch.Length == 1 && (problem.Is(EtcdError.LeaseNotFound) || IsTooLarge(problem)))
        {
            report.Add(batch[0], IsTooLarge(problem) ? Outcome.TooLarge : Outcome.LeaseEnded);
        }
        catch (EtcdClientException problem)
            when (batch.Length > 1 && (problem.Is(EtcdError.TooManyOps) || problem.Is(EtcdError.LeaseNotFound) || IsTooLarge(problem)))
        {
            int half = batch.Length / 2;
            _mostKeys = problem.Is(EtcdError.TooManyOps) ? Math.Min(_mostKeys, half) : _mostKeys;
            await WriteAsync(batch[..half], cancellationToken);
            await WriteAsync(batch[half..], cancellationToken);
        }
    }

    /// <summary>Ctrl-C waits for the response, so that the output says what was written. The comparison makes a repeat harmless.</summary>
    private async Task<TxnResponse> SendAsync(TxnRequest request, CancellationToken cancellationToken)
    {
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                return await RateLimits.WaitOutAsync(() => kv.TxnAsync(request, CancellationToken.None), cancellationToken);
            }
            catch (EtcdClientException problem)
                when (attempt < Attempts && !problem.IsLasting && problem.Code is StatusCode.Unavailable or StatusCode.DeadlineExceeded)
            {
                // An election, most likely.
            }
        }
    }
}

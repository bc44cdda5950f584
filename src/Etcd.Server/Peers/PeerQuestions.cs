using Etcd.Foundation.Logging;

namespace Etcd.Server.Peers;

/// <summary>Asks another member at one peer URL after the other, with a time limit for each.</summary>
internal sealed class PeerQuestions(IPeerCalls calls, TimeProvider clock, Logger log)
{
    /// <param name="subject">What is asked for, for the log.</param>
    /// <returns>Null if the member responds at none of its URLs.</returns>
    public async Task<T?> AskAsync<T>(
        string subject, ulong memberId, IReadOnlyList<string> urls, TimeSpan limit, Func<IPeerCalls, string, CancellationToken, Task<T>> ask,
        CancellationToken cancellationToken)
        where T : class
    {
        foreach (string url in urls)
        {
            using var deadline = new CancellationTokenSource(limit, clock);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
            try
            {
                return await ask(calls, url, either.Token);
            }
            catch (Exception exception)
                when (exception is PeerCallException || (exception is OperationCanceledException && !cancellationToken.IsCancellationRequested))
            {
                log.Debug("failed to get " + subject, LogField.Hex("remote-member-id", memberId), ("address", url), LogField.Error(exception));
            }
        }
        return null;
    }
}

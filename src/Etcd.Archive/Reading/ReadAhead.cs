using System.Runtime.CompilerServices;
using Etcd.Archive.Format;

namespace Etcd.Archive.Reading;

/// <summary>Reads numbered objects in order, with several requests under way: a day has 86,400 segments, and a request to a bucket takes
/// tens of milliseconds.</summary>
internal static class ReadAhead
{
    private const int MostRequests = 32;

    /// <param name="budgetBytes">For the objects under way, if they are no larger than the largest so far.</param>
    public static async IAsyncEnumerable<WholeObject<T>> RunAsync<T>(
        long first, long last, long budgetBytes, Func<long, CancellationToken, Task<WholeObject<T>>> read,
        [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var abandoned = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Queue<Task<WholeObject<T>>> underWay = [];
        // No fewer bytes than these are assumed, because small segments may be followed by large ones.
        long largest = 1 << 20;
        try
        {
            for (long next = first; next <= last || underWay.Count > 0;)
            {
                while (next <= last && underWay.Count < Math.Clamp(budgetBytes / largest, 1, MostRequests))
                    underWay.Enqueue(read(next++, abandoned.Token));
                WholeObject<T> whole = await underWay.Dequeue();
                largest = Math.Max(largest, whole.Compressed.Length);
                yield return whole;
            }
        }
        finally
        {
            abandoned.Cancel();
            // Their failures do not matter: nobody asked for these objects yet.
            foreach (Task unwanted in underWay)
                await unwanted.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }
    }
}

using System.Runtime.CompilerServices;
using Etcd.Archive.Format;

namespace Etcd.Archive.Reading;

/// <summary>Reads numbered objects in order, with several requests under way: a day has 86,400 segments, and a request to a bucket takes
/// tens of milliseconds.</summary>
internal static class ReadAhead
{
    private const int MostRequests = 32;

    /// <param name="budgetBytes">For the objects under way. Each request is limited to its share, and an object that needs more is read
    /// again.</param>
    public static async IAsyncEnumerable<WholeObject<T>> RunAsync<T>(
        IObjectStore store, long first, long last, Func<long, string> nameOf, long budgetBytes,
        [EnumeratorCancellation] CancellationToken cancellationToken)
        where T : IHeader<T>
    {
        using var abandoned = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Queue<(Task<byte[]?> Content, int Share)> underWay = [];
        int share = (int)Math.Max(budgetBytes / MostRequests, ArchiveObject.MostHeaderBytes);
        try
        {
            for (long next = first, taken = first; taken <= last; taken++)
            {
                while (next <= last && (underWay.Count == 0 || (underWay.Count + 1L) * share <= budgetBytes))
                    underWay.Enqueue((store.ReadAsync(nameOf(next++), share, abandoned.Token), share));
                (Task<byte[]?> reading, int limit) = underWay.Dequeue();
                byte[]? content = await reading;
                if (content?.Length == limit)
                    content = await store.ReadAsync(nameOf(taken), Array.MaxLength, cancellationToken);
                WholeObject<T> whole = ArchiveObject.Check<T>(store, nameOf(taken), content);
                share = Math.Max(share, content!.Length + (content.Length / 4));
                yield return whole;
            }
        }
        finally
        {
            abandoned.Cancel();
            // Their failures do not matter: nobody asked for these objects yet.
            foreach ((Task unwanted, _) in underWay)
                await unwanted.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }
    }
}

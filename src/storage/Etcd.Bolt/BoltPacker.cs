using Etcd.Bolt.Packing;

namespace Etcd.Bolt;

/// <summary>Makes the file shorter while it is in use: walks through all buckets, a few pages per write transaction, and moves those near the
/// end of the file to free places nearer to its front.</summary>
/// <remarks>
/// <para>A moved page is an ordinary write of an ordinary transaction, so readers keep what they see and a crash at any point leaves the last
/// commit. Use: <see cref="Begin"/>; then <see cref="Find"/> and <see cref="Move"/> until nothing is found; then two more commits
/// with <see cref="Move"/>, which free what the last moves gave up. After each commit, <see cref="BoltDatabase.CutFile"/>.</para>
/// <para>One thread at a time. Buckets inside buckets are left where they are.</para>
/// </remarks>
public sealed class BoltPacker : IDisposable
{
    private readonly PackingSurvey _survey = new();
    private long _targetBytes, _leastBytes;

    /// <summary>Starts a round through all buckets.</summary>
    /// <param name="targetBytes">Pages beyond this length are moved. A little more than the space in use, so that there are places to move to.</param>
    /// <param name="leastBytes">The database does not become shorter than this, even if all pages beyond it are free.</param>
    /// <param name="fillsUp">Also rewrites neighbouring leaves that deletions left half empty.</param>
    public void Begin(long targetBytes, long leastBytes, bool fillsUp)
    {
        (_targetBytes, _leastBytes) = (targetBytes, leastBytes);
        _survey.Begin(targetBytes, fillsUp);
    }

    /// <summary>Looks for the next pages to move. Reads only; the longest part of the work.</summary>
    /// <param name="reading">The state of the last commit or one soon before it.</param>
    /// <param name="maxPages">How much one transaction may write, about.</param>
    /// <returns>False if the round is over.</returns>
    public bool Find(BoltReadTransaction reading, int maxPages) => _survey.Find(reading, maxPages);

    /// <summary>Moves what was found last, after everything else that the transaction does to the buckets concerned; its commit also gives up
    /// free pages at the end of the file.</summary>
    /// <returns>Pages that found a better place.</returns>
    public int Move(BoltWriteTransaction writing)
    {
        int pageSize = writing.Writer.Plan.Base.Meta.PageSizeBytes, moved = 0;
        foreach (PackingTask task in _survey.Found)
        {
            if (writing.TryGetBucket(task.Bucket, out BoltWriteBucket? bucket))
                moved += LeafMover.Run(bucket.Tree, task, (ulong)(_targetBytes / pageSize));
        }
        _survey.Found.Clear();
        writing.Writer.Plan.LeastHighWater = (ulong)(_leastBytes / pageSize);
        return moved;
    }

    public void Dispose() => _survey.Dispose();
}

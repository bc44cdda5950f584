namespace Etcd.Foundation.Threading;

/// <summary>One of several kinds of things that stay in memory, such as keys or connections. Each may take much, but not all at once.</summary>
/// <param name="all">This claim and the others.</param>
/// <param name="unitBytes">Memory for each of what <see cref="Count"/> counts.</param>
/// <param name="sureBytes">This kind may take so much whatever the others take.</param>
/// <param name="togetherBytes">Beyond that, it grows only while all together take at most so much.</param>
public sealed class MemoryClaim(MemoryClaim[] all, int unitBytes, long sureBytes, long togetherBytes)
{
    /// <summary>Set by the owner of the things. Called on any thread; must not take a lock.</summary>
    public Func<long> Count { get; set; } = static () => 0;

    public bool IsExhausted
    {
        get
        {
            if (Bytes <= sureBytes)
                return false;
            long together = 0;
            foreach (MemoryClaim claim in all)
                together += claim.Bytes;
            return together > togetherBytes;
        }
    }

    private long Bytes => Count() * unitBytes;
}

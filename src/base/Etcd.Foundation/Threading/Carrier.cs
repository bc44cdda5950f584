namespace Etcd.Foundation.Threading;

/// <summary>Lets a thread that is about to sleep run the work that it has caused, and so saves a wake-up (docs/adr/0058).</summary>
/// <remarks>A thread keeps at most one brief piece of work and one that may block. It runs them after its own work has returned, so
/// under no lock, and the brief one first. Everything else is handed over at once: nothing waits behind work that may block.</remarks>
public static class Carrier
{
    [ThreadStatic]
    private static Kept? t_kept;

    /// <summary>Runs the work, then what it leaves, and so on. For socket threads.</summary>
    public static void Run(IThreadPoolWorkItem work)
    {
        using ThreadRules.Scope role = ThreadRules.Enter(ThreadRole.Socket);
        Kept kept = Begin(mayBlock: true);
        work.Execute();
        End(kept);
    }

    /// <summary>Runs the work on this thread after the present one if the thread is a carrier, and else in the pool.</summary>
    public static void PostOrCarry(IThreadPoolWorkItem work)
    {
        if (!TryKeep(work, isBrief: false))
            HandOver(work);
    }

    /// <summary>Hands over what this thread keeps, and keeps nothing until the result is disposed: what comes next may take long.</summary>
    public static Suspension Suspend()
    {
        if (t_kept is not { IsOpen: true } kept)
            return default;
        HandOver();
        kept.IsOpen = false;
        return new Suspension(kept);
    }

    /// <summary>Gives what this thread keeps to other threads.</summary>
    internal static void HandOver()
    {
        if (t_kept is not { } kept)
            return;
        HandOver(Take(ref kept.Brief));
        HandOver(Take(ref kept.Blocking));
    }

    internal static Kept Begin(bool mayBlock)
    {
        Kept kept = t_kept ??= new Kept();
        (kept.IsOpen, kept.MayBlock) = (true, mayBlock);
        return kept;
    }

    internal static void End(Kept kept)
    {
        while (true)
        {
            if (Take(ref kept.Brief) is { } brief)
                RunAsBatch(brief);
            else if (Take(ref kept.Blocking) is not { } blocking)
                break;
            else if (blocking is OwnerThread)
                blocking.Execute(); // Not as a batch, whose sends would wait for the disk.
            else
                RunAsBatch(blocking);
        }
        kept.IsOpen = false;
    }

    /// <summary>Keeps the work in the place of an earlier one of its kind, which is handed over.</summary>
    internal static bool TryKeep(IThreadPoolWorkItem work, bool isBrief)
    {
        if (t_kept is not { IsOpen: true } kept || !(isBrief || kept.MayBlock))
            return false;
        ref IThreadPoolWorkItem? place = ref isBrief ? ref kept.Brief : ref kept.Blocking;
        (IThreadPoolWorkItem? earlier, place) = (place, work);
        if (earlier != work)
            HandOver(earlier);
        return true;
    }

    private static void RunAsBatch(IThreadPoolWorkItem work)
    {
        WorkBatch.Begin();
        work.Execute();
        WorkBatch.End();
    }

    private static void HandOver(IThreadPoolWorkItem? work)
    {
        if (work is OwnerThread loop)
            loop.Wake();
        else if (work is not null)
            ThreadPool.UnsafeQueueUserWorkItem(work, preferLocal: false);
    }

    private static IThreadPoolWorkItem? Take(ref IThreadPoolWorkItem? place)
    {
        (IThreadPoolWorkItem? work, place) = (place, null);
        return work;
    }

    /// <summary>See <see cref="Suspend"/>.</summary>
    public readonly ref struct Suspension
    {
        private readonly Kept? _kept;

        internal Suspension(Kept kept) => _kept = kept;

        public void Dispose() => _kept?.IsOpen = true;
    }

    internal sealed class Kept
    {
        public bool IsOpen, MayBlock;
        public IThreadPoolWorkItem? Brief, Blocking;
    }
}

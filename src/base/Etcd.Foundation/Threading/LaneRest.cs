using System.Runtime.ExceptionServices;

namespace Etcd.Foundation.Threading;

/// <summary>The millisecond in which all busy <see cref="SlowLane"/>s leave the cores to others. A write passes half a dozen threads, and on a
/// busy core each of them may wait for a whole time slice.</summary>
public static class LaneRest
{
    // A thread, because timers have a resolution of several milliseconds.
    private static readonly OwnerThread s_thread = new("etcd-lane-rest", ExceptionDispatchInfo.Throw);
    private static readonly BatchQueue<SlowLane> s_resting = new(s_thread.Wake);
    private static int s_started;

    /// <summary>Runs at the beginning of each rest, which lasts that much longer.</summary>
    public static Action? Chore { get; set; }

    internal static bool IsOn => s_resting.Count > 0;

    internal static void Join(SlowLane lane)
    {
        s_resting.Add(lane);
        if (Interlocked.Exchange(ref s_started, 1) == 0)
            s_thread.Start(Rest);
    }

    private static void Rest()
    {
        Chore?.Invoke();
        Thread.Sleep(1);
        s_resting.TakeAll().ForEach(static lane => lane.BeginShift());
    }
}

namespace Etcd.Server;

/// <summary>Does pieces of work that take time, and tells the observer when each begins and how long it took.</summary>
internal sealed class WorkMeter(IMemberObserver observer, TimeProvider clock)
{
    public void Measure(MemberWork work, Action act)
    {
        observer.Began(work);
        long began = clock.GetTimestamp();
        try
        {
            act();
        }
        finally
        {
            observer.Ended(work, clock.GetElapsedTime(began));
        }
    }
}

namespace Etcd.Foundation.Threading;

/// <summary>Counts the readers of something that is given up when the last of them has gone. Thread-safe; never waits.</summary>
/// <remarks>It begins with one pin, which its publisher holds for as long as the thing is current. A struct that changes: keep it in a field that is
/// not readonly, and do not copy it.</remarks>
public struct PinCount()
{
    private int _pins = 1;

    /// <summary>Nobody reads it, and nobody can begin to.</summary>
    public bool IsZero => Volatile.Read(ref _pins) == 0;

    /// <returns>False if it has been given up: its memory may be in use for something else.</returns>
    public bool TryPin()
    {
        int pins = Volatile.Read(ref _pins);
        while (pins > 0)
        {
            int seen = Interlocked.CompareExchange(ref _pins, pins + 1, pins);
            if (seen == pins)
                return true;
            pins = seen;
        }
        return false;
    }

    /// <returns>True if this was the last pin.</returns>
    public bool Unpin()
    {
        int pins = Interlocked.Decrement(ref _pins);
        Invariant.Holds(pins >= 0, "something was unpinned twice");
        return pins == 0;
    }
}

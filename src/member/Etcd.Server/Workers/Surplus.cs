namespace Etcd.Server.Workers;

/// <summary>Free space that was never needed during some time: the least there was. What comes and goes with each compaction is none.</summary>
internal sealed class Surplus(TimeSpan window, TimeProvider clock)
{
    private const int UrgentShare = 60;

    private long _began = clock.GetTimestamp();
    private long _least = long.MaxValue;
    private long _bytes;

    /// <summary>Of the last whole window; 0 before the first one is over. Any thread.</summary>
    public long Bytes => Volatile.Read(ref _bytes);

    /// <summary>Called regularly.</summary>
    /// <param name="isUrgent">The disk is full: a sixtieth of the time is enough.</param>
    public void Note(long freeBytes, bool isUrgent)
    {
        _least = Math.Min(_least, freeBytes);
        Volatile.Write(ref _bytes, Math.Min(Bytes, freeBytes));
        if (clock.GetElapsedTime(_began) < (isUrgent ? window / UrgentShare : window))
            return;
        Volatile.Write(ref _bytes, _least);
        (_began, _least) = (clock.GetTimestamp(), long.MaxValue);
    }

    /// <summary>It was given back.</summary>
    public void Forget() => Volatile.Write(ref _bytes, 0);
}

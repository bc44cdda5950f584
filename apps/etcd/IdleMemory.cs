using Etcd.Foundation.Platform;
using Etcd.Foundation.Threading;
using Etcd.Http.Blocks;

namespace Etcd.App;

/// <summary>Gives memory back to the system when a load is over. The garbage collector runs only when something is allocated, and pools never
/// shrink, so a quiet server would keep what its busiest moment needed.</summary>
/// <remarks>Here and not in Etcd.Hosting: a member inside another program must leave that program's heap alone.</remarks>
internal sealed class IdleMemory
{
    /// <summary>What heartbeats and a few dozen writes a second allocate in one interval.</summary>
    private const long QuietBytes = 4 << 20;

    /// <summary>More than the young generations take again after a collection (docs/adr/0027).</summary>
    private const long WorthwhileBytes = 16 << 20;

    /// <summary>A collection costs more with each object in use, so the pause before the next one grows with them.</summary>
    private const long BytesPerSecondOfPause = 512 << 10;

    /// <summary>Compacting stops all threads, for a time that grows with the objects that are in use.</summary>
    private const long MaxCompactedBytes = 96 << 20;

    /// <summary>The pause after a trim, as a multiple of its duration. A heap with many holes takes milliseconds each time.</summary>
    private const int TrimPauseFactor = 2000, MaxTrimPauseSeconds = 20;

    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(5);

    private readonly TimeProvider _clock = TimeProvider.System;
    private long _allocated, _committedAfterLast, _unusedAfterLast, _nextMeasuring, _nextTrim;
    private bool _isMeasuring;

    private static long CommittedBytes => GC.GetGCMemoryInfo().TotalCommittedBytes;

    public async Task ReturnAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            await _clock.DelayAligned(s_interval, cancellationToken);
            SpareBlocks.Halve();
            CollectIfQuiet();
            TrimIfDue();
        }
    }

    private void CollectIfQuiet()
    {
        long before = _allocated;
        _allocated = GC.GetTotalAllocatedBytes();
        if (_allocated - before >= QuietBytes)
            _isMeasuring = false;
        else if (_isMeasuring)
            CompactIfWorthwhile();
        else
            MeasureIfDue();
    }

    /// <summary>Starts a collection in the background, which finds out what is in use.</summary>
    private void MeasureIfDue()
    {
        long committed = CommittedBytes;
        _committedAfterLast = Math.Min(_committedAfterLast, committed);
        // Objects also die while the heap keeps its size, such as when idle connections close.
        bool mayHaveGarbage = committed > WorthwhileBytes && _clock.GetTimestamp() >= _nextMeasuring;
        _isMeasuring = mayHaveGarbage || committed - _committedAfterLast > WorthwhileBytes;
        if (_isMeasuring)
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: false);
    }

    private void CompactIfWorthwhile()
    {
        long used = GC.GetTotalMemory(forceFullCollection: false);
        _unusedAfterLast = Math.Min(_unusedAfterLast, CommittedBytes - used);
        if (used < MaxCompactedBytes && CommittedBytes - used - _unusedAfterLast > WorthwhileBytes)
        {
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
            _unusedAfterLast = CommittedBytes - GC.GetTotalMemory(forceFullCollection: false);
        }
        _committedAfterLast = CommittedBytes;
        _nextMeasuring = _clock.GetTimestamp() + (Math.Max(used, WorthwhileBytes) / BytesPerSecondOfPause * _clock.TimestampFrequency);
        _isMeasuring = false;
    }

    private void TrimIfDue()
    {
        long began = _clock.GetTimestamp();
        if (began < _nextTrim)
            return;
        NativeHeap.Trim();
        // On a busy machine, most of that time may have gone to other processes.
        _nextTrim = began + Math.Min(TrimPauseFactor * (_clock.GetTimestamp() - began), MaxTrimPauseSeconds * _clock.TimestampFrequency);
    }
}

using System.Diagnostics;

namespace Etcd.Foundation.Logging;

/// <summary>Writes log lines on a thread of its own, so that a hung disk or a full pipe stops nobody who logs. Thread-safe.</summary>
/// <remarks>A caller waits a moment for its line. While the output works, a line is therefore written when the call returns, and a crash
/// loses none.</remarks>
internal sealed class LineQueue
{
    private const int MostBytes = 1 << 20;

    private static readonly TimeSpan s_patience = TimeSpan.FromMilliseconds(50);

    private readonly object _gate = new();
    private readonly Queue<(byte[] Line, DateTimeOffset Time, long QueuedAt)> _lines = new();
    private readonly Action<byte[], DateTimeOffset> _write;
    private long _bytes, _added, _written;

    /// <param name="write">May block, and does not throw.</param>
    public LineQueue(Action<byte[], DateTimeOffset> write)
    {
        _write = write;
        new Thread(WriteAll) { Name = "etcd-log", IsBackground = true }.UnsafeStart();
    }

    /// <returns>False if too much waits; the line is dropped.</returns>
    public bool TryAdd(byte[] line, DateTimeOffset time)
    {
        lock (_gate)
        {
            if (_bytes > MostBytes)
                return false;
            _lines.Enqueue((line, time, Stopwatch.GetTimestamp()));
            _bytes += line.Length;
            Monitor.PulseAll(_gate);
            // The time counts from the oldest line, so nobody waits for an output that is already late.
            WaitForLine(++_added, _lines.Peek().QueuedAt, s_patience);
            return true;
        }
    }

    /// <summary>Waits until all lines are written, or the time is over.</summary>
    public void Drain(TimeSpan limit)
    {
        lock (_gate)
            WaitForLine(_added, Stopwatch.GetTimestamp(), limit);
    }

    private void WaitForLine(long number, long since, TimeSpan limit)
    {
        while (_written < number && limit - Stopwatch.GetElapsedTime(since) is { Ticks: > 0 } left)
            Monitor.Wait(_gate, (int)Math.Ceiling(left.TotalMilliseconds));
    }

    private void WriteAll()
    {
        while (true)
        {
            (byte[] Line, DateTimeOffset Time, long _) next;
            lock (_gate)
            {
                while (!_lines.TryPeek(out next))
                    Monitor.Wait(_gate);
            }
            _write(next.Line, next.Time);
            lock (_gate)
            {
                _bytes -= _lines.Dequeue().Line.Length;
                _written++;
                Monitor.PulseAll(_gate);
            }
        }
    }
}

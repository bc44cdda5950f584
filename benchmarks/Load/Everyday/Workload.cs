using System.Diagnostics;

namespace Etcd.Benchmarks.Load.Everyday;

/// <summary>Requests on some connections, all driven by the calling thread. Times are those of <see cref="Stopwatch"/>.</summary>
internal abstract class Workload : IDisposable
{
    protected const string PutMethod = "/etcdserverpb.KV/Put", RangeMethod = "/etcdserverpb.KV/Range";
    protected const int LargeValueBytes = 2048;

    private readonly List<BlockingConnection> _connections = [];
    private Libc.PollEntry[] _entries = [];

    /// <summary>One for each request that was served.</summary>
    public Durations Latencies { get; } = new();

    protected static long Now => Stopwatch.GetTimestamp();

    /// <summary>Sends requests for this long, and waits for their responses. The figures of an earlier run are dropped.</summary>
    /// <exception cref="IOException">A request was not served.</exception>
    public void Run(TimeSpan duration)
    {
        Latencies.Clear();
        RunUntil(Now + Ticks(duration));
    }

    public virtual void PrintFigures() => Latencies.Print("");

    public void Dispose() => _connections.ForEach(static connection => connection.Dispose());

    protected static long Ticks(TimeSpan duration) => (long)(duration.TotalSeconds * Stopwatch.Frequency);

    protected abstract void RunUntil(long end);

    protected BlockingConnection Add(BlockingConnection connection)
    {
        _connections.Add(connection);
        _entries = [.. _entries, Libc.PollEntry.ForInput(connection.Descriptor)];
        return connection;
    }

    /// <summary>Takes the next input of any connection; returns without any at this time.</summary>
    protected void ReceiveUntil(long time)
    {
        Libc.Poll(_entries, Math.Max(0, (long)((time - Now) * 1e9 / Stopwatch.Frequency)));
        for (int i = 0; i < _entries.Length; i++)
        {
            if (_entries[i].Happened != 0)
                _connections[i].Receive();
        }
    }

    /// <summary>Takes input until nothing is missing any more.</summary>
    protected void ReceiveWhile(Func<bool> missing, long lastRequest)
    {
        long limit = lastRequest + Ticks(BlockingConnection.Patience);
        while (missing())
        {
            if (Now > limit)
                throw new IOException("a response or an event did not arrive");
            if (_connections is [BlockingConnection only])
                only.Receive(); // One system call less.
            else
                ReceiveUntil(limit);
        }
    }
}

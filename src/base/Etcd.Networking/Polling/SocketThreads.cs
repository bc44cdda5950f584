using System.Collections.Concurrent;
using Etcd.Foundation.Platform;
using Etcd.Foundation.Threading;

namespace Etcd.Networking.Polling;

/// <summary>The threads that wait for all <see cref="PolledSocket"/>s of the process (docs/adr/0058).</summary>
/// <remarks>The thread that the kernel wakes continues the socket's reader, as a <see cref="Carrier"/>. The last one that waits
/// gives readers to the pool instead. So no reader, however long it blocks, keeps another socket from being read.</remarks>
internal static class SocketThreads
{
    /// <summary>One in the log's sync, one in the state machine, one for the next message, and the last.</summary>
    private const int Count = 4;

    private static readonly Epoll? s_epoll = Epoll.TryCreate();
    private static readonly ConcurrentDictionary<long, PolledSocket> s_sockets = new();
    private static long s_lastId;
    private static int s_started, s_carrying;

    public static bool AreAvailable => s_epoll is not null;

    /// <returns>Never used again, so a late event cannot reach a socket that got the same descriptor.</returns>
    public static long Add(PolledSocket socket)
    {
        if (Interlocked.Exchange(ref s_started, 1) == 0)
        {
            for (int i = 0; i < Count; i++)
                new Thread(Run) { Name = "etcd-sockets", IsBackground = true }.UnsafeStart();
        }
        long id = Interlocked.Increment(ref s_lastId);
        s_sockets[id] = socket;
        return id;
    }

    public static void Remove(long id) => s_sockets.TryRemove(id, out _);

    /// <inheritdoc cref="Epoll.TryArm"/>
    public static bool TryArm(PolledSocket socket, uint events, long id) => s_epoll!.TryArm(socket.Socket.SafeHandle, events, id);

    private static void Run()
    {
        while (true)
            ServeNext();
    }

    // A method of its own, so that a sleeping thread holds no reference to its last connection.
    private static void ServeNext()
    {
        (long id, uint events) = s_epoll!.Wait();
        if (!s_sockets.TryGetValue(id, out PolledSocket? socket) || socket.TakeReader(events) is not { } reader)
            return;
        if (Interlocked.Increment(ref s_carrying) < Count)
            Carrier.Run(reader);
        else
            ThreadPool.UnsafeQueueUserWorkItem(reader, preferLocal: false);
        Interlocked.Decrement(ref s_carrying);
    }
}

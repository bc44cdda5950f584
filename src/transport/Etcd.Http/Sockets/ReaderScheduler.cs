using System.IO.Pipelines;

namespace Etcd.Http.Sockets;

/// <summary>Continues a connection's reader on the thread that has received its bytes. A reader that is woken for another reason continues
/// in the pool: whoever cancels a read may hold a lock.</summary>
internal sealed class ReaderScheduler : PipeScheduler
{
    [ThreadStatic]
    private static bool t_hasReceived;

    /// <summary>Flushes, and runs a waiting reader until it waits again.</summary>
    public static ValueTask<FlushResult> HandOverAsync(PipeWriter received)
    {
        t_hasReceived = true;
        try
        {
            return received.FlushAsync();
        }
        finally
        {
            t_hasReceived = false;
        }
    }

    public override void Schedule(Action<object?> action, object? state)
    {
        if (!t_hasReceived)
        {
            System.Threading.ThreadPool.UnsafeQueueUserWorkItem(action, state, preferLocal: false);
            return;
        }
        t_hasReceived = false;
        action(state);
    }
}

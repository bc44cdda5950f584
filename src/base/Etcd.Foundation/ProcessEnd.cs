using System.Runtime.ExceptionServices;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using Etcd.Foundation.Platform;

namespace Etcd.Foundation;

/// <summary>Ends this process for certain, whatever hangs in it: a member that cannot go on must not stay as a process that serves nobody.</summary>
/// <remarks>Only programs arm it. In a process that hosts a member as a library, a test for example, nothing here ends anything: the host
/// learns of the failure from the member and decides.</remarks>
public static class ProcessEnd
{
    /// <summary>Exit status of a process that cannot go on; supervisors start it again.</summary>
    public const int BrokenStatus = 2;

    /// <summary>Time for an orderly end after a failure. Log lines and answers to clients need milliseconds; the rest is for slow disks.</summary>
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(4);

    /// <summary>Another thread than the caller's may be the one that takes the signal.</summary>
    private static readonly TimeSpan s_signalDelivery = TimeSpan.FromSeconds(1);

    private static readonly AsyncLocal<bool> s_isEssential = new();

    private static HardExit? s_exit;
    private static AutoResetEvent? s_deadlineMoved;
    private static long s_deadline = long.MaxValue; // By Environment.TickCount64.
    private static long s_fullHeapBytes;
    private static volatile byte[]? s_lastLine; // It is encoded in advance, because a process that hangs may be unable to allocate.

    /// <summary>Raised before an orderly exit, also one by <see cref="BySignal"/>.</summary>
    public static event Action? Exiting;

    /// <summary>The time until an armed process is ended.</summary>
    internal static long MillisecondsLeft => Volatile.Read(ref s_deadline) - Environment.TickCount64;

    /// <summary>For the program's Main: makes the other calls effective.</summary>
    public static void Arm()
    {
        if (s_exit is not null)
            return;
        s_exit = new HardExit();
        s_deadlineMoved = new AutoResetEvent(initialState: false);
        NoteStep(null);
        ReadHeapLimit();
        AppDomain.CurrentDomain.ProcessExit += static (_, _) => RaiseExiting();
        AppDomain.CurrentDomain.FirstChanceException += static (_, thrown) => EndIfOutOfMemory(thrown);
        // A thread that exists already: a process that is out of memory or threads cannot start one.
        new Thread(EndAtDeadline) { Name = "etcd-end", IsBackground = true }.Start();
    }

    /// <summary>For a handler that lets its signal end the process.</summary>
    public static void RaiseExiting() => Exiting?.Invoke();

    /// <summary>Call it after the limit of the heap has changed.</summary>
    public static void ReadHeapLimit() => s_fullHeapBytes = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 4 * 3;

    /// <summary>The process is of no use without the calling async method. If that method, or anything that it calls or starts, runs out
    /// of memory, the process exits before any <c>catch</c> can retry.</summary>
    public static void MarkEssential() => s_isEssential.Value = true;

    /// <summary>The process cannot go on. Returns at once, so that the caller can stop in order; after four seconds the process is gone, with
    /// <see cref="BrokenStatus"/>. Out of memory, it is gone before this returns. Callable from any thread, any number of times.</summary>
    /// <param name="cause">What broke.</param>
    public static void Begin(Exception? cause)
    {
        if (IsOutOfMemory(cause) && s_exit is not null)
        {
            // Nothing is allocated from here on.
            s_exit.Exit(
                BrokenStatus,
                "{\"level\":\"fatal\",\"caller\":\"etcd\","u8
                + "\"msg\":\"out of memory; the process ends at once, so that its supervisor can start it again\","u8
                + "\"cure\":\"raise --memory-limit, the container's limit or MemoryMax= in the unit file\"}\n"u8);
        }
        Within(s_patience);
    }

    /// <summary>Ends the process with <see cref="BrokenStatus"/> if it still lives after a while. Of several calls, the earliest end counts.</summary>
    public static void Within(TimeSpan patience)
    {
        long wanted = Environment.TickCount64 + (long)patience.TotalMilliseconds, known = Volatile.Read(ref s_deadline);
        while (wanted < known)
        {
            long found = Interlocked.CompareExchange(ref s_deadline, wanted, known);
            if (found == known)
                s_deadlineMoved?.Set();
            known = found;
        }
    }

    /// <summary>Takes <see cref="Begin"/> back: what broke has stopped in order, and the process goes on without it.</summary>
    public static void Cancel() => Volatile.Write(ref s_deadline, long.MaxValue);

    /// <summary>Ends the process by a signal's own action, as if it had never been handled: a supervisor then sees a clean end.</summary>
    /// <remarks>Returns only where there are no signals, and for process 1, which the kernel spares.</remarks>
    public static void BySignal(PosixSignal signal)
    {
        if (Signals.TryRaiseUnhandled(signal, Exiting))
            Thread.Sleep(s_signalDelivery);
    }

    /// <summary>Records the step of a stop that begins, so that the last line of a process that hangs can name it.</summary>
    /// <param name="step">Null when the stop is complete.</param>
    internal static void NoteStep(string? step)
    {
        if (s_exit is null)
            return;
        string field = step is null ? "" : $",\"step\":\"{JsonEncodedText.Encode(step, JavaScriptEncoder.UnsafeRelaxedJsonEscaping)}\"";
        s_lastLine = Encoding.UTF8.GetBytes(
            $$"""{"level":"fatal","caller":"etcd","msg":"the process did not stop in time and is ended"{{field}}}""" + "\n");
    }

    /// <summary>A request handler that catches the exception would go on in a process where the next allocation fails, too. The same
    /// exception also says that one array would be too long; then there is room on the heap, and only essential work ends the
    /// process.</summary>
    private static void EndIfOutOfMemory(FirstChanceExceptionEventArgs thrown)
    {
        if (thrown.Exception is not OutOfMemoryException)
            return;
        if (s_isEssential.Value || GC.GetTotalMemory(forceFullCollection: false) > s_fullHeapBytes)
            Begin(thrown.Exception);
    }

    private static bool IsOutOfMemory(Exception? cause)
    {
        for (Exception? each = cause; each is not null; each = each.InnerException)
        {
            if (each is OutOfMemoryException)
                return true;
        }
        return false;
    }

    private static void EndAtDeadline()
    {
        const int FeedMilliseconds = 1000;
        HeapWatchdog? watchdog =
            HeapWatchdog.TryCreate(s_exit!.Function, BrokenStatus, leastSeconds: 10 + (2 * Environment.ProcessorCount));
        while (true)
        {
            watchdog?.Feed();
            long left = MillisecondsLeft;
            if (left <= 0)
                break;
            s_deadlineMoved!.WaitOne((int)Math.Min(left, FeedMilliseconds));
        }
        s_exit.Exit(BrokenStatus, s_lastLine);
    }
}

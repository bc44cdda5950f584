using System.Runtime.InteropServices;

namespace Etcd.Benchmarks.Load;

/// <summary>Linux's signals for the processes of members.</summary>
internal static partial class Signals
{
    public const int Kill = 9, Terminate = 15, Continue = 18, Stop = 19;

    public static void Send(int process, int signal)
    {
        if (TrySend(process, signal) != 0)
            throw new InvalidOperationException($"process {process} is gone");
    }

    [LibraryImport("libc", EntryPoint = "kill")]
    private static partial int TrySend(int process, int signal);
}

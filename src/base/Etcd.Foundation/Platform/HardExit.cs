using System.Runtime.InteropServices;

namespace Etcd.Foundation.Platform;

/// <summary>Exits the process at once: it allocates nothing, and runs no handler or finalizer.</summary>
internal sealed unsafe class HardExit
{
    private readonly delegate* unmanaged<int, void> _exit;
    private readonly delegate* unmanaged<int, byte*, nint, nint> _write;

    /// <summary>Finds the functions before they are needed: with a full heap, the first call of an imported function may fail.</summary>
    public HardExit()
    {
        if (OperatingSystem.IsWindows())
            return;
        nint program = NativeLibrary.GetMainProgramHandle();
        _write = (delegate* unmanaged<int, byte*, nint, nint>)NativeLibrary.GetExport(program, "write");
        _exit = (delegate* unmanaged<int, void>)NativeLibrary.GetExport(program, "_exit");
    }

    /// <summary>The C function that takes the status; 0 on Windows.</summary>
    public nint Function => (nint)_exit;

    /// <param name="lastLine">For the standard error.</param>
    public void Exit(int status, ReadOnlySpan<byte> lastLine)
    {
        const int StandardError = 2, ThisProcess = -1;
        fixed (byte* bytes = lastLine)
        {
            if (OperatingSystem.IsWindows())
            {
                _ = Kernel32.WriteFile(Kernel32.GetStdHandle(WindowsOutput.Error), lastLine, lastLine.Length, out _, 0);
                _ = Kernel32.TerminateProcess(ThisProcess, status);
            }
            else
            {
                _ = _write(StandardError, bytes, lastLine.Length);
                _exit(status);
            }
        }
    }
}

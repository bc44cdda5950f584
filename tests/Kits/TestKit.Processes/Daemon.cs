using System.Diagnostics;

namespace Etcd.TestKit.Processes;

/// <summary>A server's process. Nothing restarts it, so one that exits by itself is noticed.</summary>
public sealed class Daemon(Process process, string logFile) : IDisposable
{
    public void MustRun()
    {
        if (process.HasExited)
            Assert.Fail($"exit code {process.ExitCode}; {logFile} ends with\n{string.Join('\n', File.ReadLines(logFile).TakeLast(10))}");
    }

    /// <summary>As <c>systemctl stop</c> does.</summary>
    public Task StopAsync()
    {
        MustRun();
        RealTool.Run("/bin/sh", ["-c", $"kill {process.Id}"]).Succeeded();
        return WaitForExitAsync();
    }

    public Task WaitForExitAsync() => Wait.UntilAsync(() => process.HasExited, $"the process that writes {logFile} exits");

    public void Kill()
    {
        process.Kill();
        process.WaitForExit();
    }

    public void Dispose()
    {
        Kill();
        process.Dispose();
    }
}

using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Text;

namespace Etcd.TestKit;

/// <summary>One run of a server, ours or another maker's, with all that it prints. Disposing kills it.</summary>
public sealed partial class ServerProcess : IDisposable
{
    private const int SignalTerminate = 15, SignalContinue = 18, SignalStop = 19;

    /// <summary>Kubernetes kills a pod that takes longer to stop.</summary>
    private static readonly TimeSpan s_stopLimit = TimeSpan.FromSeconds(30);

    private readonly StringBuilder _log = new();
    private readonly Process _process;

    public ServerProcess(string program, params IEnumerable<string> arguments)
        : this(OurProgram.StartInfo(program, arguments))
    {
    }

    /// <param name="launch">Takes the place of <see cref="Process.Start(ProcessStartInfo)"/>.</param>
    public ServerProcess(ProcessStartInfo start, Func<ProcessStartInfo, Process>? launch = null)
    {
        (start.RedirectStandardOutput, start.RedirectStandardError, start.UseShellExecute) = (true, true, false);
        _process = launch?.Invoke(start) ?? Process.Start(start)!;
        _process.OutputDataReceived += Append;
        _process.ErrorDataReceived += Append;
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    public int Id => _process.Id;

    public bool HasExited => _process.HasExited;

    public int ExitCode => _process.ExitCode;

    /// <summary>Standard output and standard error together.</summary>
    public string Log
    {
        get
        {
            lock (_log)
                return _log.ToString();
        }
    }

    /// <summary>Waits for a condition that needs this process.</summary>
    /// <exception cref="InvalidOperationException">The process has exited first; the message has its log.</exception>
    public void WaitUntil(Func<bool> holds, string otherwise) => Wait.Until(() => Check(holds, otherwise), otherwise, () => Log);

    /// <inheritdoc cref="WaitUntil"/>
    public Task WaitUntilAsync(Func<bool> holds, string otherwise) => Wait.UntilAsync(() => Check(holds, otherwise), otherwise, () => Log);

    /// <summary>Waits for a text in <see cref="Log"/>, and fails as <see cref="WaitUntil"/> does.</summary>
    public Task WaitForTextAsync(string text) => WaitUntilAsync(() => Log.Contains(text, StringComparison.Ordinal), $"no \"{text}\"");

    public void MustRun(string otherwise)
    {
        if (HasExited)
            throw new InvalidOperationException($"{otherwise}: exit code {WaitForExit()}\n{Log}");
    }

    /// <summary>Sends SIGTERM, without waiting.</summary>
    public void BeginStop() => Signal(SignalTerminate);

    /// <summary>Sends SIGTERM, and returns the exit code.</summary>
    /// <exception cref="InvalidOperationException">The process had exited already.</exception>
    public int Stop()
    {
        MustRun("it cannot be stopped");
        BeginStop();
        return WaitForExit(s_stopLimit) ? ExitCode : throw new TimeoutException($"the process does not stop\n{Log}");
    }

    /// <summary>Sends SIGSTOP: the process holds its connections and does not respond.</summary>
    public void Freeze() => Signal(SignalStop);

    public void Thaw() => Signal(SignalContinue);

    /// <summary>Sends SIGKILL. Nothing of the process runs when this returns.</summary>
    public void Kill()
    {
        _process.Kill();
        WaitForExit();
    }

    /// <returns>The exit code.</returns>
    public int WaitForExit() => WaitForExit(Wait.Limit) ? ExitCode : throw new TimeoutException($"the process does not exit\n{Log}");

    /// <returns>False if the process still runs after that time.</returns>
    public bool WaitForExit(TimeSpan limit)
    {
        if (!_process.WaitForExit(limit))
            return false;
        _process.WaitForExit(); // Only the call without a limit waits for the rest of the output.
        return true;
    }

    public void Dispose()
    {
        Kill();
        _process.Dispose();
    }

    private bool Check(Func<bool> holds, string otherwise)
    {
        if (holds())
            return true;
        MustRun(otherwise);
        return false;
    }

    private void Append(object sender, DataReceivedEventArgs line)
    {
        if (line.Data is null)
            return;
        lock (_log)
            _log.Append(line.Data).Append('\n');
    }

    private void Signal(int signal)
    {
        if (!HasExited)
            _ = SendSignal(Id, signal);
    }

    [LibraryImport("libc", EntryPoint = "kill")]
    private static partial int SendSignal(int processId, int signal);
}

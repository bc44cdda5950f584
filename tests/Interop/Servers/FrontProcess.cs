using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Text;
using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace Interop.Servers;

/// <summary>A process in front of a cluster, ours or a real one: <c>etcd gateway start</c> or <c>etcd grpc-proxy start</c>.</summary>
internal sealed partial class FrontProcess : IDisposable
{
    private const int SignalTerminate = 15;
    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(30);

    private readonly StringBuilder _log = new();
    private readonly Process _process;

    /// <summary>Starts it and waits until that very process listens.</summary>
    /// <param name="program">See <see cref="EtcdProgram"/>.</param>
    /// <param name="command"><c>gateway</c> or <c>grpc-proxy</c>.</param>
    /// <param name="flags">All but <c>--listen-addr</c>.</param>
    /// <exception cref="InvalidOperationException">It ended or does not listen.</exception>
    public FrontProcess(string program, string command, params string[] flags)
    {
        Port = Ports.Next();
        _process = Process.Start(new ProcessStartInfo(program, [command, "start", "--listen-addr", Endpoint, .. flags])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            UseShellExecute = false,
        })!;
        _process.OutputDataReceived += (_, line) => Append(line.Data);
        _process.ErrorDataReceived += (_, line) => Append(line.Data);
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
        long started = Stopwatch.GetTimestamp();
        while (!Sockets.Listens(_process.Id, Port))
        {
            if (_process.HasExited || Stopwatch.GetElapsedTime(started) > s_limit)
                throw new InvalidOperationException($"{program} {command} does not serve\n{Log}");
            Thread.Sleep(10);
        }
    }

    public int Port { get; }

    public string Endpoint => $"127.0.0.1:{Port}";

    /// <summary>Outputs and errors together.</summary>
    public string Log
    {
        get
        {
            lock (_log)
                return _log.ToString();
        }
    }

    /// <summary>Debian's client, pointed at this process.</summary>
    public Etcdctl Ctl => new(Endpoint);

    /// <summary>SIGTERM, and waits for the end.</summary>
    /// <returns>The exit code.</returns>
    public int Stop()
    {
        _ = Signal(_process.Id, SignalTerminate);
        if (!_process.WaitForExit(s_limit))
            throw new InvalidOperationException($"it does not end\n{Log}");
        return _process.ExitCode;
    }

    public void Dispose()
    {
        if (!_process.HasExited)
            _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
    }

    private void Append(string? line)
    {
        lock (_log)
            _log.Append(line).Append('\n');
    }

    [LibraryImport("libc", EntryPoint = "kill")]
    private static partial int Signal(int processId, int signal);
}

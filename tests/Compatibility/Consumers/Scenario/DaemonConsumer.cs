using Etcd.TestKit.Processes;

namespace Consumers.Scenario;

/// <summary>A consumer that is a single process.</summary>
internal abstract class DaemonConsumer : Consumer
{
    private Daemon? _daemon;

    protected string Log => File.ReadAllText(Shell.PathOf($"{FileName}.log"));

    private string FileName => Name.Replace(' ', '-');

    public sealed override Task<bool> TryJobAsync(int number)
    {
        _daemon!.MustRun();
        return TryWhileRunningAsync(number);
    }

    protected abstract Task<bool> TryWhileRunningAsync(int number);

    /// <param name="command">The parts of a shell command.</param>
    protected void Launch(params string[] command)
    {
        File.WriteAllText(Shell.PathOf($"{FileName}.log"), "");
        _daemon = Own(Shell.StartDaemon(FileName, string.Join(' ', command)));
    }
}

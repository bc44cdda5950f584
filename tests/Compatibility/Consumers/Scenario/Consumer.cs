using Etcd.TestKit.Processes;

namespace Consumers.Scenario;

/// <summary>A program that people run on etcd, and the job by which it is judged. It is started once and never restarted.</summary>
/// <remarks>A failed assertion in any method means that the program has failed at its job.</remarks>
internal abstract class Consumer : IDisposable
{
    private readonly Stack<IDisposable> _owned = [];

    public abstract string Name { get; }

    protected Cluster Cluster { get; private set; } = null!;

    protected Shell Shell { get; private set; } = null!;

    public Task StartAsync(Cluster cluster, Shell shell)
    {
        (Cluster, Shell) = (cluster, shell);
        return StartAsync();
    }

    /// <summary>Tries the job once. The call is repeated with the same number until it succeeds, also after a failed request.</summary>
    public abstract Task<bool> TryJobAsync(int number);

    /// <summary>Makes the checks that are too costly or too disturbing for each job. No job runs meanwhile.</summary>
    public virtual Task CheckAfterStageAsync(string stage) => Task.CompletedTask;

    public virtual void Dispose()
    {
        while (_owned.TryPop(out IDisposable? part))
            part.Dispose();
    }

    protected static void AssertNoLine(string log, string text)
    {
        if (log.Split('\n').FirstOrDefault(line => line.Contains(text, StringComparison.OrdinalIgnoreCase)) is { } found)
            Assert.Fail(found);
    }

    protected abstract Task StartAsync();

    protected T Own<T>(T part)
        where T : IDisposable
    {
        _owned.Push(part);
        return part;
    }
}

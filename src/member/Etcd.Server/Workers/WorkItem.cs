namespace Etcd.Server.Workers;

/// <summary>Lets an executor run a delegate, where an allocation does not matter.</summary>
internal sealed class WorkItem(Action action) : IThreadPoolWorkItem
{
    public void Execute() => action();
}

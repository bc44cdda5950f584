using Etcd.Client;

namespace Etcd.Benchmarks.Load.Flooding;

/// <summary>One way to ask a member for many times its memory with legal requests.</summary>
/// <param name="Wave">Runs again and again. Its connections are closed after each time.</param>
internal sealed record FloodKind(string Name, Func<Flood, Task> Wave)
{
    /// <summary>Runs once, before any flood of the run has begun.</summary>
    public Func<Flood, Task> Prepare { get; init; } = static _ => Task.CompletedTask;

    /// <summary>Deletes the data of a flood that writes until the member rejects writes.</summary>
    public Func<Flood, EtcdClient, Task>? CleanUp { get; init; }

    public bool FillsMemory => CleanUp is not null;
}

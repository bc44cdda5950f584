namespace Etcd.Simulation.Clock;

/// <summary>A clock for restores. A replay may ask for the time on threads of the pool, which the simulator's clock rejects.</summary>
internal sealed class StoppedClock(DateTimeOffset now) : TimeProvider
{
    public override DateTimeOffset GetUtcNow() => now;
}

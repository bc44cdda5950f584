using Etcd.Simulation.Scheduling;

#pragma warning disable IDE0130 // It must have the full name of the class that it hides.
namespace Etcd.Foundation.FailPoints;

/// <summary>At each fail point a fault may strike, and the member's other threads may run.</summary>
internal static class FailPoint
{
    public static void Reach(string name) => SimProcess.Current?.Witness?.ReachedFailPoint(name);

    /// <summary>It fails nothing, because the simulated disk has faults of its own.</summary>
    public static void FailDisk(string name) => Reach(name);
}

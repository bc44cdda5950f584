using Etcd.Simulation.Scheduling;

#pragma warning disable IDE0130 // It must have the full name of the class that it hides.
namespace Etcd.Foundation.Threading;

/// <summary>Hides production's class from the sources that are compiled into the simulator: that one hands work to real threads.</summary>
internal static class Carrier
{
    /// <inheritdoc cref="SimCarrier.Suspend"/>
    public static SimCarrier.Suspension Suspend() => SimCarrier.Suspend();
}

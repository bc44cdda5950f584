using Etcd.Server.Boot;
using Etcd.Server.Repairing;
using Etcd.Simulation.Cluster;

namespace Etcd.Simulation.Checkers;

/// <summary>A member that stops or does not start needs an injected cause.</summary>
internal static class ExitChecker
{
    public static bool MayFailToStart(SimMember machine, Exception failure) =>
        machine.Disk.IsOff || machine.Drive.Explains(failure) || machine.HasWrongData || IsExplainedByDamage(machine, failure);

    /// <summary>For reasons other than a failed disk operation.</summary>
    public static bool MayStop(SimMember machine, Exception? reason) =>
        reason is null || (machine.HasDamage && reason is DamageException) || (machine.HasWrongData && reason is BootException);

    /// <summary>While encryption is switched on, a member that has no key yet cannot take the database of one that has.
    /// One that was removed gets none.</summary>
    private static bool IsExplainedByDamage(SimMember machine, Exception failure) => machine.HasDamage
        && (failure is LostLogException
            || (failure.Message.StartsWith("cannot fetch cluster info", StringComparison.Ordinal) && IsCutOffWhileRejoining(machine))
            || (failure is BootException { Fix: var fix }
                && (fix.Contains("--encryption-key", StringComparison.Ordinal)
                    || (machine.IsBeingRemoved && fix.Contains("to let it return as a new member", StringComparison.Ordinal)))));

    /// <summary>A managed member rejoins by itself. It has asked each member that it could reach, and none of the responses has arrived.
    /// </summary>
    private static bool IsCutOffWhileRejoining(SimMember machine) => machine is { Managed: not null, SilentUrls.Count: > 0 }
        && machine.Network.AlwaysReachedBy(machine).All(other => machine.SilentUrls.Overlaps(other.Options.PeerUrls));
}

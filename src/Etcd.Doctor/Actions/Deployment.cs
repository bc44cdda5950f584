using Etcd.Doctor.Facts;
using Etcd.Doctor.Reading;
using Etcd.Doctor.Security;
using Etcd.Foundation.Platform;
using Etcd.Networking.Dns;

namespace Etcd.Doctor.Actions;

/// <summary>The way in which some members are run, which decides the command for each <see cref="MachineAction"/>. A fix that a member has
/// written already suits its deployment, and stays as it is.</summary>
internal abstract class Deployment
{
    /// <summary>Also recognizes a cluster that runs on this machine without systemd.</summary>
    /// <param name="cluster">All members, because a finding about a cluster that does not respond names no machine. One that has never
    /// started has no endpoint.</param>
    public static Deployment Of(IEnumerable<MemberFacts> cluster, IReadOnlyList<string> machines, bool mayLackService = false) =>
        !Os.IsLinux && cluster.All(static member => member.Endpoint.Length == 0 || LocalUrls.IsLocal(member.Endpoint))
            ? new LocalProcesses()
            : Of(machines, mayLackService);

    /// <summary>Recognizes pods by their host names, because a member that is down cannot say what it is.</summary>
    /// <param name="mayLackService">See <see cref="SetupFolder"/>.</param>
    public static Deployment Of(IReadOnlyList<string> machines, bool mayLackService = false) =>
        machines.Select(PodHost.Parse).OfType<PodHost>().ToArray() is [_, ..] pods && pods.Length == machines.Count
            ? new Pods(pods)
            : new PackagedService(machines, mayLackService);

    public abstract Instruction Render(MachineAction action, string argument = "");

    /// <summary>Completes an observation of the security check with its command, and with the machines that run it.</summary>
    public Observation Render(Observation seen, Fix fix) => fix.Action is { } action && Render(action) is var step
        ? seen with { Fix = fix with { Command = step.Command }, Machines = step.Machines }
        : RenderScript(seen, fix);

    /// <summary>The same for a fix that changes a machine's files or settings with shell commands.</summary>
    protected abstract Observation RenderScript(Observation seen, Fix fix);
}

/// <summary>An action as the operator carries it out.</summary>
/// <param name="Command">Empty if no command can be known; the note then says what to do.</param>
/// <param name="Machines">Where the command has to run; empty if it can run anywhere.</param>
/// <param name="Note">What the command leaves unsaid; may be empty.</param>
internal sealed record Instruction(string Command, IReadOnlyList<string> Machines, string Note = "");

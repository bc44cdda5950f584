using Etcd.Foundation.Platform;

namespace Etcd.Foundation.Remedies;

/// <summary>The way in which some members are run, which decides the <see cref="Remedy"/> for each <see cref="MachineAction"/>.</summary>
public abstract class Deployment
{
    /// <summary>How this process is run. Our images set the variable <c>container</c>, as Podman does for any image. A container that
    /// has booted systemd counts as a machine.</summary>
    public static Deployment Current { get; } =
        !Os.IsLinux ? new DesktopProcesses()
        : Environment.GetEnvironmentVariable("container") is { Length: > 0 } && !Directory.Exists("/run/systemd/system")
            ? new Containers([])
            : new SystemdService([], mayLackService: false);

    public abstract Remedy Render(MachineAction action, string argument = "");

    protected static Remedy InWords(string advice) => new("", [], advice);
}

/// <summary>An action as the operator carries it out.</summary>
/// <param name="Command">Empty if no command can be known; the note then says what to do.</param>
/// <param name="Machines">Where the command has to run; empty if it can run anywhere.</param>
/// <param name="Note">What the command leaves unsaid; may be empty.</param>
public sealed record Remedy(string Command, IReadOnlyList<string> Machines, string Note = "")
{
    /// <summary>The remedy as a part of a message.</summary>
    public string Text => Command.Length > 0 ? Command : Note;
}

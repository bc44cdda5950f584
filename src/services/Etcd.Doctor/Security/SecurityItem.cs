using Etcd.Foundation.Remedies;

namespace Etcd.Doctor.Security;

/// <summary>What a security check found, the worst last.</summary>
public enum Outcome
{
    Passed,

    /// <summary>It cannot be seen from here.</summary>
    NotChecked,

    /// <summary>It is not met, but many supported systems cannot meet it. It does not change the exit code.</summary>
    Warning,

    Failed,
}

/// <summary>One requirement, and how the cluster meets it.</summary>
/// <param name="Id">Stable: scripts and <c>--skip</c> use it.</param>
/// <param name="References">Its ids in the CIS benchmark, the STIG and Trail of Bits' report.</param>
/// <param name="Observations">The worst first.</param>
public sealed record SecurityItem(string Id, string Title, IReadOnlyList<string> References, IReadOnlyList<Observation> Observations)
{
    /// <summary>It passes only if it passes on every member.</summary>
    public Outcome Outcome => Observations.Count > 0 ? Observations[0].Outcome : Outcome.NotChecked;
}

/// <summary>What was seen on some members.</summary>
public sealed record Observation(Outcome Outcome, string Evidence, Fix? Fix = null)
{
    /// <summary>Empty if it is about the cluster.</summary>
    public IReadOnlyList<string> Members { get; init; } = [];

    /// <summary>Where the fix has to run; empty if it can run anywhere.</summary>
    public IReadOnlyList<string> Machines { get; init; } = [];

    internal static Observation Passed(string evidence) => new(Outcome.Passed, evidence);

    internal static Observation NotChecked(string evidence, Fix? wayToSee = null) => new(Outcome.NotChecked, evidence, wayToSee);

    internal static Observation Warning(string evidence, Fix fix) => new(Outcome.Warning, evidence, fix);

    internal static Observation Failed(string evidence, Fix fix) => new(Outcome.Failed, evidence, fix);
}

/// <summary>How to meet a requirement, or to look at what the check cannot see.</summary>
/// <param name="Advice">What to do, including whatever the command leaves to the operator.</param>
/// <param name="Command">For a POSIX shell; empty if no command can do it.</param>
public sealed record Fix(string Advice, string Command = "")
{
    /// <summary>The command runs as root on the member's machine.</summary>
    internal bool IsLocal { get; init; }

    /// <summary>Following it restarts the member.</summary>
    internal bool Restarts { get; init; }

    /// <summary>What to do there, if the member's deployment chooses the command.</summary>
    internal MachineAction? Action { get; init; }
}

using Etcd.Foundation.Health;
using Etcd.Foundation.Remedies;

namespace Etcd.Doctor;

/// <summary>One thing that is wrong with a cluster, and how to put it right.</summary>
/// <param name="Check">Which check found it, in one word: <c>quorum</c>, <c>disk</c>, …</param>
/// <param name="Message">One sentence without a full stop.</param>
public sealed record Finding(string Check, Severity Severity, string Message) : Problem(Message, Fix: "")
{
    /// <summary>Name of the member it is about; empty if it is about the cluster.</summary>
    public string Member { get; init; } = "";

    /// <summary>When it began, if that is known.</summary>
    public DateTimeOffset? Since { get; init; }

    /// <summary>A healthy cluster shows this for a moment, too. It counts only if a later look finds it again.</summary>
    public bool MayPass { get; init; }

    /// <summary>A command for a POSIX shell that fixes it, or that names the cause where no single command can. Empty if
    /// only <see cref="Problem.Fix"/> can say it.</summary>
    public string Command { get; init; } = "";

    /// <summary>What to do on <see cref="Machines"/>. A check sets either this or a <see cref="Command"/> that runs anywhere.</summary>
    internal MachineAction? Action { get; init; }

    internal string ActionArgument { get; init; } = "";

    /// <summary>The command goes through the log. Without a leader it would time out, so the fix for that takes its place.</summary>
    internal bool NeedsQuorum { get; init; }

    /// <summary>The machines on which the command has to run; empty if it can run anywhere.</summary>
    public string Machine
    {
        get => string.Join(" and ", Machines);
        init => Machines = value.Length > 0 ? [value] : [];
    }

    internal IReadOnlyList<string> Machines { get; init; } = [];
}

namespace Etcd.Cli;

/// <summary>The ways in which a command ends, from the best to the worst.</summary>
public enum Ending
{
    /// <summary>The whole job is done, and was checked.</summary>
    Done,

    /// <summary>Nothing is known to be wrong, but a part of the job is not done or not checked.</summary>
    Incomplete,

    Failed,
}

/// <summary>How a command ends. It gives the last lines of text, the end of the JSON result and the exit code, so they agree.</summary>
public sealed class CommandOutcome
{
    private CommandOutcome(Ending ending, int code, IEnumerable<string> reasons)
    {
        if (ending != Ending.Done)
            ArgumentOutOfRangeException.ThrowIfZero(code);
        (Ending, Code, Reasons) = (ending, code, [.. reasons.Where(static reason => reason.Length > 0)]);
    }

    public static CommandOutcome Done { get; } = new(Ending.Done, ExitCode.Success, []);

    public Ending Ending { get; }

    /// <summary>The exit code, which is 0 only for <see cref="Done"/>.</summary>
    public int Code { get; }

    public IReadOnlyList<string> Reasons { get; }

    /// <param name="reason">What is left to do or to check, and how. Empty if the command's report says that.</param>
    /// <param name="code">For a command whose help names a code of its own.</param>
    public static CommandOutcome Incomplete(string reason = "", int code = ExitCode.Incomplete) => new(Ending.Incomplete, code, [reason]);

    /// <param name="reason">The cause and its fix. Empty if the command's report says that.</param>
    /// <param name="code">For a command whose help names a code of its own.</param>
    public static CommandOutcome Failed(string reason = "", int code = ExitCode.Error) => new(Ending.Failed, code, [reason]);

    /// <summary>The worse of the two, with the reasons of both. Of two equal endings, the first keeps its code.</summary>
    public CommandOutcome And(CommandOutcome other) =>
        new(other.Ending > Ending ? other.Ending : Ending, other.Ending > Ending ? other.Code : Code, Reasons.Union(other.Reasons));

    internal string ToText() =>
        string.Concat(Reasons.Select(reason => $"{(Ending == Ending.Failed ? "Error" : "Incomplete")}: {reason}\n"));

    /// <param name="result">A JSON object.</param>
    internal string AppendTo(string result)
    {
        JsonResult json = new JsonResult()
            .Member("outcome", Ending switch { Ending.Done => "done", Ending.Failed => "failed", _ => "incomplete" });
        if (Reasons.Count > 0)
            json.Member("reasons", Reasons);
        string open = result.TrimEnd()[..^1].TrimEnd();
        return $"{open}{(open.EndsWith('{') ? "" : ",")}{json.ToString()[1..]}";
    }
}

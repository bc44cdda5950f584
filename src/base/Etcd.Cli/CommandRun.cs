namespace Etcd.Cli;

/// <summary>One run of one command: its flags and arguments, and the terminal it talks to.</summary>
/// <param name="flags">Parsed.</param>
/// <param name="terminal">Where results and complaints go.</param>
/// <param name="interrupted">Cancelled by Ctrl-C or a polite kill, if the command cleans up.</param>
public class CommandRun(FlagSet flags, Terminal terminal, CancellationToken interrupted) : IDisposable
{
    private readonly ByteWriter _standardOutput = terminal.Out;
    private string? _result;

    public FlagSet Flags { get; } = flags;

    /// <summary>If <see cref="WritesJson"/>, all that is written to it goes to standard error.</summary>
    public Terminal Terminal { get; private set; } = terminal;

    /// <summary>The value of <c>--write-out</c>.</summary>
    public virtual string Format => Flags.Text("write-out");

    /// <summary>This is a command that Go's tools lack, and standard output is reserved for its result as JSON.</summary>
    public bool WritesJson { get; private set; }

    internal bool HasReported { get; private set; }

    public IReadOnlyList<string> Arguments => Flags.Arguments;

    /// <summary>The worst that <see cref="End"/> was given.</summary>
    public CommandOutcome Outcome { get; private set; } = CommandOutcome.Done;

    /// <summary>Cancelled by Ctrl-C or a polite kill.</summary>
    public CancellationToken Interrupted { get; } = interrupted;

    /// <summary>Ends the program because of its arguments.</summary>
    public static ExitException BadArguments(string message) => new(ExitCode.BadArgs, message);

    /// <exception cref="ExitException"><c>--write-out</c> names another format.</exception>
    public void RequireSimpleOrJson()
    {
        if (Format is not ("simple" or "json"))
            throw new ExitException(ExitCode.BadFeature, $"{Format} not supported as output format; use --write-out=simple or json");
    }

    /// <summary>Records how the job, or a part of it, has ended. The command goes on, and the reasons are printed last.</summary>
    public void End(CommandOutcome outcome) => Outcome = Outcome.And(outcome);

    /// <summary>Sets the JSON result if <see cref="WritesJson"/>. It is printed when the command returns, with the outcome.</summary>
    public void Report(Action<JsonResult> writeFields)
    {
        if (!WritesJson)
            return;
        var json = new JsonResult();
        writeFields(json);
        (_result, HasReported) = (json.ToString(), true);
    }

    /// <summary>Prints the text, or sets the JSON result, for a command that formats both itself.</summary>
    /// <param name="toJson">Returns one object.</param>
    public void Report(Func<string> toText, Func<string> toJson)
    {
        if (WritesJson)
            (_result, HasReported) = (toJson(), true);
        else
            _standardOutput.Write(toText());
    }

    /// <summary>Standard output, for a result that is a list or a series of objects.</summary>
    public ByteWriter ResultOutput()
    {
        HasReported = true;
        return _standardOutput;
    }

    /// <param name="thrown">Goes only into the JSON, because the program prints an exception itself.</param>
    internal void PrintEnd(CommandOutcome thrown)
    {
        if (_result is not null)
            _standardOutput.WriteLine(Outcome.And(thrown).AppendTo(_result));
        if (_result is null && Outcome.Reasons.Count == 0)
            return;
        _standardOutput.Flush();
        Terminal.Error.Write(Outcome.ToText());
    }

    internal void ReserveOutputForJson() => (WritesJson, Terminal) = (true, Terminal.WithoutOutput());

    public void Dispose()
    {
        Dispose(disposing: true);
        GC.SuppressFinalize(this);
    }

    /// <summary>Releases what the run holds.</summary>
    protected virtual void Dispose(bool disposing)
    {
    }
}

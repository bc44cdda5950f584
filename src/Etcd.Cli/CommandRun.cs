namespace Etcd.Cli;

/// <summary>One run of one command: its flags and arguments, and the terminal it talks to.</summary>
/// <param name="flags">Parsed.</param>
/// <param name="terminal">Where results and complaints go.</param>
/// <param name="interrupted">Cancelled by Ctrl-C or a polite kill, if the command cleans up.</param>
public class CommandRun(FlagSet flags, Terminal terminal, CancellationToken interrupted) : IDisposable
{
    private readonly ByteWriter _standardOutput = terminal.Out;

    public FlagSet Flags { get; } = flags;

    /// <summary>If <see cref="WritesJson"/>, all that is written to it goes to standard error.</summary>
    public Terminal Terminal { get; private set; } = terminal;

    /// <summary>The value of <c>--write-out</c>.</summary>
    public virtual string Format => Flags.Text("write-out");

    /// <summary>This is a command that Go's tools lack, and standard output is reserved for its result as JSON.</summary>
    public bool WritesJson { get; private set; }

    internal bool HasReported { get; private set; }

    public IReadOnlyList<string> Arguments => Flags.Arguments;

    /// <summary>Set by a command that printed its own complaint.</summary>
    public int ExitCode { get; set; }

    /// <summary>Cancelled by Ctrl-C or a polite kill.</summary>
    public CancellationToken Interrupted { get; } = interrupted;

    /// <summary>Ends the program because of its arguments.</summary>
    public static ExitException BadArguments(string message) => new(Cli.ExitCode.BadArgs, message);

    /// <exception cref="ExitException"><c>--write-out</c> names another format.</exception>
    public void RequireSimpleOrJson()
    {
        if (Format is not ("simple" or "json"))
            throw new ExitException(Cli.ExitCode.BadFeature, $"{Format} not supported as output format; use --write-out=simple or json");
    }

    /// <summary>Prints the result as one JSON object if <see cref="WritesJson"/>, and otherwise does nothing.</summary>
    public void Report(Action<JsonResult> writeFields)
    {
        if (!WritesJson)
            return;
        var json = new JsonResult();
        writeFields(json);
        ResultOutput().WriteLine(json.ToString());
        _standardOutput.Flush();
    }

    /// <summary>Standard output, for a command that formats its result itself.</summary>
    public ByteWriter ResultOutput()
    {
        HasReported = true;
        return _standardOutput;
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

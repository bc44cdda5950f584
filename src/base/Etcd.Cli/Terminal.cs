namespace Etcd.Cli;

/// <summary>What a run of the program can see of the world outside: streams and environment.</summary>
public sealed class Terminal(Stream input, ByteWriter output, ByteWriter error, IReadOnlyDictionary<string, string> environment)
{
    public Stream In { get; } = input;

    public ByteWriter Out { get; } = output;

    public ByteWriter Error { get; } = error;

    public IReadOnlyDictionary<string, string> Environment { get; } = environment;

    /// <summary>The program runs as a process of its own, so its commands may start others on the same terminal.</summary>
    public bool IsConsole { get; init; }

    /// <summary>Whether standard error is a terminal that can erase a line. Asked only when needed, because it costs start-up time.</summary>
    public Func<bool> IsErrorOnScreen { get; init; } = static () => false;

    /// <summary>Whether standard input is a terminal, at which a person can answer a question.</summary>
    public Func<bool> IsInputTyped { get; init; } = static () => false;

    /// <summary>The same terminal, except that what is written to <see cref="Out"/> goes to standard error.</summary>
    internal Terminal WithoutOutput() =>
        new(In, Error, Error, Environment) { IsConsole = IsConsole, IsErrorOnScreen = IsErrorOnScreen, IsInputTyped = IsInputTyped };
}

namespace Etcd.App.Commands;

/// <summary>What came of reading the arguments of a sub-command: options to start with, or a text to print and end with.</summary>
internal sealed record ParsedCommand<TOptions>
    where TOptions : class
{
    /// <summary>Null if there is nothing to start.</summary>
    public TOptions? Options { get; init; }

    /// <summary>The help that was asked for, or why the arguments are refused.</summary>
    public string Text { get; init; } = "";

    /// <summary>The text goes to standard error, and the process exits with 1.</summary>
    public bool IsRefusal { get; init; }

    /// <summary>Warnings for the log: flags that do nothing here.</summary>
    public IReadOnlyList<string> Notices { get; init; } = [];
}

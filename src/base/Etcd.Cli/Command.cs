using Etcd.Cli.Text;

namespace Etcd.Cli;

/// <summary>One command of the tree: how it is used, what it takes, what it does.</summary>
/// <typeparam name="TRun">What a run of one of the program's commands has at hand.</typeparam>
public sealed class Command<TRun>
    where TRun : CommandRun
{
    private readonly List<Command<TRun>> _children = [];

    /// <summary>Name and arguments, e.g. <c>get [options] &lt;key&gt; [range_end]</c>.</summary>
    public required string Use { get; init; }

    public required string Short { get; init; }

    /// <summary>Shown by help instead of <see cref="Short"/>.</summary>
    public string? Long { get; init; }

    /// <summary>Help shows <see cref="Long"/> even in a program with <see cref="ListsGlobalFlags"/>.</summary>
    public bool AlwaysShowsLong { get; init; }

    /// <summary>Which headline of the parent's list it stands under; null: none.</summary>
    public CommandGroup? Group { get; init; }

    public bool IsHidden { get; init; }

    /// <summary>Go's tools have neither this command nor those below it. With <c>-w json</c> such a command must report a result.</summary>
    public bool IsOwn { get => field || Parent is { IsOwn: true }; init; }

    /// <summary>Its standard output is the content of a file. Only a flag changes that format, and no variable that is meant for other
    /// commands.</summary>
    public bool PrintsFile { get; init; }

    /// <summary>Of the root: every help text lists the global flags, and has nothing but the usage. Otherwise it begins with a
    /// description, and a command <c>options</c> lists them.</summary>
    public bool ListsGlobalFlags { get; init; }

    /// <summary>Flags of this command alone.</summary>
    public FlagSet Flags { get; } = new();

    /// <summary>Flags of this command and all below it.</summary>
    public FlagSet PersistentFlags { get; } = new();

    /// <summary>Null for a command that only holds others.</summary>
    public Func<TRun, Task>? Run { get; init; }

    /// <summary>When interrupted, it releases what it holds (leases, locks) and ends by itself.</summary>
    public bool CleansUp { get; init; }

    /// <summary>Complains about the arguments; null accepts any.</summary>
    public Func<IReadOnlyList<string>, string?>? CheckArguments { get; init; }

    public Command<TRun>? Parent { get; private set; }

    public IReadOnlyList<Command<TRun>> Children => _children;

    public string Name => field ??= Use.Split(' ', 2)[0];

    public Command<TRun> Root => Parent is null ? this : Parent.Root;

    public string Path => Parent is null ? Name : Parent.Path + " " + Name;

    public Command<TRun> Add(params ReadOnlySpan<Command<TRun>> children)
    {
        foreach (Command<TRun> child in children)
        {
            child.Parent = this;
            _children.Add(child);
        }
        _children.Sort(static (left, right) => string.CompareOrdinal(left.Name, right.Name));
        return this;
    }

    public Command<TRun> With(params ReadOnlySpan<Flag> flags)
    {
        Flags.Add(flags);
        return this;
    }

    public Command<TRun> WithPersistent(params ReadOnlySpan<Flag> flags)
    {
        PersistentFlags.Add(flags);
        return this;
    }

    /// <summary>Calls <see cref="Run"/>, and prints its outcome. With <c>-w json</c>, an own command prints only its result on standard
    /// output. All other text of an own command, its errors included, has control characters escaped.</summary>
    public async Task ExecuteAsync(TRun run)
    {
        if (IsOwn && run.Format == "json")
            run.ReserveOutputForJson();
        string[] typed = IsOwn ? [.. run.Arguments, .. run.Flags.All.SelectMany(static flag => flag.Values)] : [];
        Func<string, string>? escape = IsOwn ? text => TerminalText.Lines(text, typed) : null;
        run.Terminal.Out.Escape = PrintsFile ? null : escape;
        run.Terminal.Error.Escape = escape;
        try
        {
            await Run!(run);
        }
        catch (Exception failure)
        {
            run.PrintEnd(CommandOutcome.Failed(failure.Message));
            throw;
        }
        run.PrintEnd(CommandOutcome.Done);
        if (run is { WritesJson: true, HasReported: false, Outcome.Ending: Ending.Done })
            throw new ExitException(ExitCode.BadFeature, $"{Path} has finished, but has no result for --write-out=json");
    }

    /// <summary>Every flag that may stand in this command's line.</summary>
    public FlagSet AllFlags()
    {
        var all = new FlagSet();
        all.AddAll(Flags);
        all.AddAll(PersistentFlags);
        all.AddAll(GlobalFlags());
        return all;
    }

    /// <summary>Those of them that come from the commands above.</summary>
    public FlagSet GlobalFlags()
    {
        var global = new FlagSet();
        for (Command<TRun>? above = Parent; above is not null; above = above.Parent)
            global.AddAll(above.PersistentFlags);
        return global;
    }

    /// <summary>The child of that name, or the only one that begins with it.</summary>
    public Command<TRun>? FindChild(string word)
    {
        Command<TRun>? byPrefix = null;
        int matches = 0;
        foreach (Command<TRun> child in _children)
        {
            if (child.Name == word)
                return child;
            if (child.Name.StartsWith(word, StringComparison.Ordinal))
            {
                byPrefix = child;
                matches++;
            }
        }
        return matches == 1 ? byPrefix : null;
    }
}

/// <summary>A headline in the list of commands; those of etcdctl.</summary>
public sealed record CommandGroup(string Title)
{
    public static readonly CommandGroup KeyValue = new("Key-value commands");
    public static readonly CommandGroup Maintenance = new("Cluster maintenance commands");
    public static readonly CommandGroup Concurrency = new("Concurrency commands");
    public static readonly CommandGroup Authentication = new("Authentication commands");
    public static readonly CommandGroup Utility = new("Utility commands");

    public static readonly CommandGroup[] InOrder = [KeyValue, Maintenance, Concurrency, Authentication, Utility];
}

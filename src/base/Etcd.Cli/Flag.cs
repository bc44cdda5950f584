using Etcd.Cli.Text;
using Etcd.Foundation;

namespace Etcd.Cli;

public enum FlagKind
{
    Text,
    Bool,
    Number,
    Unsigned,
    Duration,
    List,
}

/// <summary>One flag: its definition and, after parsing, its value.</summary>
public sealed class Flag
{
    private readonly string _type;
    private readonly List<string> _values = [];
    private ulong _largest = ulong.MaxValue;

    private Flag(FlagKind kind, string type, string name, string value, string usage, char shorthand)
    {
        Kind = kind;
        _type = type;
        Name = name;
        DefaultText = value;
        Value = value;
        Usage = usage;
        Shorthand = shorthand;
    }

    public FlagKind Kind { get; }

    public string Name { get; }

    /// <summary>Further names, which no help text lists.</summary>
    public IReadOnlyList<string> Aliases { get; private set; } = [];

    /// <summary>One letter, or zero if there is none.</summary>
    public char Shorthand { get; }

    public string Usage { get; }

    /// <summary>The value as text; lists are comma separated.</summary>
    public string Value { get; private set; }

    /// <summary>Every value that was given, in order, for a flag that may be repeated.</summary>
    public IReadOnlyList<string> Values => _values;

    /// <summary>Set on the command line or, later, from the environment.</summary>
    public bool IsChanged => _values.Count > 0;

    public string DefaultText { get; }

    /// <summary>The command does not run without it.</summary>
    public bool IsRequired { get; private set; }

    /// <summary>No complaint shows the value.</summary>
    public bool IsSecret { get; set; }

    /// <summary>Gets each value that has the form of its kind, for a program that keeps its settings itself. Returns null, or why the value is
    /// refused. Etcd.Hosting's CommandLine sets it for the flags of the server, <see cref="OptionFlags{TOptions}"/> for those of other programs.</summary>
    public Func<string, string?>? Taker { get; set; }

    /// <summary>What the flag means when it stands without a value; null if it needs one.</summary>
    public string? ValueIfAlone => Kind == FlagKind.Bool ? "true" : null;

    public static Flag Text(string name, string value, string usage, char shorthand = '\0') => new(FlagKind.Text, "string", name, value, usage, shorthand);

    public static Flag Required(string name, string usage) => new(FlagKind.Text, "string", name, "", usage, '\0') { IsRequired = true };

    public static Flag Bool(string name, bool value, string usage, char shorthand = '\0') => new(FlagKind.Bool, "", name, value ? "true" : "false", usage, shorthand);

    /// <param name="type">The word in the help text: <c>int</c>, <c>int64</c> or <c>uint</c>.</param>
    public static Flag Number(string name, long value, string usage, string type = "int") => new(FlagKind.Number, type, name, value.ToString(), usage, '\0');

    /// <param name="type">The word in the help text.</param>
    /// <param name="largest">Greater values are out of range.</param>
    public static Flag Unsigned(string name, ulong value, string usage, string type = "uint", ulong largest = ulong.MaxValue) =>
        new(FlagKind.Unsigned, type, name, value.ToString(), usage, '\0') { _largest = largest };

    public static Flag Duration(string name, TimeSpan value, string usage) => new(FlagKind.Duration, "duration", name, GoDuration.Format(value), usage, '\0');

    public static Flag List(string name, string value, string usage) => new(FlagKind.List, "strings", name, value, usage, '\0');

    /// <summary>Gives the flag further names, for the syntaxes that do not tell letters from names.</summary>
    public Flag AlsoCalled(params IReadOnlyList<string> names)
    {
        Aliases = names;
        return this;
    }

    /// <summary>Makes it a flag that the command does not run without.</summary>
    public Flag Needed()
    {
        IsRequired = true;
        return this;
    }

    /// <summary>Hands every value on as it is read.</summary>
    public Flag Into(Action<string> take)
    {
        Taker = text =>
        {
            take(text);
            return null;
        };
        return this;
    }

    /// <summary>Takes a value.</summary>
    /// <returns>Null, or Go's complaint about the value.</returns>
    public string? TrySet(string value) => TrySet(value, FlagSyntax.Pflag);

    /// <summary>Takes a value.</summary>
    /// <param name="syntax">Whose words the complaint has.</param>
    /// <returns>Null, or the complaint about the value.</returns>
    public string? TrySet(string value, FlagSyntax syntax)
    {
        if (Check(value) is { } problem)
            return syntax == FlagSyntax.Pflag ? problem : Shorten(problem);
        // A repeated list flag adds to what the command line gave before.
        string whole = Kind == FlagKind.List && IsChanged ? Value + "," + value : value;
        if (Taker?.Invoke(whole) is { } refusal)
            return refusal;
        Value = whole;
        _values.Add(value);
        return null;
    }

    /// <summary>What the flag is called in error messages.</summary>
    public string Title => Shorthand == '\0' ? $"--{Name}" : $"-{Shorthand}, --{Name}";

    /// <summary>The left column of the help text, without indentation.</summary>
    public string HelpTitle => (Shorthand == '\0' ? "    " : $"-{Shorthand}, ") + $"--{Name}" + (_type.Length > 0 ? " " + _type : "");

    /// <summary>The right column of the help text.</summary>
    public string HelpText => Kind switch
    {
        FlagKind.Text when DefaultText.Length > 0 => $"{Usage} (default {GoString.Quote(DefaultText)})",
        FlagKind.Bool when DefaultText == "true" => $"{Usage} (default true)",
        FlagKind.Number or FlagKind.Unsigned when DefaultText != "0" => $"{Usage} (default {DefaultText})",
        FlagKind.Duration when DefaultText != "0s" => $"{Usage} (default {DefaultText})",
        FlagKind.List when DefaultText.Length > 0 => $"{Usage} (default [{DefaultText}])",
        _ => Usage,
    };

    /// <summary>Whether a word of the command line, without its dashes, names this flag where dashes do not tell long names from letters.</summary>
    public bool IsCalled(string name) => Name == name || Aliases.Contains(name) || (name.Length == 1 && name[0] == Shorthand);

    private string? Check(string value) => Kind switch
    {
        FlagKind.Bool => GoNumber.TryParseBool(value, out _) ? null : $"strconv.ParseBool: parsing {GoString.Quote(value)}: invalid syntax",
        FlagKind.Number => GoNumber.ParseProblem(value, autoBase: true),
        FlagKind.Unsigned => !GoNumber.TryParseUnsigned(value, out ulong number, out string problem) ? problem
            : number > _largest ? $"strconv.ParseUint: parsing {GoString.Quote(value)}: value out of range"
            : null,
        FlagKind.Duration => GoDuration.TryParse(value, out _, out string? problem) ? null : problem,
        _ => null,
    };

    /// <summary>Go's flag package names the kind of mistake, but not the function that found it.</summary>
    private static string Shorten(string problem) => problem.EndsWith("value out of range", StringComparison.Ordinal) ? "value out of range" : "parse error";
}

using Etcd.Cli.Text;
using Etcd.Foundation;

namespace Etcd.Cli;

/// <summary>The flags that one command knows, and the positional arguments left when they are taken out.</summary>
/// <param name="syntax">How they are written.</param>
public sealed class FlagSet(FlagSyntax syntax = FlagSyntax.Pflag)
{
    private readonly Dictionary<string, Flag> _flags = new(StringComparer.Ordinal);
    private readonly List<string> _arguments = [];

    /// <summary>What to add to the complaint about an unknown flag; null for nothing.</summary>
    public Func<string, string>? Suggest { get; init; }

    /// <summary>By name.</summary>
    public IEnumerable<Flag> All => _flags.Values.OrderBy(static flag => flag.Name, StringComparer.Ordinal);

    public IReadOnlyList<string> Arguments => _arguments;

    /// <summary>Number of arguments before <c>--</c>; −1 if there was none.</summary>
    public int ArgumentsBeforeDash { get; private set; } = -1;

    public void Add(Flag flag) => _flags.Add(flag.Name, flag);

    public void Add(params ReadOnlySpan<Flag> flags)
    {
        foreach (Flag flag in flags)
            Add(flag);
    }

    public void AddAll(FlagSet other)
    {
        foreach (Flag flag in other._flags.Values)
            _flags.TryAdd(flag.Name, flag);
    }

    public Flag? Find(string name) => _flags.GetValueOrDefault(name);

    public Flag? FindShorthand(char letter) => All.FirstOrDefault(flag => flag.Shorthand == letter);

    public string Text(string name) => _flags[name].Value;

    public bool IsOn(string name)
    {
        _ = GoNumber.TryParseBool(_flags[name].Value, out bool value);
        return value;
    }

    public long Number(string name) => GoNumber.Parse(_flags[name].Value, autoBase: true);

    public ulong Unsigned(string name)
    {
        _ = GoNumber.TryParseUnsigned(_flags[name].Value, out ulong value, out _);
        return value;
    }

    public TimeSpan Duration(string name)
    {
        _ = GoDuration.TryParse(_flags[name].Value, out TimeSpan value);
        return value;
    }

    public IReadOnlyList<string> List(string name)
    {
        string value = _flags[name].Value;
        return value.Length == 0 ? [] : value.Split(',');
    }

    public bool IsChanged(string name) => _flags[name].IsChanged;

    /// <summary>Reads flags and arguments by the rules of the syntax; <c>--</c> ends the flags in each of them.</summary>
    /// <param name="mostArguments">The last of so many arguments ends the flags as well, for a command whose arguments are another program's
    /// command line. Not for <see cref="FlagSyntax.Pflag"/>.</param>
    /// <exception cref="UsageException">An unknown flag, a missing or a bad value.</exception>
    /// <exception cref="HelpRequestedException"><c>--help</c> or <c>-h</c> was given, and no flag of the program's own has that name.</exception>
    public void Parse(IReadOnlyList<string> words, int mostArguments = int.MaxValue)
    {
        int next = 0;
        while (next < words.Count)
        {
            string word = words[next++];
            bool isFlag = word.Length > 1 && word[0] == '-';
            if (word == "--" || (!isFlag && EndsFlags(mostArguments)))
            {
                ArgumentsBeforeDash = word == "--" ? _arguments.Count : -1;
                _arguments.AddRange(words.Skip(word == "--" ? next : next - 1));
                return;
            }
            if (!isFlag)
                _arguments.Add(word);
            else if (syntax != FlagSyntax.Pflag)
                ParseGo(word, words, ref next);
            else if (word[1] == '-')
                ParseLong(word, words, ref next);
            else
                ParseShort(word, words, ref next);
        }
    }

    /// <exception cref="UsageException">A flag that must be given was not.</exception>
    public void CheckRequired()
    {
        string[] missing = [.. All.Where(static flag => flag.IsRequired && !flag.IsChanged).Select(static flag => $"\"{flag.Name}\"")];
        if (missing.Length > 0)
            throw new UsageException($"required flag(s) {string.Join(", ", missing)} not set");
    }

    private bool EndsFlags(int mostArguments) => syntax switch
    {
        FlagSyntax.Pflag => false,
        FlagSyntax.GoFlag => true,
        _ => _arguments.Count + 1 >= mostArguments,
    };

    private void ParseGo(string word, IReadOnlyList<string> words, ref int next)
    {
        (string name, string? value) = Cut(word, word[1] == '-' ? 2 : 1);
        if (All.FirstOrDefault(flag => flag.IsCalled(name)) is not { } flag)
        {
            if (name is "help" or "h")
                throw new HelpRequestedException();
            if (_arguments.Count == 0)
                throw new UsageException($"flag provided but not defined: -{name}{Suggest?.Invoke(name)}");
            _arguments.Add(word);
            return;
        }
        value ??= flag.ValueIfAlone;
        if (value is null)
            value = next < words.Count ? words[next++] : throw new UsageException($"flag needs an argument: -{name}");
        if (flag.TrySet(value, syntax) is { } problem)
            throw new UsageException($"invalid {(flag.Kind == FlagKind.Bool ? "boolean value" : "value")} {Show(flag, value)} for {(flag.Kind == FlagKind.Bool ? "" : "flag ")}-{name}: {problem}");
    }

    private void ParseLong(string word, IReadOnlyList<string> words, ref int next)
    {
        (string name, string? value) = Cut(word, 2);
        Flag flag = Find(name) ?? throw (name == "help" ? new HelpRequestedException() : new UsageException($"unknown flag: --{name}"));
        value ??= flag.ValueIfAlone;
        if (value is null)
        {
            if (next >= words.Count)
                throw new UsageException($"flag needs an argument: {word}");
            value = words[next++];
        }
        Set(flag, value);
    }

    private void ParseShort(string word, IReadOnlyList<string> words, ref int next)
    {
        for (int i = 1; i < word.Length; i++)
        {
            char letter = word[i];
            Flag flag = FindShorthand(letter)
                ?? throw (letter == 'h' ? new HelpRequestedException() : new UsageException($"unknown shorthand flag: '{letter}' in {word}"));
            string rest = word[(i + 1)..];
            if (rest.StartsWith('=') && rest.Length > 1)
            {
                Set(flag, rest[1..]);
                return;
            }
            if (flag.ValueIfAlone is { } alone)
            {
                Set(flag, alone);
                continue;
            }
            if (rest.Length > 0)
            {
                Set(flag, rest);
                return;
            }
            if (next >= words.Count)
                throw new UsageException($"flag needs an argument: '{letter}' in {word}");
            Set(flag, words[next++]);
        }
    }

    /// <summary>Takes <c>--name=value</c> apart.</summary>
    private static (string Name, string? Value) Cut(string word, int dashes)
    {
        int equals = word.IndexOf('=');
        (string name, string? value) = equals < 0 ? (word[dashes..], null) : (word[dashes..equals], word[(equals + 1)..]);
        return name.Length > 0 && name[0] != '-' ? (name, value) : throw new UsageException($"bad flag syntax: {word}");
    }

    private static string Show(Flag flag, string value) => GoString.Quote(flag.IsSecret ? "…" : value);

    private static void Set(Flag flag, string value)
    {
        if (flag.TrySet(value) is { } problem)
            throw new UsageException($"invalid argument {Show(flag, value)} for \"{flag.Title}\" flag: {problem}");
    }
}

/// <summary>A command line that cannot be understood; the usage text follows the message.</summary>
public sealed class UsageException(string message) : Exception(message);

/// <summary><c>--help</c> or <c>-h</c> stands in the command line.</summary>
public sealed class HelpRequestedException : Exception;

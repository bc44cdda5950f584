using System.Numerics;
using Etcd.Cli.Text;
using Etcd.Foundation;

namespace Etcd.Cli;

/// <summary>One row of a table of flags that fill an object with settings.</summary>
/// <typeparam name="TOptions">The settings.</typeparam>
/// <param name="Name">Without dashes.</param>
/// <param name="Create">Makes the flag for one run, which puts its value into these settings.</param>
public sealed record OptionFlag<TOptions>(string Name, Func<TOptions, Flag> Create)
{
    /// <summary>Why the program takes the flag and does nothing with it; null if it has an effect.</summary>
    public string? NoEffect { get; init; }
}

/// <summary>Rows of such a table, by the kind of their values: <c>using static</c> this class, and a flag is one line.</summary>
/// <typeparam name="TOptions">The settings that they fill.</typeparam>
public static class OptionFlags<TOptions>
{
    public static OptionFlag<TOptions> Text(string name, string fallback, string usage, Action<TOptions, string> set) =>
        new(name, options => Flag.Text(name, fallback, usage).Into(text => set(options, text)));

    /// <param name="fallback">With commas between the values.</param>
    public static OptionFlag<TOptions> List(string name, string fallback, string usage, Action<TOptions, IReadOnlyList<string>> set) =>
        new(name, options => Flag.List(name, fallback, usage).Into(text => set(options, text.Length == 0 ? [] : text.Split(','))));

    public static OptionFlag<TOptions> Bool(string name, string usage, Action<TOptions, bool> set) =>
        new(name, options => Flag.Bool(name, value: false, usage).Into(text => set(options, GoNumber.TryParseBool(text, out bool value) && value)));

    /// <param name="fallback">In Go's notation; empty for zero.</param>
    public static OptionFlag<TOptions> Duration(string name, string fallback, string usage, Action<TOptions, TimeSpan> set) =>
        new(name, options => Flag.Duration(name, Parse(fallback), usage).Into(text => set(options, Parse(text))));

    /// <param name="type">Go's name of the type, which the help text shows.</param>
    public static OptionFlag<TOptions> Number<T>(string name, string type, T fallback, string usage, Action<TOptions, T> set)
        where T : struct, IBinaryInteger<T>, IMinMaxValue<T> =>
        new(name, options =>
        {
            bool isSigned = type.StartsWith("int", StringComparison.Ordinal);
            Flag flag = isSigned
                ? Flag.Number(name, long.CreateSaturating(fallback), usage, type)
                : Flag.Unsigned(name, ulong.CreateSaturating(fallback), usage, type, largest: ulong.CreateSaturating(T.MaxValue));
            // Compat: Go's int has 64 bits. What is beyond ours means "no limit" all the same.
            return flag.Into(text => set(options, isSigned ? T.CreateSaturating(GoNumber.Parse(text, autoBase: true)) : T.CreateSaturating(ParseUnsigned(text))));
        });

    private static TimeSpan Parse(string text) => text.Length > 0 && GoDuration.TryParse(text, out TimeSpan value) ? value : TimeSpan.Zero;

    private static ulong ParseUnsigned(string text) => GoNumber.TryParseUnsigned(text, out ulong value, out _) ? value : 0;
}

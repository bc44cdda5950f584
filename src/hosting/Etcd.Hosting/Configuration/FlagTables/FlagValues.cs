using System.Globalization;
using System.Numerics;
using Etcd.Cli.Text;
using Etcd.Foundation;

namespace Etcd.Hosting.Configuration.FlagTables;

/// <summary>The kinds of values that flags take, read as Go's flag package and etcd's own value types read them.</summary>
internal static class FlagValues
{
    private const string ParseError = "parse error", OutOfRange = "value out of range";

    public static Setting Text(string name, string section, string fallback, string help, Action<ServerOptions, string> set) =>
        new(name, section, SettingKind.Text, fallback, help, Always(set));

    public static Setting Bool(string name, string section, bool fallback, string help, Action<ServerOptions, bool> set) =>
        new(name, section, SettingKind.Bool, fallback ? "true" : "false", help, (options, text) =>
        {
            if (ParseBool(text) is not { } value)
                return ParseError;
            set(options, value);
            return null;
        });

    public static Setting Integer(string name, string section, int fallback, string help, Action<ServerOptions, int> set) =>
        Number(name, section, SettingKind.Number, fallback, help, set);

    public static Setting Long(string name, string section, long fallback, string help, Action<ServerOptions, long> set) =>
        Number(name, section, SettingKind.Number, fallback, help, set);

    public static Setting Unsigned(string name, string section, ulong fallback, string help, Action<ServerOptions, ulong> set) =>
        Number(name, section, SettingKind.Number, fallback, help, set);

    public static Setting Milliseconds(string name, string section, uint fallback, string help, Action<ServerOptions, TimeSpan> set) =>
        Number(name, section, SettingKind.Milliseconds, fallback, help, (ServerOptions options, uint value) => set(options, TimeSpan.FromMilliseconds(value)));

    public static Setting Duration(string name, string section, string fallback, string help, Action<ServerOptions, TimeSpan> set) =>
        new(name, section, SettingKind.Duration, fallback, help, (options, text) =>
        {
            if (!GoDuration.TryParse(text, out TimeSpan value))
                return ParseError;
            set(options, value);
            return null;
        });

    /// <summary>The first of <paramref name="allowed"/> is the default.</summary>
    public static Setting OneOf(string name, string section, IReadOnlyList<string> allowed, string help, Action<ServerOptions, string> set) =>
        new(name, section, SettingKind.Choice, allowed[0], help, (options, text) =>
        {
            if (!allowed.Contains(text))
                return $"invalid value (one of: {string.Join(", ", allowed)})";
            set(options, text);
            return null;
        })
        {
            Words = allowed,
        };

    public static Setting List(string name, string section, string fallback, string help, Action<ServerOptions, IReadOnlyList<string>> set) =>
        new(name, section, SettingKind.List, fallback, help, Always((options, text) =>
            set(options, text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))));

    public static Setting Set(string name, string section, string fallback, string help, Action<ServerOptions, IReadOnlySet<string>> set) =>
        List(name, section, fallback, help, (options, values) =>
            set(options, new HashSet<string>(values, StringComparer.Ordinal)));

    public static Setting Urls(string name, string section, string fallback, string help, Action<ServerOptions, IReadOnlyList<Uri>> set) =>
        new(name, section, SettingKind.Urls, fallback, help, (options, text) =>
        {
            string? refusal = EndpointUrls.TryParse(text, out IReadOnlyList<Uri> urls);
            if (refusal is null)
                set(options, [.. urls.OrderBy(EndpointUrls.Print, StringComparer.Ordinal)]); // Compat: Go's etcd sorts them, which members and logs show.
            return refusal;
        });

    /// <summary>For flags without an effect: their values are checked all the same.</summary>
    public static void Nowhere<T>(ServerOptions _, T _1)
    {
    }

    /// <summary>The words that Go takes for true and false; null for others.</summary>
    public static bool? ParseBool(string text) => GoNumber.TryParseBool(text, out bool value) ? value : null;

    private static Func<ServerOptions, string, string?> Always(Action<ServerOptions, string> set) => (options, text) =>
    {
        set(options, text);
        return null;
    };

    private static Setting Number<T>(string name, string section, SettingKind kind, T fallback, string help, Action<ServerOptions, T> set)
        where T : struct, IBinaryInteger<T>, IMinMaxValue<T> =>
        new(name, section, kind, fallback.ToString(null, CultureInfo.InvariantCulture), help, (options, text) =>
        {
            // As Go: 0x10, 0b1, 0o17 and 1_000 are numbers, too.
            if (!GoNumber.TryParse(text, out BigInteger value))
                return ParseError;
            if (value < BigInteger.CreateChecked(T.MinValue) || value > BigInteger.CreateChecked(T.MaxValue))
                return T.IsNegative(T.MinValue) || value.Sign >= 0 ? OutOfRange : ParseError;
            set(options, T.CreateChecked(value));
            return null;
        });
}

using System.Globalization;
using Etcd.Api.Admission;
using Etcd.Cli;
using Etcd.Settings;
using YamlDotNet.Core;

namespace Etcd.Hosting.Configuration;

/// <summary>Reads the YAML (or JSON) of <c>--limits-file</c> (docs/reference/limits.md#request-rates). Whatever it does not understand is an error: a
/// limit that is silently missing would be noticed only when it is needed.</summary>
internal static class LimitsText
{
    private const string User = "user", Prefix = "prefix", Requests = "requests-per-second", Bytes = "bytes-per-second", Keys = "keys-per-second";

    /// <exception cref="FormatException">Names the line and what to write there.</exception>
    public static IReadOnlyList<RateLimit> Parse(string text)
    {
        try
        {
            return YamlReader.Read(text) switch
            {
                null or YamlText { IsNull: true } => [],
                YamlList list => [.. list.Items.Select(ParseLimit)],
                var other => throw Mistake(other.Line, "the file must be a list; begin each limit with '- '"),
            };
        }
        catch (YamlLimitException limit)
        {
            throw Mistake(limit.Start.Line, limit.Message);
        }
        catch (YamlException problem) when (YamlFile.FindStrayCharacter(text) is { } stray)
        {
            throw new FormatException(stray, problem);
        }
        catch (YamlException problem)
        {
            throw Mistake(problem.Start.Line, $"{problem.Message.TrimEnd('.')}; indent with spaces, and put values such as \"*\" in quotes");
        }
    }

    private static RateLimit ParseLimit(YamlItem item)
    {
        if (item is not YamlMap map)
            throw Mistake(item.Line, $"a limit has lines such as '{Requests}: 100'");
        if (map.Repeated is [var (repeated, line), ..])
            throw Mistake(line, $"{repeated} stands twice in one limit; begin each limit with '- '");
        var limit = new RateLimit();
        foreach ((string key, YamlItem value) in map.Pairs)
        {
            limit = key.ToLowerInvariant() switch
            {
                User => limit with { User = TextOf(key, value) },
                Prefix => limit with { Prefix = TextOf(key, value) },
                Requests => limit with { RequestsPerSecond = RateOf(key, value) },
                Bytes => limit with { BytesPerSecond = RateOf(key, value) },
                Keys => limit with { KeysPerSecond = RateOf(key, value) },
                _ => throw Mistake(value.Line, $"{key} is not a part of a limit{NameSuggestion.For(key, [User, Prefix, Requests, Bytes, Keys], "")}"),
            };
        }
        return limit is { RequestsPerSecond: null, BytesPerSecond: null, KeysPerSecond: null } ? throw Mistake(map.Line, $"this limit has no rate; add {Requests}, {Bytes} or {Keys}") : limit;
    }

    private static string TextOf(string key, YamlItem value) =>
        value is YamlText { IsNull: false, Value.Length: > 0 } text ? text.Value : throw Mistake(value.Line, $"{key} needs one value; give it one, or leave the line out");

    private static double RateOf(string key, YamlItem value) =>
        double.TryParse(TextOf(key, value).Replace("_", "", StringComparison.Ordinal), NumberStyles.Float, CultureInfo.InvariantCulture, out double rate) && double.IsNormal(rate) && rate > 0
            ? rate
            : throw Mistake(value.Line, $"{key} is \"{TextOf(key, value)}\"; write a number above 0 without a unit, such as 1000 or 0.5, or leave the line out");

    private static FormatException Mistake(long line, string what) => new(string.Create(CultureInfo.InvariantCulture, $"line {line}: {what}"));
}

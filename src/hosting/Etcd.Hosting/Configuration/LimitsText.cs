using System.Globalization;
using Etcd.Api.Admission;
using Etcd.Cli;
using Etcd.Foundation;
using Etcd.Settings;
using YamlDotNet.Core;

namespace Etcd.Hosting.Configuration;

/// <summary>Reads the YAML (or JSON) of <c>--limits-file</c> (docs/reference/limits.md#request-rates). Whatever it does not understand is an error: a
/// limit that is silently missing would be noticed only when it is needed.</summary>
internal static class LimitsText
{
    private const string User = "user", Prefix = "prefix", Requests = "requests-per-second", Bytes = "bytes-per-second", Keys = "keys-per-second";
    private const string Quota = "quota", QuotaKeys = "quota-keys", None = "none";

    /// <exception cref="FormatException">Names the line and what to write there.</exception>
    public static (IReadOnlyList<RateLimit> Rates, IReadOnlyList<PrefixQuota> Quotas) Parse(string text)
    {
        Entry[] entries = ParseEntries(text);
        return ([.. entries.Select(static one => one.Rate).OfType<RateLimit>()], [.. entries.Select(static one => one.Quota).OfType<PrefixQuota>()]);
    }

    private static Entry[] ParseEntries(string text)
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

    private static Entry ParseLimit(YamlItem item)
    {
        if (item is not YamlMap map)
            throw Mistake(item.Line, $"a limit has lines such as '{Requests}: 100'");
        if (map.Repeated is [var (repeated, line), ..])
            throw Mistake(line, $"{repeated} stands twice in one limit; begin each limit with '- '");
        var limit = new RateLimit();
        (long? bytes, long? keys, bool isLifted) = (null, null, false);
        foreach ((string key, YamlItem value) in map.Pairs)
        {
            switch (key.ToLowerInvariant())
            {
                case Quota or QuotaKeys when TextOf(key, value) == None:
                    isLifted = true;
                    break;
                case Quota:
                    bytes = ByteCount.Parse(DigitsOf(key, value)) is > 0 and var size ? size
                        : throw Mistake(value.Line, $"{key} is \"{TextOf(key, value)}\"; write a size above 0, such as 100MB or 2GiB");
                    break;
                case QuotaKeys:
                    keys = long.TryParse(DigitsOf(key, value), CultureInfo.InvariantCulture, out long count) && count > 0 ? count
                        : throw Mistake(value.Line, $"{key} is \"{TextOf(key, value)}\"; write a whole number above 0, such as 10000");
                    break;
                default:
                    limit = WithPart(limit, key, value);
                    break;
            }
        }
        bool hasRate = limit is not { RequestsPerSecond: null, BytesPerSecond: null, KeysPerSecond: null };
        if ((bytes ?? keys) is null)
        {
            return hasRate || isLifted
                ? new(hasRate ? limit : null, Quota: null)
                : throw Mistake(map.Line, $"this limit has no rate; add {Requests}, {Bytes}, {Keys} or {Quota}");
        }
        return limit is { User: null, Prefix.Length: > 0 }
            ? new(hasRate ? limit : null, new PrefixQuota(limit.Prefix, bytes, keys))
            : throw Mistake(map.Line, $"a quota is for a prefix, whoever writes; give this limit a {Prefix} and no {User}");
    }

    private static RateLimit WithPart(RateLimit limit, string key, YamlItem value) => key.ToLowerInvariant() switch
    {
        User => limit with { User = TextOf(key, value) },
        Prefix => limit with { Prefix = TextOf(key, value) },
        Requests => limit with { RequestsPerSecond = RateOf(key, value) },
        Bytes => limit with { BytesPerSecond = RateOf(key, value) },
        Keys => limit with { KeysPerSecond = RateOf(key, value) },
        _ => throw Mistake(
            value.Line, $"{key} is not a part of a limit{NameSuggestion.For(key, [User, Prefix, Requests, Bytes, Keys, Quota, QuotaKeys], "")}"),
    };

    private static string DigitsOf(string key, YamlItem value) => TextOf(key, value).Replace("_", "", StringComparison.Ordinal);

    private static string TextOf(string key, YamlItem value) =>
        value is YamlText { IsNull: false, Value.Length: > 0 } text ? text.Value : throw Mistake(value.Line, $"{key} needs one value; give it one, or leave the line out");

    private static double RateOf(string key, YamlItem value) =>
        double.TryParse(DigitsOf(key, value), NumberStyles.Float, CultureInfo.InvariantCulture, out double rate) && double.IsNormal(rate) && rate > 0
            ? rate
            : throw Mistake(value.Line, $"{key} is \"{TextOf(key, value)}\"; write a number above 0 without a unit, such as 1000 or 0.5, or leave the line out");

    private static FormatException Mistake(long line, string what) => new(string.Create(CultureInfo.InvariantCulture, $"line {line}: {what}"));

    private sealed record Entry(RateLimit? Rate, PrefixQuota? Quota);
}

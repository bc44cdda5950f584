using System.Text.RegularExpressions;
using Etcd.Foundation.Files;

namespace Etcd.Settings;

/// <summary>The variables with which a member reaches its bucket and its Vault.</summary>
public static partial class ServiceVariables
{
    /// <summary>The section of a config file that has them.</summary>
    public const string Section = "environment";

    /// <summary>The same on all machines, and no secret.</summary>
    public static IEnumerable<string> Addresses => OutsideService.All.SelectMany(static service => service.Addresses);

    public static IEnumerable<string> Paths => OutsideService.All.SelectMany(static service => service.Paths);

    public static IEnumerable<string> Secrets => OutsideService.All.SelectMany(static service => service.Login).Where(IsSecret);

    /// <summary>Those to which a text gives a plain value, also in a comment or in small letters.</summary>
    public static IEnumerable<string> FindSecretsIn(string text) =>
        from match in Assignment().Matches(text)
        let name = match.Groups["name"].Value.ToUpperInvariant()
        where IsPlainSecret(name, match.Groups["value"].Value)
        select name;

    /// <summary>False for a secret whose value only names a credential.</summary>
    public static bool IsPlainSecret(string name, string value) =>
        IsSecret(name) && value.Length > 0 && SystemdCredential.NameIn(value) is null;

    public static bool Has(string name) => OutsideService.Of(name) is not null;

    /// <summary>Whether a variable holds a key, a token or a password itself, and not its id or its path.</summary>
    public static bool IsSecret(string name) =>
        OutsideService.Of(name)?.Login.Contains(name) == true && name.Split('_')[^1] is "KEY" or "TOKEN" or "SECRET" or "STRING";

    /// <summary>Whether a variable is part of a login of which another part is already set.</summary>
    public static bool WouldMixLogins(string name, Func<string, bool> isSet) =>
        OutsideService.Of(name)?.Login is { } login && login.Contains(name) && login.Any(other => other != name && isSet(other));

    /// <summary>Those in a config file.</summary>
    public static Dictionary<string, string> In(YamlMap? root) =>
        ((root?.Pairs.FirstOrDefault(static pair => pair.Key == Section).Value as YamlMap)?.Pairs ?? [])
            .Where(static pair => Has(pair.Key) && pair.Value is YamlText { IsNull: false })
            .ToDictionary(static pair => pair.Key, static pair => ((YamlText)pair.Value).Value, StringComparer.Ordinal);

    /// <summary>Those that complete a set of variables without changing it.</summary>
    public static KeyValuePair<string, string>[] Missing(IEnumerable<KeyValuePair<string, string>> offered, Func<string, bool> isSet) =>
        [.. offered.Where(each => Has(each.Key) && !isSet(each.Key) && !WouldMixLogins(each.Key, isSet))];

    /// <summary>Completes the variables of this process, because the archive's stores read no others.</summary>
    public static void Export(IEnumerable<KeyValuePair<string, string>> offered)
    {
        foreach ((string name, string value) in Missing(offered, static name => Environment.GetEnvironmentVariable(name) is not null))
            Environment.SetEnvironmentVariable(name, value);
    }

    [GeneratedRegex(
        """\b(?<name>\w{8,40})(?=["']?(=|[ \t]+=[ \t]*|:[ \t]*|=[ \t]+(?=\S{8}))["']?(?<value>[^\s"']+))""",
        RegexOptions.ExplicitCapture, 10_000)]
    private static partial Regex Assignment();
}

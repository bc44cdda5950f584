using System.Globalization;
using Etcd.Hosting.Configuration.FlagTables;
using Etcd.Settings;

namespace Etcd.Hosting.Configuration;

/// <summary>One setting of a config file.</summary>
/// <param name="Key">As it was written, with its section.</param>
/// <param name="Setting">The one that it sets; null if there is none.</param>
/// <param name="Value">A map only where the setting has none, which is a mistake.</param>
internal sealed record ConfigEntry(string Key, Setting? Setting, YamlItem Value)
{
    private const string Client = "client-transport-security", Peer = "peer-transport-security", Sockets = "socket-options", Discovery = "discovery-config";

    /// <summary>Keys of the TLS sections that are not simply the flag's name (after <c>peer-</c> for peers).</summary>
    private static readonly Dictionary<string, (string Client, string Peer)> s_security = new(StringComparer.OrdinalIgnoreCase)
    {
        ["crl-file"] = ("client-crl-file", "peer-crl-file"),
        ["allowed-cn"] = ("client-cert-allowed-cn", "peer-cert-allowed-cn"),
        ["allowed-hostname"] = ("client-cert-allowed-hostname", "peer-cert-allowed-hostname"),
    };

    /// <summary>Inside the TLS sections.</summary>
    private static readonly HashSet<string> s_plain = new(
        ["cert-file", "key-file", "client-cert-file", "client-key-file", "client-cert-auth", "trusted-ca-file", "auto-tls", "ca-file", "skip-client-san-verification"],
        StringComparer.OrdinalIgnoreCase);

    /// <summary>Where other releases of etcd look for the setting, if it is written elsewhere: a section, or "the top level".</summary>
    public string? RightPlace { get; private init; }

    /// <summary>All settings of a file, in its order.</summary>
    public static IEnumerable<ConfigEntry> Of(YamlMap root)
    {
        // Compat: of two spellings of one key the one in small letters counts.
        foreach ((string key, YamlItem value) in root.Pairs.OrderByDescending(static pair => pair.Key.Any(char.IsAsciiLetterUpper)))
        {
            if (value is not YamlMap section || FlagTable.FindAnyCase(key) is not null)
            {
                yield return new ConfigEntry(key, key == "config-file" ? null : FlagTable.FindAnyCase(key), value) { RightPlace = SectionOf(key) };
                continue;
            }
            foreach ((string inner, YamlItem item) in Leaves(key, section))
            {
                if (key == ServiceVariables.Section && ServiceVariables.Has(inner))
                    continue;
                Setting? setting = Find(key, inner);
                // A line that is indented too far, or has its whole name inside a section, still says what is meant.
                yield return setting is not null || FlagTable.FindAnyCase(inner) is not { } misplaced
                    ? new ConfigEntry($"{key}.{inner}", setting, item)
                    : new ConfigEntry($"{key}.{inner}", misplaced, item) { RightPlace = SectionOf(inner) is { } section2 ? $"{section2}, as {WithoutPeer(inner)}" : "the top level" };
            }
        }
    }

    /// <summary>Where a setting is written so that Go's etcd finds it, too.</summary>
    public static (string? Section, string Key) PlaceOf(string flag) => flag switch
    {
        "client-crl-file" => ("ClientTLSInfo", "CRLFile"),
        "peer-crl-file" => ("PeerTLSInfo", "CRLFile"),
        _ => SectionOf(flag) is { } section ? (section, WithoutPeer(flag)) : (null, flag),
    };

    /// <summary>The value as the flag takes it; null for an empty one, which means the default.</summary>
    public string? Text(Setting setting)
    {
        if (Value is YamlList list)
            return string.Join(',', list.Items.Select(static item => item is YamlText text ? text.Value : ""));
        var scalar = (YamlText)Value;
        if (scalar.IsNull || scalar.Value.Length == 0)
            return setting.Kind == SettingKind.Text && !scalar.IsPlain ? "" : null;
        // What a text looks like does not matter: a member may be called 010 or no. (Go's etcd refuses such a name without quotes.)
        if (!scalar.IsPlain || setting.Kind is SettingKind.Text or SettingKind.Choice or SettingKind.List or SettingKind.Urls)
            return scalar.Value;
        string resolved = YamlWords.Resolve(scalar.Value);
        // Compat: a duration that is a bare number counts nanoseconds, as Go's do.
        bool isNanoseconds = setting.Kind == SettingKind.Duration && long.TryParse(resolved, CultureInfo.InvariantCulture, out _);
        return isNanoseconds ? resolved + "ns" : resolved;
    }

    /// <summary>Sections may have sections of their own (<c>discovery-config.secure.cert</c>).</summary>
    private static IEnumerable<(string Path, YamlItem Item)> Leaves(string name, YamlMap section) =>
        section.Pairs.SelectMany(pair => pair.Value is YamlMap inner && Find(name, pair.Key) is null
            ? Leaves(name, inner).Select(leaf => ($"{pair.Key}.{leaf.Path}", leaf.Item))
            : [(pair.Key, pair.Value)]);

    private static Setting? Find(string section, string key) => FlagIn(section.ToLowerInvariant(), key) is { } name ? FlagTable.FindAnyCase(name) : null;

    private static string? FlagIn(string section, string key)
    {
        string last = key[(key.LastIndexOf('.') + 1)..];
        return section switch
        {
            Client => s_security.TryGetValue(key, out var names) ? names.Client : s_plain.Contains(key) ? key : null,
            Peer => s_security.TryGetValue(key, out var names) ? names.Peer : s_plain.Contains(key) ? "peer-" + key : null,
            // Compat: Go's reader also fills its TLS structs by field name, which is its only way to take a revocation list from a file.
            "clienttlsinfo" or "peertlsinfo" => (key.ToLowerInvariant(), section[..^"tlsinfo".Length]) switch
            {
                ("crlfile", var side) => $"{side}-crl-file",
                ("allowedcn" or "allowedcns", var side) => $"{side}-cert-allowed-cn",
                ("allowedhostname" or "allowedhostnames", var side) => $"{side}-cert-allowed-hostname",
                ("skipclientsanverify", "peer") => "peer-skip-client-san-verification",
                _ => null,
            },
            Sockets => "socket-" + key,
            Discovery => last.ToLowerInvariant() switch
            {
                "username" => "discovery-user",
                "insecure-skip-verify" => "discovery-insecure-skip-tls-verify",
                _ => "discovery-" + last,
            },
            _ => null,
        };
    }

    private static string? SectionOf(string key)
    {
        if (s_plain.Contains(key))
            return Client;
        return key.StartsWith("peer-", StringComparison.OrdinalIgnoreCase) && s_plain.Contains(key["peer-".Length..]) ? Peer : null;
    }

    private static string WithoutPeer(string key) => key.StartsWith("peer-", StringComparison.OrdinalIgnoreCase) ? key["peer-".Length..] : key;
}

namespace Etcd.Settings;

/// <summary>One key of a config file, and the flag that it stands for. The server and the tools find their settings by it alike.</summary>
/// <param name="Written">With its section.</param>
/// <param name="Flag">In any letter case. There may be no such flag.</param>
/// <param name="Value">A map only under the name of a flag, which is a mistake.</param>
public sealed record ConfigKey(string Written, string Flag, YamlItem Value)
{
    private const string Client = "client-transport-security", Peer = "peer-transport-security";
    private const string Sockets = "socket-options", Discovery = "discovery-config";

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

    /// <summary>All keys of a file, in the order in which they apply.</summary>
    /// <param name="isFlag">Whether the caller knows a flag of that name, in any letter case.</param>
    public static IEnumerable<ConfigKey> Of(YamlMap root, Func<string, bool> isFlag)
    {
        // Compat: of two spellings of one key the one in small letters counts.
        foreach ((string key, YamlItem value) in root.Pairs.OrderByDescending(static pair => pair.Key.Any(char.IsAsciiLetterUpper)))
        {
            if (value is not YamlMap section || isFlag(key))
            {
                yield return new ConfigKey(key, key, value) { RightPlace = SectionOf(key) };
                continue;
            }
            string? Known(string inner) => FlagIn(key.ToLowerInvariant(), inner) is { } flag && isFlag(flag) ? flag : null;
            foreach ((string inner, YamlItem item) in Leaves(section, Known))
            {
                if (key == ServiceVariables.Section && ServiceVariables.Has(inner))
                    continue;
                // A line that is indented too far, or has its whole name inside a section, still says what is meant.
                string place = SectionOf(inner) is { } right ? $"{right}, as {WithoutPeer(inner)}" : "the top level";
                yield return new ConfigKey($"{key}.{inner}", Known(inner) ?? inner, item)
                {
                    RightPlace = Known(inner) is null ? place : null,
                };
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

    /// <summary>Sections may have sections of their own (<c>discovery-config.secure.cert</c>).</summary>
    private static IEnumerable<(string Path, YamlItem Item)> Leaves(YamlMap section, Func<string, string?> findFlag) =>
        section.Pairs.SelectMany(pair => pair.Value is YamlMap inner && findFlag(pair.Key) is null
            ? Leaves(inner, findFlag).Select(leaf => ($"{pair.Key}.{leaf.Path}", leaf.Item))
            : [(pair.Key, pair.Value)]);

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

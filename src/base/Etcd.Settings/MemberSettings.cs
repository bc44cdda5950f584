using Etcd.Foundation;

namespace Etcd.Settings;

/// <summary>The settings that say who a member is and where its data lies, as its server would read them: a config file alone, or else
/// flags before variables. Values are not checked, and other settings are skipped.</summary>
public sealed class MemberSettings
{
    public const string Name = "name", DataDirectory = "data-dir", WalDirectory = "wal-dir", PeerUrls = "initial-advertise-peer-urls";
    public const string InitialCluster = "initial-cluster", ClusterState = "initial-cluster-state", ConfigFile = "config-file";
    public const string EncryptionKey = "encryption-key", CaDirectory = "ca-dir", ManagedDirectory = "managed-dir";
    public const string ArchiveUrl = "archive-url";

    private static readonly string[] s_discovery = ["discovery", "discovery-srv", "discovery-token"];
    private static readonly string[] s_names =
    [
        Name, DataDirectory, WalDirectory, PeerUrls, InitialCluster, ClusterState, EncryptionKey, CaDirectory, ManagedDirectory, ArchiveUrl,
        .. s_discovery,
    ];

    private readonly Dictionary<string, string> _values = [];
    private readonly List<string> _otherNames = [];

    private MemberSettings(IReadOnlyDictionary<string, string> variables) => Variables = variables;

    /// <summary>The settings that are read.</summary>
    public static IReadOnlyList<string> Names => s_names;

    /// <summary>The skipped keys of the config file, or else the skipped <c>ETCD_*</c> variables, spelt like flags.</summary>
    public IEnumerable<string> OtherNames => FilePath is not null ? _otherNames
        : Variables.Keys.Where(static name => name.StartsWith("ETCD_", StringComparison.Ordinal))
            .Select(static name => name["ETCD_".Length..].ToLowerInvariant().Replace('_', '-')).Where(static name => !IsKnown(name));

    /// <summary>The server's, with those that its config file adds.</summary>
    public IReadOnlyDictionary<string, string> Variables { get; private set; }

    /// <summary>Of the config file, if the settings are from one.</summary>
    public string? FilePath { get; private set; }

    /// <summary>A key or an archive alone does not describe a member: a shell may have them for etcdutl.</summary>
    public bool IsEmpty => _values.Keys.All(static name => name is EncryptionKey or ArchiveUrl);

    public bool UsesDiscovery => s_discovery.Any(_values.ContainsKey);

    /// <returns>Null if it is not set, or empty.</returns>
    public string? this[string name] => _values.GetValueOrDefault(name);

    /// <param name="arguments">The server's, without its name.</param>
    /// <param name="workingDirectory">The server's.</param>
    /// <exception cref="SettingsException">The config file cannot be used.</exception>
    public static MemberSettings Read(
        IReadOnlyList<string> arguments, IReadOnlyDictionary<string, string> variables, string workingDirectory, Action<string> warn)
    {
        string? Find(string name) => FindOutsideConfigFile(name, arguments, variables, warn);
        var settings = new MemberSettings(variables);
        if (Find(ConfigFile) is { Length: > 0 } file)
            settings.ReadFile(Path.Combine(workingDirectory, file));
        else
            Array.ForEach(s_names, name => settings.Set(name, Find(name)));
        return settings;
    }

    /// <summary>Changes the settings that lead to secrets: the encryption key, and the variables of Vault and the bucket.</summary>
    internal MemberSettings WithSecrets(Func<string, string> change)
    {
        Set(EncryptionKey, change(this[EncryptionKey] ?? ""));
        Variables = Variables.ToDictionary(
            static each => each.Key, each => CredentialVariables.Names.Contains(each.Key) ? change(each.Value) : each.Value);
        return this;
    }

    /// <summary>The value of a flag, or else of its variable.</summary>
    internal static string? FindOutsideConfigFile(
        string name, IReadOnlyList<string> arguments, IReadOnlyDictionary<string, string> variables, Action<string> warn)
    {
        string variable = SettingsValue.VariableOf(name);
        return FindFlag(arguments, name) ?? (variables.GetValueOrDefault(variable) is { Length: > 0 } given
            ? VariableValue.Clean(variable, given, isSecret: name == EncryptionKey, warn)
            : null);
    }

    /// <summary>Each of these flags has a value, and the last one counts.</summary>
    public static string? FindFlag(IReadOnlyList<string> arguments, string name)
    {
        string? value = null;
        for (int i = 0; i < arguments.Count; i++)
        {
            string[] parts = arguments[i].TrimStart('-').Split('=', 2);
            if (arguments[i].StartsWith('-') && parts[0] == name)
                value = parts.Length == 2 ? parts[1] : arguments.ElementAtOrDefault(++i);
        }
        return value;
    }

    private void ReadFile(string path)
    {
        FilePath = path;
        if (YamlFile.Read(path, out YamlMap? root) is { } problem)
            throw new SettingsException(problem);
        Variables = Variables.Concat(ServiceVariables.Missing(ServiceVariables.In(root), Variables.ContainsKey)).ToDictionary();
        foreach (ConfigKey key in root is null ? [] : ConfigKey.Of(root, IsKnown))
            Take(key.Flag, key.Value);
    }

    private static bool IsKnown(string key) => s_names.Contains(key, StringComparer.OrdinalIgnoreCase);

    private void Take(string key, YamlItem item)
    {
        if (!IsKnown(key))
        {
            _otherNames.Add(key);
            return;
        }
        Set(key.ToLowerInvariant(), item switch
        {
            YamlText text => text.IsNull ? null : text.Value,
            YamlList list => string.Join(',', list.Items.Select(static each => (each as YamlText)?.Value)),
            _ => throw new SettingsException($"{FilePath} line {item.Line}: {key} has one value and not settings of its own"),
        });
    }

    private void Set(string name, string? value)
    {
        if (value is { Length: > 0 })
            _values[name] = value;
    }
}

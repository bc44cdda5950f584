namespace Etcd.Settings;

/// <summary>The variables with which a member reaches its bucket and its Vault.</summary>
public static class ServiceVariables
{
    /// <summary>The section of a config file that has them.</summary>
    public const string Section = "environment";

    /// <summary>The same on all machines, and no secret.</summary>
    public static IReadOnlyList<string> Addresses { get; } =
    [
        "AWS_ENDPOINT_URL", "AWS_ENDPOINT_URL_S3", "AWS_REGION", "AWS_DEFAULT_REGION", "AWS_EC2_METADATA_DISABLED",
        "VAULT_ADDR", "VAULT_NAMESPACE", "VAULT_CLIENT_TIMEOUT",
    ];

    public static IReadOnlyList<string> Paths { get; } =
    [
        "AWS_CA_BUNDLE", "AWS_CONFIG_FILE", "AWS_SHARED_CREDENTIALS_FILE", "AWS_WEB_IDENTITY_TOKEN_FILE",
        "VAULT_CACERT", "VAULT_CLIENT_CERT", "VAULT_CLIENT_KEY",
    ];

    /// <summary>They count as a whole: one source's key id is useless with another's secret.</summary>
    public static IReadOnlyList<string> AwsLogin { get; } =
        ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN", "AWS_PROFILE", "AWS_DEFAULT_PROFILE", "AWS_ROLE_ARN"];

    public static bool Has(string name) =>
        name.StartsWith("AWS_", StringComparison.Ordinal) || name.StartsWith("VAULT_", StringComparison.Ordinal);

    /// <summary>Those in a config file.</summary>
    public static Dictionary<string, string> In(YamlMap? root) =>
        ((root?.Pairs.FirstOrDefault(static pair => pair.Key == Section).Value as YamlMap)?.Pairs ?? [])
            .Where(static pair => Has(pair.Key) && pair.Value is YamlText { IsNull: false })
            .ToDictionary(static pair => pair.Key, static pair => ((YamlText)pair.Value).Value, StringComparer.Ordinal);

    /// <summary>Those that complete a set of variables without changing it.</summary>
    public static KeyValuePair<string, string>[] Missing(IEnumerable<KeyValuePair<string, string>> offered, Func<string, bool> isSet) =>
        [.. offered.Where(each => Has(each.Key) && !isSet(each.Key) && !(AwsLogin.Contains(each.Key) && AwsLogin.Any(isSet)))];

    /// <summary>Completes the variables of this process, because AWS's library reads no others.</summary>
    public static void Export(IEnumerable<KeyValuePair<string, string>> offered)
    {
        foreach ((string name, string value) in Missing(offered, static name => Environment.GetEnvironmentVariable(name) is not null))
            Environment.SetEnvironmentVariable(name, value);
    }
}

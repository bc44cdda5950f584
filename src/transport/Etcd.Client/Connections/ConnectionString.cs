using Etcd.Foundation;

namespace Etcd.Client.Connections;

/// <summary>Reads a client's options from one line of text, see <see cref="EtcdClientOptions.Parse"/>.</summary>
internal static class ConnectionString
{
    private const string Scheme = "etcd://";
    private const string Authority = "ca", Certificate = "cert", Key = "key", Tls = "tls", RequestTimeout = "timeout";
    private const string KeyPasswordFile = "key-password-file", Prefix = "prefix", AutoSync = "auto-sync";

    /// <inheritdoc cref="EtcdClientOptions.Parse"/>
    public static EtcdClientOptions Parse(string text)
    {
        // No message shows the text itself, which may have a password.
        if (!text.StartsWith(Scheme, StringComparison.OrdinalIgnoreCase))
            throw new FormatException($"A connection string begins with {Scheme}");
        string[] parts = text[Scheme.Length..].Split('?', 2);
        int at = parts[0].LastIndexOf('@');
        Dictionary<string, string> settings = SettingsOf(parts.Length > 1 ? parts[1] : "");
        var options = new EtcdClientOptions
        {
            Endpoints = parts[0][(at + 1)..].TrimEnd('/').Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries),
            Credentials = at < 0 ? null : CredentialsOf(parts[0][..at]),
            RequestTimeout = settings.TryGetValue(RequestTimeout, out string? timeout) ? DurationOf(RequestTimeout, timeout) : null,
            AutoSyncInterval = settings.TryGetValue(AutoSync, out string? interval) ? DurationOf(AutoSync, interval) : null,
            Prefix = settings.GetValueOrDefault(Prefix, ""),
            KeyPasswordFile = settings.GetValueOrDefault(KeyPasswordFile),
        };
        // A slip here must not send a password in clear text.
        if (settings.GetValueOrDefault(Tls) is not (null or "true" or "false"))
            throw new FormatException($"{Tls}={settings[Tls]}: write {Tls}=true or {Tls}=false");
        // A variable that is not set must not move the program's keys.
        if (settings.GetValueOrDefault(Prefix) is "")
            throw new FormatException($"{Prefix}= is empty; for all keys, leave it out");
        bool usesTls = new[] { Authority, Certificate, Key, KeyPasswordFile }.Any(settings.ContainsKey)
            || settings.GetValueOrDefault(Tls) == "true";
        return usesTls
            ? options.WithTls(settings.GetValueOrDefault(Authority), settings.GetValueOrDefault(Certificate), settings.GetValueOrDefault(Key))
            : options;
    }

    private static Dictionary<string, string> SettingsOf(string query)
    {
        Dictionary<string, string> settings = new(StringComparer.OrdinalIgnoreCase);
        foreach (string setting in query.Split('&', StringSplitOptions.RemoveEmptyEntries))
        {
            string[] pair = setting.Split('=', 2);
            if (pair is not [Authority or Certificate or Key or KeyPasswordFile or Tls or RequestTimeout or Prefix or AutoSync, var value])
            {
                // What stands before an @ may be the rest of a password.
                if (query.Contains('@', StringComparison.Ordinal))
                    throw new FormatException("A setting of the connection string is unknown, or its password has a ?; write that as %3F");
                throw new FormatException(
                    $"\"{pair[0]}\" is not a setting of a connection string; there are {Authority}, {Certificate}, {Key}, "
                    + $"{KeyPasswordFile}, {Tls}, {RequestTimeout}, {Prefix} and {AutoSync}, each with a value");
            }
            settings[pair[0]] = Uri.UnescapeDataString(value);
        }
        return settings;
    }

    private static EtcdCredentials CredentialsOf(string user)
    {
        string[] pair = user.Split(':', 2);
        return new EtcdCredentials(Uri.UnescapeDataString(pair[0]), pair.Length > 1 ? Uri.UnescapeDataString(pair[1]) : "");
    }

    private static TimeSpan DurationOf(string setting, string text) => GoDuration.TryParse(text, out TimeSpan duration)
        ? duration
        : throw new FormatException($"{setting}={text}: write it like 5s or 500ms");
}

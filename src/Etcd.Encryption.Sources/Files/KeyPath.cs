using System.Text.RegularExpressions;

namespace Etcd.Encryption.Sources.Files;

/// <summary>The path of a file with a key, a PIN or a token.</summary>
internal static partial class KeyPath
{
    public const string Scheme = "file:";

    private const string Credentials = "CREDENTIALS_DIRECTORY";

    /// <summary>systemd expands none of them in an EnvironmentFile, where the packaged unit has its settings.</summary>
    private static readonly string[] s_credentialPrefixes = [$"${Credentials}/", $"${{{Credentials}}}/", "%d/"];

    /// <param name="text">With or without the scheme.</param>
    /// <returns>An absolute path.</returns>
    public static string Resolve(string text, Func<string, string?> environment)
    {
        string path = text.StartsWith(Scheme, StringComparison.Ordinal) ? text[Scheme.Length..] : text;
        if (path.StartsWith("//", StringComparison.Ordinal))
            path = path[2..];
        if (path.Length == 0 || path.Contains('\0', StringComparison.Ordinal))
            throw Invalid.Key("file: is not followed by a path", "write file:/etc/etcd/encryption.key");
        if (s_credentialPrefixes.FirstOrDefault(prefix => path.StartsWith(prefix, StringComparison.Ordinal)) is not { } credentials)
            return Path.GetFullPath(path);
        string name = path[credentials.Length..];
        return environment(Credentials) is { Length: > 0 } folder
            ? Path.Join(folder, name)
            : throw Invalid.Key(
                $"{path} is a credential of systemd, and {Credentials} is not set",
                $"add LoadCredential={name}:PATH or LoadCredentialEncrypted={name}:PATH to the unit; outside it, give the file's own path");
    }

    /// <summary>Rewrites each relative path in a list of sources. Credentials of systemd stay as they are.</summary>
    public static string MakeAbsolute(string sources) => RelativePath().Replace(sources, static path => Path.GetFullPath(path.Value));

    public static string ForShell(string path) => path.All(static c => char.IsAsciiLetterOrDigit(c) || c is '/' or '.' or '-' or '_')
        ? path
        : $"'{path.Replace("'", "'\\''", StringComparison.Ordinal)}'";

    [GeneratedRegex(@"(?<=(^|,) *file:|[?&](token-file|pin-source)=(file:)?)(?!file:)[^/$%,&][^,&]*", RegexOptions.ExplicitCapture, 60_000)]
    private static partial Regex RelativePath();
}

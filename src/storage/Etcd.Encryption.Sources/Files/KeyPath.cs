using System.Text.RegularExpressions;
using Etcd.Foundation.Files;
using Etcd.Foundation.Platform;

namespace Etcd.Encryption.Sources.Files;

/// <summary>The path of a file with a key, a PIN or a token.</summary>
internal static partial class KeyPath
{
    public const string Scheme = "file:";

    /// <param name="text">With or without the scheme.</param>
    /// <returns>An absolute path.</returns>
    public static string Resolve(string text, Func<string, string?> environment)
    {
        string path = Expand(text, environment);
        return SystemdCredential.NameIn(path) is not { } name
            ? Path.GetFullPath(path)
            : environment(path) ?? throw Invalid.Key(
                $"{path} is a credential of systemd, and {SystemdCredential.FolderVariable} is not set", SystemdCredential.FixFor(name));
    }

    /// <summary>The source for messages. Outside the unit a credential keeps its name, because it resolves to a copy in memory.</summary>
    public static string Describe(string text, Func<string, string?> environment)
    {
        string path = Expand(text, environment);
        return Scheme + (SystemdCredential.NameIn(path) is null ? Path.GetFullPath(path) : path);
    }

    /// <summary>Rewrites each relative path in a list of sources. Credentials of systemd stay as they are.</summary>
    public static string MakeAbsolute(string sources) => RelativePath().Replace(sources, static path => Path.GetFullPath(path.Value));

    /// <returns>Null for an ordinary file.</returns>
    public static string? CredentialIn(string text) => SystemdCredential.NameIn(WithoutScheme(text));

    private static string Expand(string text, Func<string, string?> environment) =>
        SystemdCredential.Expand(WithoutScheme(text), environment);

    private static string WithoutScheme(string text)
    {
        string path = text.StartsWith(Scheme, StringComparison.Ordinal) ? text[Scheme.Length..] : text;
        if (path.StartsWith("//", StringComparison.Ordinal))
            path = path[2..];
        if (path.Length == 0 || path.Contains('\0', StringComparison.Ordinal))
            throw Invalid.Key("file: is not followed by a path", "write file:/etc/etcd/encryption.key");
        return FileUrl.ToLocalPath(path);
    }

    [GeneratedRegex(@"(?<=(^|,) *file:|[?&](token-file|pin-source)=(file:)?)(?!file:)[^/$%,&][^,&]*", RegexOptions.ExplicitCapture, 60_000)]
    private static partial Regex RelativePath();
}

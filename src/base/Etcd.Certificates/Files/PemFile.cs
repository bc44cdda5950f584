using System.Security.Cryptography;
using Etcd.Cryptography;

namespace Etcd.Certificates.Files;

/// <summary>The text of a file with certificates or a key, and what messages call it.</summary>
/// <param name="Setting">The flag, variable or parameter that names the file.</param>
/// <param name="Path">As the user wrote it.</param>
public sealed record PemFile(string Setting, string Path, string Text)
{
    /// <summary>A client's file, which may also be indented (<see cref="PemItem.Tidy"/>).</summary>
    public static PemFile OfClient(string setting, string path, string text) => new(setting, path, PemItem.Tidy(text));

    /// <param name="error">Go's text.</param>
    /// <param name="rest">Continues a sentence that begins with the setting and the file. Joined blocks are named in its place, because
    /// neither of them has been read.</param>
    internal UnusableFileException Reject(string error, string rest) =>
        new(error, $"{Setting}={Path} {(PemItem.DescribeJoined(Text) is { } joined ? $"{joined}: {PemItem.JoinedFix}" : rest)}");
}

/// <summary>A file does not have the certificates or the key that it must have.</summary>
public sealed class UnusableFileException(string error, string cause) : CryptographicException($"{error}: {cause}")
{
    /// <summary>Go's text.</summary>
    public string Error => error;

    /// <summary>Names the file, what is wrong with it, and the fix.</summary>
    public string Cause => cause;
}

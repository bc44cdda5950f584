using System.Text;

namespace Etcd.Restoring.Offline;

/// <summary>Tells by its first bytes that a file is not a database, but may contain one. A database begins with zeros.</summary>
internal static class PackedFormats
{
    /// <summary>So many bytes are enough to tell.</summary>
    public const int StartBytes = 512;

    private const int TarMagicOffset = 257;

    private static readonly (string Magic, string What, string Unpack)[] s_formats =
    [
        ("\x1f\x8b", "compressed with gzip", "gzip -dc"),
        ("\x28\xb5\x2f\xfd", "compressed with zstd", "zstd -dc"),
        ("\u00fd7zXZ", "compressed with xz", "xz -dc"),
        ("]\0\0", "compressed with lzma", "xz -dc"),
        ("BZh", "compressed with bzip2", "bzip2 -dc"),
        ("\x04\x22\x4d\x18", "compressed with lz4", "lz4 -dc"),
        ("LZIP", "compressed with lzip", "lzip -dc"),
        ("\u0089LZO", "compressed with lzop", "lzop -dc"),
        ("\x1f\x9d", "compressed with compress", "gzip -dc"),
        ("PK", "a zip archive", "unzip -p"),
        ("7z\xbc\xaf", "a 7z archive", "7z x -so"),
        ("Rar!", "a rar archive", "unrar p -inul"),
        ("age-encryption.org/", "encrypted with age", "age -d -i KEY"),
        ("-----BEGIN AGE", "encrypted with age", "age -d -i KEY"),
        ("-----BEGIN PGP", "encrypted with gpg", "gpg -d"),
        ("Salted__", "encrypted with openssl", "openssl enc -d -CIPHER -in"),
    ];

    public static bool IsGzip(ReadOnlySpan<byte> start) => start is [0x1f, 0x8b, ..];

    public static bool IsZip(ReadOnlySpan<byte> start) => start is [(byte)'P', (byte)'K', 3 or 5, 4 or 6, ..];

    /// <returns>What the file is, and the command that prints its content; null for any other file.</returns>
    public static (string What, string Unpack)? Find(ReadOnlySpan<byte> start)
    {
        if (start is [not 0, ..] && start.Length > TarMagicOffset && start[TarMagicOffset..].StartsWith("ustar"u8))
            return ("a tar archive", "tar -xOf");
        string text = Encoding.Latin1.GetString(start);
        return Array.Find(s_formats, format => text.StartsWith(format.Magic, StringComparison.Ordinal)) is { Magic: not null } found
            ? (found.What, found.Unpack)
            : null;
    }
}

using System.Text;
using Etcd.Cryptography;
using Etcd.Cryptography.EncryptedKeys;
using Etcd.Enrollment.Clients;
using Etcd.Foundation.Files;
using Etcd.Foundation.Platform;

namespace Etcd.Hosting.Security;

/// <summary>A file that is searched for secrets.</summary>
internal sealed class ScannedFile
{
    private const int MaxBytes = 1 << 20;

    private readonly string _name;
    private readonly byte[]? _content;

    public ScannedFile(string path)
    {
        _name = Path.GetFileName(path);
        try
        {
            _content = FileStatus.IsStreamAt(path) ? null : SmallFile.Read(path, MaxBytes, out _);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            _content = null;
        }
        Text = TextFile.DecodePem(_content ?? []);
    }

    /// <summary>Empty if it cannot be read.</summary>
    public string Text { get; }

    /// <summary>Its bytes without the white space around them.</summary>
    public byte[] Trimmed => _content?[Ascii.Trim(_content)] ?? [];

    /// <summary>Why a search that finds nothing proves nothing; null for a text that was read whole.</summary>
    public string? Doubt => _content is null ? "the member's user cannot read it"
        : _content.Length > MaxBytes ? "it is too large to search"
        : Text.Any(static letter => char.IsControl(letter) && !char.IsWhiteSpace(letter)) ? "it is not text"
        : null;

    /// <summary>Whether it has private keys, and each needs a password or the member's encryption key.</summary>
    public bool IsProtected =>
        (KeyProtection.IsSealed(Text) || KeyProtection.IsEncrypted(Text)) && !Text.Split("-----BEGIN ").Any(IsUsableKey);

    public bool LooksLikeAKey => _content is not []
        && (Text.Contains("PRIVATE KEY-----", StringComparison.Ordinal)
            || _name.Split('.').Skip(1).Any(static ending => ending is "p8" or "pk8" or "p12" or "pfx" or "jks")
            || (_name.Contains("key", StringComparison.OrdinalIgnoreCase) && !_name.Contains(".cred", StringComparison.Ordinal)
                && _name != KeyUses.FileName && !Text.Contains("-----BEGIN", StringComparison.Ordinal)));

    public bool Contains(ReadOnlySpan<byte> secret) => _content.AsSpan().IndexOf(secret) >= 0;

    /// <param name="block">A PEM block, from its label on.</param>
    private static bool IsUsableKey(string block) => block.Contains("PRIVATE KEY-----", StringComparison.Ordinal)
        && (!KeyProtection.IsEncrypted(block) || PemItem.ReadAll($"-----BEGIN {block}").Any(HasEmptyPassword));

    private static bool HasEmptyPassword(PemItem key) => EncryptedPkcs8.Decrypt(key.Bytes, ""u8) is not null;
}

using System.Buffers.Text;
using System.Text;
using Etcd.Foundation;
using Etcd.Foundation.Files;

namespace Etcd.Encryption.Sources.Files;

/// <summary>What a key file may hold: 32 raw bytes, lines of hex or base64, or a private RSA key.</summary>
internal static class KeyFile
{
    /// <summary>Never overwrites a file: data may depend on it.</summary>
    public static string MakeCommand(string path) => ShellLine.Of($"(umask 077; set -C; openssl rand -hex 32 > {path})");

    /// <returns>At least one; the first wraps.</returns>
    public static IReadOnlyList<IFileKey> Read(SecretFile file)
    {
        byte[] content = file.Read();
        string text = TextFile.DecodePem(content);
        // Random bytes are all printable once in 10^13 keys, so a text of this length is a password or half a key.
        if (content.Length == AesKey.Bytes && !text.All(static c => char.IsAscii(c) && !IsBinary(c)))
            return [Checked(content, file, "holds")];
        if (RsaKey.IsPem(text))
            return [RsaKey.ReadPrivate(text, file)];
        (string Text, int Number)[] lines = [.. text.Split('\n')
            .Select(static (line, index) => (Text: line.Trim(), Number: index + 1))
            .Where(static line => line.Text.Length > 0 && line.Text[0] != '#')];
        if (text.Any(IsBinary) || lines.Any(static line => !Ascii.IsValid(line.Text)))
            throw NotRaw(content, file);
        return lines.Length == 0
            ? throw Wrong(file, content.Length == 0 ? "is empty" : "holds no key")
            : [.. lines.Select(line => ParseLine(line.Text, file, $"has in line {line.Number}"))];
    }

    private static bool IsBinary(char c) => char.IsControl(c) && c is not ('\r' or '\n' or '\t');

    private static AesKey ParseLine(string line, SecretFile file, string has)
    {
        if (line.All(char.IsAsciiHexDigit))
        {
            return line.Length == 2 * AesKey.Bytes
                ? Checked(Convert.FromHexString(line), file, has)
                : throw Wrong(file, $"{has} {line.Length} hex digits, and a key has {2 * AesKey.Bytes}");
        }
        string urlSafe = line.Replace('+', '-').Replace('/', '_');
        if (!Base64Url.IsValid(urlSafe, out int bytes))
            throw Wrong(file, $"{has} {line.Length} characters that are neither hex nor base64");
        return bytes == AesKey.Bytes
            ? Checked(Base64Url.DecodeFromChars(urlSafe), file, has)
            : throw Wrong(file, $"{has} {line.Length} characters, which as base64 are {bytes} bytes, and a key has {AesKey.Bytes}");
    }

    private static AesKey Checked(byte[] secret, SecretFile file, string has) => secret.AsSpan().ContainsAnyExcept(secret[0])
        ? new AesKey(secret)
        : throw Wrong(file, $"{has} the same byte {AesKey.Bytes} times, which is not a secret");

    private static KeyException NotRaw(byte[] content, SecretFile file) =>
        content.Length > AesKey.Bytes && content.AsSpan(AesKey.Bytes) is [(byte)'\n'] or [(byte)'\r', (byte)'\n']
            ? Invalid.Key(
                $"{file} has {AesKey.Bytes} raw bytes and a line break, so an editor or a shell may have changed the key",
                file.HowToCorrectCredential()
                ?? ShellLine.Of($"if the bytes are right, remove the line break: truncate -s {AesKey.Bytes} {file.Path:path}; ")
                + NewKey(file))
            : Wrong(file, $"has {content.Length} bytes that are neither hex nor base64, and a raw key has {AesKey.Bytes}");

    private static KeyException Wrong(SecretFile file, string found) =>
        Invalid.Key($"{file} {found}", file.HowToCorrectCredential() ?? $"if data is encrypted with it, restore the file; {NewKey(file)}");

    private static string NewKey(SecretFile file) => $"for a new key, run {MakeCommand(file.Path + ".new")}";
}

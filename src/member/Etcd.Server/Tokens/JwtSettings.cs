using System.Security;
using System.Security.Cryptography;
using System.Text;
using Etcd.Cryptography.EncryptedKeys;
using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Platform;
using Etcd.Server.Boot;

namespace Etcd.Server.Tokens;

/// <summary>The options that follow <c>--auth-token jwt</c>.</summary>
/// <param name="Key">Signs or only verifies.</param>
/// <param name="Ttl">Life of a token; may be negative, as in etcd, which makes tokens that have expired already.</param>
internal sealed record JwtSettings(JwtKey Key, TimeSpan Ttl)
{
    private const string SignMethodOption = "sign-method", PublicKeyOption = "pub-key", PrivateKeyOption = "priv-key", TtlOption = "ttl";
    private static readonly string[] s_known = [SignMethodOption, PublicKeyOption, PrivateKeyOption, TtlOption];
    private static readonly TimeSpan s_defaultTtl = TimeSpan.FromMinutes(5);

    /// <exception cref="BootException">An option is wrong, or a key cannot be used.</exception>
    public static JwtSettings Read(IReadOnlyDictionary<string, string> options, KeyProtection protection, Logger log)
    {
        (byte[] publicKey, byte[] privateKey, TimeSpan ttl, string method) = Load(options, log);
        string[] unknown = [.. options.Keys.Where(static key => !s_known.Contains(key)).Order(StringComparer.Ordinal)];
        if (unknown.Length > 0)
            log.Warn("unknown JWT options", ("keys", unknown));
        privateKey = Decrypt(privateKey, method, options.GetValueOrDefault(PrivateKeyOption, ""), protection);
        JwtKey key = JwtKey.Open(method, publicKey, privateKey);
        if (key.Warning is { } warning)
            log.Warn("problem with the keys of --auth-token", ("error", warning));
        return new JwtSettings(key, ttl);
    }

    public JwtTokens Open(TimeProvider clock, Logger log, long maxSessionBytes) =>
        new(Key, Ttl, new SimpleTokens(clock, Ttl, maxSessionBytes), clock, log);

    private static (byte[] PublicKey, byte[] PrivateKey, TimeSpan Ttl, string Method) Load(IReadOnlyDictionary<string, string> options, Logger log)
    {
        TimeSpan ttl = s_defaultTtl;
        if (options.GetValueOrDefault(TtlOption) is { Length: > 0 } text && !GoDuration.TryParse(text, out ttl))
            throw Problem(log, $"time: invalid duration \"{text}\"");
        byte[] publicKey = ReadFile(options.GetValueOrDefault(PublicKeyOption), log);
        byte[] privateKey = ReadFile(options.GetValueOrDefault(PrivateKeyOption), log);
        WarnIfOthersCanRead(options.GetValueOrDefault(PrivateKeyOption), log);
        string method = options.GetValueOrDefault(SignMethodOption) ?? "";
        return JwtKey.IsMethod(method)
            ? (publicKey, privateKey, ttl, method)
            : throw Problem(log, "auth: invalid auth signature method", $"; sign-method is one of {JwtKey.MethodNames}");
    }

    private static byte[] Decrypt(byte[] content, string method, string path, KeyProtection protection)
    {
        try
        {
            content = protection.Unseal(content, path);
            string pem = TextFile.DecodePem(content);
            // The secret of an HMAC is the file's bytes, whatever they look like.
            return !method.StartsWith("HS", StringComparison.Ordinal) && KeyProtection.IsEncrypted(pem)
                ? Encoding.ASCII.GetBytes(protection.Decrypt(pem, path))
                : content;
        }
        catch (CryptographicException locked)
        {
            throw TokenProvider.Refuse($"--auth-token jwt: {PrivateKeyOption}={path} {locked.Message}");
        }
    }

    private static BootException Problem(Logger log, string problem, string hint = "")
    {
        log.Error("problem loading JWT options", ("error", problem));
        return TokenProvider.Refuse($"--auth-token jwt: {problem}{hint}");
    }

    private static byte[] ReadFile(string? path, Logger log)
    {
        if (string.IsNullOrEmpty(path))
            return [];
        try
        {
            return InputLimit.Pem.Read(path);
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            throw Problem(log, $"open {path}: no such file or directory");
        }
        catch (Exception e) when (e is UnauthorizedAccessException or SecurityException)
        {
            throw Problem(log, Directory.Exists(path) ? $"read {path}: is a directory" : $"open {path}: permission denied");
        }
        catch (IOException e)
        {
            throw Problem(log, $"open {path}: {e.Message}");
        }
    }

    private static void WarnIfOthersCanRead(string? path, Logger log)
    {
        const UnixFileMode Others = UnixFileMode.GroupRead | UnixFileMode.GroupWrite | UnixFileMode.OtherRead | UnixFileMode.OtherWrite;
        if (string.IsNullOrEmpty(path) || !Os.IsUnix || (File.GetUnixFileMode(path) & Others) == UnixFileMode.None)
            return;
        log.Warn(
            "the key that signs tokens can be read by other users of this machine", ("path", path),
            ("cure", ShellLine.Of($"chmod 0600 {path:path}")));
    }
}

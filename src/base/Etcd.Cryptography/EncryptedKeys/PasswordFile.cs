using System.Security.Cryptography;
using System.Text;
using Etcd.Foundation.Files;

namespace Etcd.Cryptography.EncryptedKeys;

/// <summary>Reads a file with one password on each line. No message shows its content. Thread-safe.</summary>
internal static class PasswordFile
{
    /// <summary>Each line costs a key derivation, so a wrong file must not be tried to its end.</summary>
    private const int MaxBytes = 4096;

    /// <summary>A pipe can be read only once, and a process may have several keys.</summary>
    private static readonly Dictionary<string, byte[]> s_pipes = [];

    /// <exception cref="CryptographicException">The message continues a sentence that begins with the key's file.</exception>
    public static byte[] Read(string path)
    {
        path = SystemdCredential.Expand(path, Environment.GetEnvironmentVariable);
        if (SystemdCredential.NameIn(path) is { } name)
            throw Unusable(path, $"is a credential of systemd, and this process has none: {SystemdCredential.FixFor(name)}");
        try
        {
            byte[] content = ReadFileOrPipe(path);
            return content.Length switch
            {
                0 => throw Unusable(path, "is empty: write the password into it, or check the command that should"),
                > MaxBytes => throw Unusable(path, $"has more than {MaxBytes} bytes: name the right file"),
                _ => content,
            };
        }
        catch (Exception failure) when (failure is FileNotFoundException or DirectoryNotFoundException or ArgumentException)
        {
            throw Unusable(path, path == "-" ? "does not exist: write /dev/stdin for standard input" : "does not exist: check the path");
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw Unusable(path, Directory.Exists(path) ? "is a directory: name the file in it"
                : AccessProblem.FindForReading(path) is { } problem ? $"cannot be read: {problem.Reason}; {problem.ReadingFix}"
                : $"cannot be read: {failure.Message}");
        }
    }

    /// <summary>The bytes of each line, as OpenSSL reads them: it keeps a carriage return on Unix, and drops it on Windows. A file with
    /// a byte-order mark also has the lines that its editor shows.</summary>
    public static IEnumerable<byte[]> PasswordsIn(byte[] content)
    {
        bool isMarked = content is [0xEF or 0xFE or 0xFF, ..];
        byte[][] readings = isMarked ? [Encoding.UTF8.GetBytes(TextFile.DecodeLeniently(content)), content] : [content];
        return readings.SelectMany(static bytes => Encoding.Latin1.GetString(bytes).Split('\n'))
            .SelectMany(static line => (string[])[line.TrimEnd('\r'), line]).Distinct().OrderBy(static line => line.Length == 0)
            .Select(Encoding.Latin1.GetBytes);
    }

    private static byte[] ReadFileOrPipe(string path)
    {
        lock (s_pipes)
        {
            if (s_pipes.TryGetValue(path, out byte[]? piped))
                return piped;
            byte[] content = SmallFile.Read(path, MaxBytes, out bool isPipe);
            if (isPipe)
                s_pipes[path] = content;
            return content;
        }
    }

    private static CryptographicException Unusable(string path, string why) => new($"is encrypted, and the password file {path} {why}");
}

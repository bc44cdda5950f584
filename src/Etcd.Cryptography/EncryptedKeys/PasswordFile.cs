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
        path = SystemdCredential.Expand(path);
        if (SystemdCredential.NameIn(path) is { } name)
            throw Unusable(path, $"is a credential of systemd, and this process has none: {SystemdCredential.FixFor(name)}");
        try
        {
            byte[] content = ReadFileOrPipe(path);
            return content.Length <= MaxBytes ? content : throw Unusable(path, $"has more than {MaxBytes} bytes: name the right file");
        }
        catch (Exception failure) when (failure is FileNotFoundException or DirectoryNotFoundException or ArgumentException)
        {
            throw Unusable(path, "does not exist: check the path");
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw Unusable(path, Directory.Exists(path) ? "is a directory: name the file in it"
                : AccessProblem.FindForReading(path) is { } problem ? $"cannot be read: {problem.Reason}; {problem.ReadingFix}"
                : $"cannot be read: {failure.Message}");
        }
    }

    /// <summary>Each line as an editor shows it, and as OpenSSL reads it: with its carriage return, and in any encoding.</summary>
    public static IEnumerable<byte[]> PasswordsIn(byte[] content)
    {
        IEnumerable<byte[]> shown = TextFile.DecodePem(content).Split('\r', '\n').Select(Encoding.UTF8.GetBytes);
        IEnumerable<byte[]> raw = Encoding.Latin1.GetString(content).Split('\n').Select(Encoding.Latin1.GetBytes);
        return shown.Concat(raw).Where(static line => line.Length > 0).DistinctBy(Convert.ToHexString);
    }

    private static byte[] ReadFileOrPipe(string path)
    {
        lock (s_pipes)
        {
            if (s_pipes.TryGetValue(path, out byte[]? piped))
                return piped;
            using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
            byte[] buffer = new byte[MaxBytes + 1];
            byte[] content = buffer[..file.ReadAtLeast(buffer, buffer.Length, throwOnEndOfStream: false)];
            if (!file.CanSeek)
                s_pipes[path] = content;
            return content;
        }
    }

    private static CryptographicException Unusable(string path, string why) => new($"is encrypted, and the password file {path} {why}");
}

using Etcd.Certificates.Errors;
using Etcd.Foundation;
using Etcd.Foundation.Files;

namespace Etcd.Certificates.Files;

/// <summary>Reads small input files and words the failures as Go does: <c>open x: no such file or directory</c>.</summary>
public static class InputFile
{
    /// <summary>No key, certificate, request or configuration comes near this; a device or a log file given by mistake does.</summary>
    public const int LargestBytes = 16 * 1024 * 1024;

    /// <exception cref="PkiException">The file cannot be read.</exception>
    public static byte[] Read(string path)
    {
        if (Directory.Exists(path))
            throw new PkiException($"read {path}: is a directory", $"{path} is a folder; name a file in it");
        try
        {
            return InputLimit.Pem.ReadKeepingPipes(path);
        }
        catch (InputTooLargeException)
        {
            throw TooLarge(path);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or ArgumentException or NotSupportedException)
        {
            throw new PkiException($"open {path}: {Reason(error)}", FixFor(path, error));
        }
    }

    /// <summary>The file as text, however it was saved; see <see cref="TextFile.DecodePem"/>.</summary>
    /// <exception cref="PkiException">The file cannot be read.</exception>
    public static string ReadText(string path) => TextFile.DecodePem(Read(path));

    /// <exception cref="PkiException">More than <see cref="LargestBytes"/>.</exception>
    public static byte[] ReadAll(Stream input, string name)
    {
        try
        {
            return InputLimit.Pem.Read(input, name);
        }
        catch (InputTooLargeException)
        {
            throw TooLarge(name);
        }
    }

    private static PkiException TooLarge(string name) => new($"read {name}: more than {LargestBytes / 1024 / 1024} MiB");

    public static string? FixFor(string path, Exception error) => error switch
    {
        _ when path.Length == 0 => null, // The path is empty, and only the caller knows which setting is missing.
        FileNotFoundException or DirectoryNotFoundException => $"there is no {Path.GetFullPath(path)}: check the path",
        UnauthorizedAccessException => $"this user may not read {path}: see {ShellLine.Of($"ls -l {path:path}")}",
        _ => null,
    };

    /// <summary>The operating system's words for a failure.</summary>
    public static string Reason(Exception error) => error switch
    {
        FileNotFoundException or DirectoryNotFoundException => "no such file or directory",
        UnauthorizedAccessException => "permission denied",
        ArgumentException => "no such file or directory", // An empty path, or one with a zero in it.
        PathTooLongException => "file name too long",
        _ => error.Message,
    };
}

using Etcd.Foundation.Platform;

namespace Etcd.Foundation.Files;

/// <summary>How much a program reads of one kind of input, and the one way to read a whole file or stream
/// (docs/reference/limits.md#input).</summary>
/// <remarks>A path may turn out to be a snapshot, a pipe or a device without an end. A file that is too long is rejected by its length, and
/// anything else at the first byte beyond the limit.</remarks>
/// <param name="what">Completes "the limit for".</param>
public sealed class InputLimit(string what, int mebibytes)
{
    private const int FirstBytes = 4096;

    private static readonly Dictionary<(string Path, (ulong, ulong)? Identity), byte[]> s_pipes = [];

    /// <summary>YAML, JSON, environment and unit files.</summary>
    public static InputLimit Settings { get; } = new("a file of settings", 1);

    /// <summary>Tokens, passwords and the credentials that hold them.</summary>
    public static InputLimit Secret { get; } = new("a secret", 1);

    /// <summary>Certificates, keys, requests and revocation lists.</summary>
    public static InputLimit Pem { get; } = new("certificates and keys", 16);

    /// <summary>The value of a key on standard input.</summary>
    public static InputLimit Value { get; } = new("a value", 64);

    /// <summary>A line or a transaction on standard input.</summary>
    public static InputLimit Lines { get; } = new("a line or a transaction", 16);

    /// <summary>What the system keeps, such as <c>/etc/passwd</c>. Files below <c>/proc</c> and <c>/sys</c> need no limit.</summary>
    public static InputLimit SystemFile { get; } = new("a file of the system", 16);

    /// <summary>The body of an HTTP response that is read as a whole.</summary>
    public static InputLimit Response { get; } = new("a response", 64);

    public int MaxBytes { get; } = mebibytes << 20;

    /// <exception cref="IOException">The file cannot be read, or is too long; <see cref="UnauthorizedAccessException"/> where this user
    /// may not read it.</exception>
    public byte[] Read(string path)
    {
        using FileStream file = Open(path);
        return Read(file, path);
    }

    /// <summary>For a file that the program may read again. A pipe, as in <c>--cert &lt;(…)</c>, gives its bytes only once, so they are
    /// kept.</summary>
    /// <inheritdoc cref="Read(string)" path="/exception"/>
    public byte[] ReadKeepingPipes(string path)
    {
        if (!FileStatus.IsStreamAt(path))
            return Read(path);
        lock (s_pipes)
        {
            (string, (ulong, ulong)?) pipe = (path, FileStatus.IdentityOf(path));
            if (!s_pipes.TryGetValue(pipe, out byte[]? content))
                s_pipes[pipe] = content = Read(path);
            return [.. content];
        }
    }

    /// <summary>Reads UTF-8, or what a byte-order mark names. Files that people edit go through <see cref="TextFile"/>.</summary>
    /// <inheritdoc cref="Read(string)" path="/exception"/>
    public string ReadText(string path) => TextFile.DecodeLeniently(Read(path));

    /// <inheritdoc cref="ReadText"/>
    public string[] ReadLines(string path) =>
        ReadText(path).TrimEnd('\r', '\n').Split(["\r\n", "\n", "\r"], StringSplitOptions.None);

    /// <summary>Reads the rest of a stream.</summary>
    /// <param name="name">What the error calls it.</param>
    /// <exception cref="InputTooLargeException">It is too long.</exception>
    public byte[] Read(Stream input, string name)
    {
        long known = input.CanSeek ? Math.Max(input.Length - input.Position, 0) : 0;
        if (known > MaxBytes)
            throw Exceeded(name);
        // Files of the kernel report no length, and a file can grow while it is read.
        byte[] buffer = new byte[known > 0 ? known + 1 : FirstBytes];
        int filled = 0;
        while ((filled += input.ReadAtLeast(buffer.AsSpan(filled), buffer.Length - filled, throwOnEndOfStream: false)) == buffer.Length)
        {
            if (filled > MaxBytes)
                throw Exceeded(name);
            Array.Resize(ref buffer, filled >= MaxBytes / 2 ? MaxBytes + 1 : 2 * filled);
        }
        return buffer[..filled];
    }

    public InputTooLargeException Exceeded(string name) => new(name, $"more than {mebibytes} MiB, which is the limit for {what}");

    private static FileStream Open(string path) =>
        new(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete, bufferSize: 0);
}

/// <summary>An input is longer than its <see cref="InputLimit"/>.</summary>
public sealed class InputTooLargeException(string name, string reason) : IOException($"{name} has {reason}")
{
    /// <summary>For a message that names the input itself.</summary>
    public string Reason { get; } = $"it has {reason}";
}

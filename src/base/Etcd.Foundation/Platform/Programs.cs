using System.ComponentModel;
using System.Diagnostics;

namespace Etcd.Foundation.Platform;

/// <summary>How a program has ended.</summary>
/// <param name="Error">Its standard error, in one line.</param>
public sealed record ProgramResult(int ExitCode, byte[] Output, string Error)
{
    public string Text => System.Text.Encoding.UTF8.GetString(Output).Trim();
}

/// <summary>The one way to start another program. For a bare name, .NET would search the working directory first, where another user may
/// have put a file of that name.</summary>
public static class Programs
{
    private const int NotFound = 2; // ENOENT, and ERROR_FILE_NOT_FOUND on Windows.

    private const UnixFileMode Executable = UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute;

    /// <summary>The folders of <c>PATH</c>, without the empty and relative ones, which depend on the working directory.</summary>
    public static IEnumerable<string> Folders => FoldersIn(Environment.GetEnvironmentVariable("PATH"));

    /// <param name="program">A path, or a name in <see cref="Folders"/>.</param>
    /// <exception cref="Win32Exception">No folder has that name.</exception>
    public static ProcessStartInfo Prepare(string program, params IEnumerable<string> arguments) =>
        new(Find(program, Folders) ?? throw new Win32Exception(NotFound, $"{program} is not in PATH"), arguments)
        {
            UseShellExecute = false,
        };

    /// <summary>One of our own tools: the file beside this program if both have one owner, and otherwise the name, for PATH.</summary>
    public static string OfThisPackage(string name) =>
        Path.Join(Path.GetDirectoryName(Environment.ProcessPath), name) is var path && FileOwner.Of(path) is { } owner
        && owner.UserId == FileOwner.Of(Environment.ProcessPath!)?.UserId ? path : name;

    /// <summary>Runs a program until it exits.</summary>
    /// <exception cref="Win32Exception">It cannot be started.</exception>
    public static async Task<ProgramResult> RunAsync(ProcessStartInfo start, byte[] input, CancellationToken cancellationToken)
    {
        start.RedirectStandardInput = start.RedirectStandardOutput = start.RedirectStandardError = true;
        using Process process = Process.Start(start)!;
        using var output = new MemoryStream();
        Task copying = process.StandardOutput.BaseStream.CopyToAsync(output, cancellationToken);
        Task<string> error = process.StandardError.ReadToEndAsync(cancellationToken);
        try
        {
            await using Stream pipe = process.StandardInput.BaseStream;
            await pipe.WriteAsync(input, cancellationToken);
        }
        catch (IOException)
        {
            // It has exited without reading its input, and its exit code says why.
        }
        await copying;
        await process.WaitForExitAsync(cancellationToken);
        return new ProgramResult(process.ExitCode, output.ToArray(), (await error).Trim().ReplaceLineEndings("; "));
    }

    /// <inheritdoc cref="RunAsync"/>
    public static ProgramResult Run(ProcessStartInfo start, byte[]? input = null) =>
        RunAsync(start, input ?? [], CancellationToken.None).GetAwaiter().GetResult();

    internal static IEnumerable<string> FoldersIn(string? path) =>
        (path ?? "").Split(Path.PathSeparator).Select(static folder => folder.Trim('"')).Where(Path.IsPathFullyQualified);

    /// <returns>An absolute path; null if no folder has that name.</returns>
    internal static string? Find(string program, IEnumerable<string> folders)
    {
        // .NET tries only .exe, and tools such as npm are .cmd files.
        string[] extensions =
            Os.IsUnix ? [""] : [.. (Environment.GetEnvironmentVariable("PATHEXT") ?? ".COM;.EXE;.BAT;.CMD").Split(';'), ""];
        bool isPath = Path.GetFileName(program) != program;
        IEnumerable<string> candidates = isPath ? [Path.GetFullPath(program)] : folders.Select(folder => Path.Join(folder, program));
        return candidates.SelectMany(path => extensions.Select(extension => path + extension)).FirstOrDefault(CanRun)
            ?? (isPath ? Path.GetFullPath(program) : null);
    }

    private static bool CanRun(string path) =>
        File.Exists(path) && (!Os.IsUnix || (File.GetUnixFileMode(path) & Executable) != UnixFileMode.None);
}

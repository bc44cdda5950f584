using Etcd.Foundation.Files;

namespace Etcd.Cli;

/// <summary>File errors in Go's words.</summary>
public static class FileProblem
{
    /// <param name="operation">What was tried, e.g. <c>open</c>.</param>
    public static string Describe(string operation, string file, Exception problem)
    {
        string start = $"{operation} {file}: ", cause = CauseOf(file, problem);
        return cause.StartsWith(start, StringComparison.Ordinal) ? cause : start + cause;
    }

    private static string CauseOf(string file, Exception problem) => problem switch
    {
        FileNotFoundException or DirectoryNotFoundException => "no such file or directory",
        UnauthorizedAccessException when Directory.Exists(file) => "is a directory",
        UnauthorizedAccessException => "permission denied",
        InputTooLargeException tooLarge => tooLarge.Reason,
        _ => problem.Message,
    };
}

using Etcd.Foundation.Platform;

namespace Etcd.Cli.Text;

/// <summary>Finds what may name a file and is not UTF-8, where it enters a program. .NET would open or create a file of another name.
/// </summary>
/// <remarks>Each method takes the text of <see cref="RawArguments"/>, and returns null or the reason to reject the command. Only a plain
/// argument is repeated in it, because flags and variables can hold secrets.</remarks>
public static class PathBytes
{
    private const string Fix = "paths and settings must be UTF-8: rename the file or folder, or bind-mount it under such a name";

    private static readonly string[] s_prefixes = ["AWS_", "AZURE_", "GOOGLE_", "VAULT_", "SSL_CERT_", "CFSSL_"];

    /// <summary>Whether it is one of the variables of other software from which our programs take paths.</summary>
    public static bool IsSharedVariable(string name) => name is "TMPDIR" or "CREDENTIALS_DIRECTORY" or "RUNTIME_DIRECTORY"
        || Array.Exists(s_prefixes, prefix => name.StartsWith(prefix, StringComparison.Ordinal));

    /// <summary>For a program none of whose arguments is a key: checks them all, its variables and the working directory.</summary>
    /// <param name="isOwnVariable">Whether the program reads that variable.</param>
    public static string? InProcess(string[] arguments, Func<string, bool>? isOwnVariable = null)
    {
        IReadOnlyList<string> words = RawArguments.Restore(arguments);
        if (words is ["version" or "--version" or "-version" or "--help" or "-help" or "-h"])
            return null;
        for (int i = 0; i < words.Count; i++)
        {
            string? flag = words[i] is ['-', _, ..] ? words[i].Split('=')[0]
                : i > 0 && words[i - 1] is ['-', _, ..] before && !before.Contains('=') ? $"the argument after {before}"
                : null;
            if ((flag is null ? InArguments([words[i]]) : Check(flag, words[i])) is { } problem)
                return problem;
        }
        return InVariables(RawArguments.ReadVariables(), name => IsSharedVariable(name) || isOwnVariable?.Invoke(name) == true)
            ?? InWorkingDirectory();
    }

    public static string? InArguments(IEnumerable<string> arguments) =>
        arguments.FirstOrDefault(GoString.HasRawBytes) is { } word ? Check($"the argument {GoString.Quote(word)}", word) : null;

    /// <param name="notPaths">The flags that hold keys or credentials.</param>
    public static string? InFlags(FlagSet flags, IReadOnlyList<string> notPaths) => flags.All
        .Where(flag => flag.IsChanged && !notPaths.Contains(flag.Name))
        .SelectMany(static flag => flag.Values.Select(value => Check($"--{flag.Name}", value)))
        .FirstOrDefault(static problem => problem is not null);

    /// <param name="isRead">Whether the command reads that variable. The others may hold any bytes.</param>
    public static string? InVariables(IReadOnlyDictionary<string, string> variables, Func<string, bool> isRead) => variables
        .Where(variable => GoString.HasRawBytes(variable.Value) && isRead(variable.Key))
        .Select(static variable => Check($"the variable {variable.Key}", variable.Value))
        .FirstOrDefault();

    /// <summary>.NET makes every relative path absolute with its own, changed spelling of the working directory.</summary>
    public static string? InWorkingDirectory()
    {
        string folder;
        try
        {
            folder = Directory.GetCurrentDirectory();
        }
        catch (Exception gone) when (gone is IOException or UnauthorizedAccessException)
        {
            return null; // Relative paths fail by themselves.
        }
        return Os.IsLinux && folder.Contains('\ufffd') && FileStatus.IdentityOf(folder) != FileStatus.IdentityOf(".")
            ? $"the name of the working directory, {folder}, is not UTF-8; run this in another folder, or rename that one"
            : null;
    }

    private static string? Check(string what, string value) => GoString.HasRawBytes(value) ? $"{what} is not UTF-8; {Fix}" : null;
}

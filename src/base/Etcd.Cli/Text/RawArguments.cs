using Etcd.Foundation.Files;
using Etcd.Foundation.Platform;

namespace Etcd.Cli.Text;

/// <summary>The command line and the environment as bytes, see <see cref="GoString"/>. .NET has replaced what is not UTF-8, but keys need
/// not be UTF-8, and a changed path names another file.</summary>
public static class RawArguments
{
    private const char Replaced = '\ufffd';

    /// <summary>The same arguments with their original bytes.</summary>
    public static IReadOnlyList<string> Restore(string[] arguments)
    {
        if (!Array.Exists(arguments, static argument => argument.Contains(Replaced)))
            return arguments;
        // The program's own name, and perhaps its host's, come first.
        return ReadWords("cmdline") is { } words && words.Count >= arguments.Length ? words[^arguments.Length..] : arguments;
    }

    /// <summary>The variables of this process with their original bytes.</summary>
    public static Dictionary<string, string> ReadVariables()
    {
        Dictionary<string, string> variables = ProcessVariables.ReadAll();
        string[] changed = [.. variables.Where(static each => each.Key.Contains(Replaced) || each.Value.Contains(Replaced))
            .Select(static each => each.Key)];
        if (changed.Length == 0 || ReadWords("environ") is not { } words)
            return variables;
        foreach (string name in changed)
            variables.Remove(name);
        foreach (string word in words)
        {
            if (word.Split('=', 2) is [var name, var value])
                variables.TryAdd(name, value);
        }
        return variables;
    }

    /// <returns>Null where the system does not show the file.</returns>
    private static List<string>? ReadWords(string name)
    {
        try
        {
            return [.. GoString.Decode(InputLimit.SystemFile.Read($"/proc/self/{name}")).Split('\0').SkipLast(1)];
        }
        catch (Exception hidden) when (hidden is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}

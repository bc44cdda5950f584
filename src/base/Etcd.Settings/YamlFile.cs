using System.Globalization;
using Etcd.Foundation.Files;
using YamlDotNet.Core;

namespace Etcd.Settings;

/// <summary>Reads the YAML (or JSON) file of <c>--config-file</c>.</summary>
public static class YamlFile
{
    /// <param name="root">Null if the file has no settings.</param>
    /// <returns>Null, or why the file cannot be used: its path, the line and the fix.</returns>
    public static string? Read(string path, out YamlMap? root)
    {
        root = null;
        string content = "";
        try
        {
            content = TextFile.Read(path);
            YamlItem? document = YamlReader.Read(content);
            if (document is null or YamlText { IsNull: true } or YamlMap { Pairs: [] })
                return null;
            root = document as YamlMap;
            return root is not null ? null : $"{path} {FindStrayCharacter(content) ?? $"line {document.Line}: {NotSettings(document)}"}";
        }
        catch (YamlLimitException limit)
        {
            return $"{path} line {limit.Start.Line}: {limit.Message}";
        }
        catch (YamlException) when (FindStrayCharacter(content) is { } stray)
        {
            return $"{path} {stray}";
        }
        catch (YamlException exception)
        {
            return $"{path} line {exception.Start.Line}: {exception.Message.TrimEnd('.')}; "
                + (IsAboutAnEscape(exception)
                    ? "put a value with backslashes, such as a path of Windows, in single quotes"
                    : "indent with spaces, write 'key: value', and put values with special characters in quotes");
        }
        catch (Exception exception) when (exception is TextEncodingException or IOException or UnauthorizedAccessException)
        {
            return DescribeUnreadable(path, exception);
        }
    }

    /// <summary>In double quotes, the <c>\U</c> of <c>C:\Users</c> begins a character's hexadecimal code.</summary>
    private static bool IsAboutAnEscape(YamlException exception) =>
        exception.Message.Contains("escape", StringComparison.Ordinal)
        || exception.Message.Contains("hexadecimal", StringComparison.Ordinal);

    internal static string DescribeUnreadable(string path, Exception exception) => exception switch
    {
        TextEncodingException => $"{path}: {exception.Message}",
        InputTooLargeException => exception.Message,
        FileNotFoundException or DirectoryNotFoundException => $"open {path}: no such file or directory",
        _ when AccessProblem.FindForReading(path) is { } problem => $"open {path}: permission denied: {problem.Reason}",
        _ => $"open {path}: {exception.Message.TrimEnd('.')}",
    };

    /// <summary>Looks for what editors and web pages leave in a file. The YAML reader blames another line for it, or none.</summary>
    /// <returns>The first such line, with cause and fix; null if there is none.</returns>
    public static string? FindStrayCharacter(string content)
    {
        foreach ((int index, string line) in content.Split('\n').Index())
        {
            string? problem = line.TrimStart(' ') switch
            {
                ['#', ..] => null,
                ['\t', ..] => "is indented with a tab, which YAML does not allow; use spaces",
                ['`', '`', '`', ..] => "is the fence of a Markdown code block; remove it",
                var text when text.StartsWith('\u00a0') || text.Contains(":\u00a0", StringComparison.Ordinal) =>
                    "has a no-break space (U+00A0), as text copied from a web page does; replace it with a space",
                _ => null,
            };
            if (problem is not null)
                return string.Create(CultureInfo.InvariantCulture, $"line {index + 1} {problem}");
        }
        return null;
    }

    private static string NotSettings(YamlItem root) =>
        root is YamlText { Value: var text } && text.StartsWith("ETCD_", StringComparison.Ordinal)
            ? "this is an environment file, not YAML; name it in EnvironmentFile= of the unit, or export its lines, instead of --config-file"
            : "expected settings as 'key: value' lines";
}

using Etcd.Foundation.Files;

namespace Etcd.Archive.Stores.S3;

/// <summary>The settings of AWS's config file that its other tools follow and its SDK for .NET does not.</summary>
/// <param name="CaBundle"><c>ca_bundle</c>.</param>
/// <param name="AddressingStyle"><c>addressing_style</c>, below <c>s3</c>.</param>
internal sealed record AwsProfile(string? CaBundle, string? AddressingStyle)
{
    /// <summary>Also hands AWS_DEFAULT_PROFILE to the SDK, which knows only AWS_PROFILE.</summary>
    public static AwsProfile Select()
    {
        if (Variable("AWS_PROFILE") is null && Variable("AWS_DEFAULT_PROFILE") is { } chosen)
            Environment.SetEnvironmentVariable("AWS_PROFILE", chosen);
        string path = ExpandHome(Variable("AWS_CONFIG_FILE") ?? "~/.aws/config");
        return Parse(File.Exists(path) ? InputLimit.Settings.ReadLines(path) : [], Variable("AWS_PROFILE") ?? "default");
    }

    /// <summary>Removes the white space around AWS's variables before the SDK reads them. A Secret that was made with echo ends with a
    /// line break.</summary>
    /// <exception cref="ArchiveException">A credential has a line break inside.</exception>
    public static void TrimVariables()
    {
        foreach (string name in Environment.GetEnvironmentVariables().Keys)
        {
            if (name.StartsWith("AWS_", StringComparison.Ordinal) && Variable(name) is { } value && value != value.Trim())
                Environment.SetEnvironmentVariable(name, value.Trim());
        }
        foreach (string name in (string[])["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN"])
        {
            if (Variable(name)?.Any(char.IsControl) == true)
            {
                throw new ArchiveException(
                    ArchiveError.Unavailable, $"{name} has a line break or another control character inside", "write it on one line");
            }
        }
    }

    public static string? Variable(string name) => Environment.GetEnvironmentVariable(name) is { Length: > 0 } value ? value : null;

    internal static AwsProfile Parse(IEnumerable<string> lines, string name)
    {
        var found = new AwsProfile(null, null);
        (bool isChosen, int? s3Indent) = (false, null);
        foreach (string line in lines)
        {
            string text = line.Trim();
            if (text.StartsWith('['))
            {
                string[] title = text[1..].Split(']')[0]
                    .Split([' ', '\t'], 2, StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
                isChosen = (title is ["profile", var named] ? named.Trim('"') : title is ["default"] ? "default" : null) == name;
                s3Indent = null;
            }
            else if (isChosen && text is not ['#' or ';', ..] && text.Split('=', 2, StringSplitOptions.TrimEntries) is [var key, var value])
            {
                int indent = line.Length - line.TrimStart().Length;
                if (indent > s3Indent)
                {
                    found = key == "addressing_style" ? found with { AddressingStyle = value } : found;
                    continue;
                }
                s3Indent = key == "s3" ? indent : null;
                found = key == "ca_bundle" && value.Length > 0 ? found with { CaBundle = ExpandHome(value) } : found;
            }
        }
        return found;
    }

    private static string ExpandHome(string path) =>
        path.StartsWith("~/", StringComparison.Ordinal)
            ? Environment.GetFolderPath(Environment.SpecialFolder.UserProfile) + path[1..]
            : path;
}

using Etcd.Foundation.Files;
using static Etcd.Archive.Stores.Buckets.BucketErrors;

namespace Etcd.Archive.Stores.Rest;

/// <summary>Reads the variables and files that hold a cloud's addresses and credentials.</summary>
internal static class CloudSettings
{
    /// <summary>Drops the white space around the value, because a Secret that was made with echo ends with a line break.</summary>
    /// <returns>Null if the variable is empty or not set.</returns>
    public static string? Variable(string name) => Environment.GetEnvironmentVariable(name)?.Trim() is [_, ..] value ? value : null;

    /// <param name="setting">The name of the setting that has the path.</param>
    public static string ReadFile(string setting, string path)
    {
        // People put a key or a token into the variable instead of its file's name, and the error must not print that.
        if (path.Length > 255 || path.AsSpan().ContainsAny('{', '\n', '\0'))
            throw Unavailable($"{setting} does not hold the path of a file", "write the credentials into a file, and give its path there");
        try
        {
            return TextFile.Read(path).Trim() is [_, ..] text
                ? text
                : throw Unavailable($"{setting}={path} is empty", "put the credentials into that file");
        }
        catch (Exception error) when (error is TextEncodingException or IOException or UnauthorizedAccessException)
        {
            throw Unavailable($"cannot read {setting}={path}: {OneLine(error.Message)}", "put the file there, readable for this user");
        }
    }
}

using Etcd.Foundation;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Platform;

namespace Etcd.Archive.Stores;

/// <param name="Cloud">Null for a folder.</param>
/// <param name="Bucket">Empty for a folder.</param>
/// <param name="Path">The folder; or the prefix in the bucket, which is empty or ends with a slash.</param>
internal sealed record ArchiveUrl(Cloud? Cloud, string Bucket, string Path)
{
    private const string FileScheme = "file://";
    private const string Forms = "write file:///absolute/path, s3://bucket/prefix, azblob://container/prefix or gs://bucket/prefix";

    public static ArchiveUrl Parse(string url)
    {
        // Secret keys contain slashes, so the @ is looked for in the whole URL, and not only in its host.
        bool isLocal = IsAbsolute(url.StartsWith(FileScheme, StringComparison.Ordinal) ? url[FileScheme.Length..] : url);
        Cloud meant = Cloud.MeantBy(url);
        if (!isLocal && url.Contains('@', StringComparison.Ordinal))
            throw Malformed("the archive's URL contains a user name or password", $"write {meant.Form}, and set {meant.LoginVariables}");
        if (url.AsSpan().ContainsAny('?', '#') || url.Any(char.IsControl))
            throw Malformed("the archive's URL contains ?, # or a control character", isLocal ? Forms : meant.Advice);
        if (url.StartsWith(FileScheme, StringComparison.Ordinal))
            return ParseFolder(url);
        if (url.StartsWith(meant.Scheme, StringComparison.Ordinal))
            return ParseBucket(url, meant);
        // One of Azure's connection strings has its key after an equals sign.
        throw Malformed(
            $"\"{(url.Split('=') is [var start, _, ..] ? $"{start}={Secrets.Hidden}" : url)}\" is not the URL of an archive",
            isLocal ? ShellLine.Of($"write {FileScheme + url}")
            : meant != Cloud.S3 || url.StartsWith("http", StringComparison.Ordinal) ? meant.Advice
            : Forms);
    }

    /// <summary>On Windows, a drive or a network share may follow the scheme directly, as in <c>file://C:\backups</c>.</summary>
    private static bool IsAbsolute(string path) => path.StartsWith('/') || System.IO.Path.IsPathFullyQualified(path);

    private static ArchiveUrl ParseFolder(string url)
    {
        string path = Uri.UnescapeDataString(url[FileScheme.Length..]);
        if (!IsAbsolute(path) || path.Any(char.IsControl))
            throw Malformed($"{url} does not name an absolute path", "write three slashes, as in file:///var/backups/etcd");
        string full = System.IO.Path.GetFullPath(FileUrl.ToLocalPath(path));
        return new ArchiveUrl(null, "", System.IO.Path.TrimEndingDirectorySeparator(full));
    }

    private static ArchiveUrl ParseBucket(string url, Cloud cloud)
    {
        string[] parts = url[cloud.Scheme.Length..].TrimEnd('/').Split('/');
        string bucket = parts[0];
        if (bucket.Length < 3 || !bucket.All(static letter => char.IsAsciiLetterOrDigit(letter) || letter is '.' or '-' or '_'))
        {
            // What follows a colon may be a password.
            throw Malformed(
                "the archive's URL does not begin with the name of a bucket: three or more letters, digits, dots and hyphens",
                cloud.Advice);
        }
        if (cloud == Cloud.Azure && bucket.Any(static letter => letter is '.' or '_' || char.IsAsciiLetterUpper(letter)))
            throw Malformed($"{bucket} is not the name of a container, which has lower-case letters, digits and hyphens", cloud.Advice);
        if (parts.Any(static part => part is "" or "." or ".."))
            throw Malformed($"the prefix of {url} has an empty part, . or ..", $"write {cloud.Form} with single slashes");
        return new ArchiveUrl(cloud, bucket, string.Concat(parts.Skip(1).Select(static part => part + "/")));
    }

    private static ArchiveException Malformed(string message, string fix) => new(ArchiveError.Rejected, message, fix);
}

namespace Etcd.Archive.Stores;

/// <param name="Bucket">Null for a folder.</param>
/// <param name="Path">The folder; or the prefix in the bucket, which is empty or ends with a slash.</param>
internal sealed record ArchiveUrl(string? Bucket, string Path)
{
    private const string FileScheme = "file://", S3Scheme = "s3://";
    private const string Forms = "write file:///absolute/path or s3://bucket/prefix";

    public static ArchiveUrl Parse(string url)
    {
        // Secret keys contain slashes, so the @ is looked for in the whole URL, and not only in its host.
        bool isLocal = url.StartsWith(FileScheme + "/", StringComparison.Ordinal) || url.StartsWith('/');
        if (!isLocal && url.Contains('@', StringComparison.Ordinal))
        {
            throw Malformed(
                "the archive's URL contains a user name or password",
                "write s3://bucket/prefix, and set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
        }
        if (url.AsSpan().ContainsAny('?', '#') || url.Any(char.IsControl))
        {
            throw Malformed(
                "the archive's URL contains ?, # or a control character",
                $"{Forms}; a bucket's server and region are set by AWS_ENDPOINT_URL and AWS_REGION");
        }
        if (url.StartsWith(FileScheme, StringComparison.Ordinal))
            return ParseFolder(url);
        if (url.StartsWith(S3Scheme, StringComparison.Ordinal))
            return ParseBucket(url);
        throw Malformed(
            $"\"{url}\" is not the URL of an archive",
            isLocal ? $"write {FileScheme}{url}"
            : url.StartsWith("http", StringComparison.Ordinal) ? "write s3://bucket/prefix, and set AWS_ENDPOINT_URL to the server's URL"
            : Forms);
    }

    private static ArchiveUrl ParseFolder(string url)
    {
        string path = Uri.UnescapeDataString(url[FileScheme.Length..]);
        if (!path.StartsWith('/') || path.Any(char.IsControl))
            throw Malformed($"{url} does not name an absolute path", "write three slashes, as in file:///var/backups/etcd");
        string full = System.IO.Path.GetFullPath(OperatingSystem.IsWindows() ? path[1..] : path);
        return new ArchiveUrl(null, System.IO.Path.TrimEndingDirectorySeparator(full));
    }

    private static ArchiveUrl ParseBucket(string url)
    {
        string[] parts = url[S3Scheme.Length..].TrimEnd('/').Split('/');
        string bucket = parts[0];
        if (bucket.Length < 3 || !bucket.All(static letter => char.IsAsciiLetterOrDigit(letter) || letter is '.' or '-' or '_'))
        {
            // What follows a colon may be a password.
            throw Malformed(
                "the archive's URL does not begin with the name of a bucket: three or more letters, digits, dots and hyphens",
                "write s3://bucket/prefix; a server other than AWS's is set by AWS_ENDPOINT_URL");
        }
        if (parts.Any(static part => part is "" or "." or ".."))
            throw Malformed($"the prefix of {url} has an empty part, . or ..", "write s3://bucket/prefix with single slashes");
        return new ArchiveUrl(bucket, string.Concat(parts.Skip(1).Select(static part => part + "/")));
    }

    private static ArchiveException Malformed(string message, string fix) => new(ArchiveError.Rejected, message, fix);
}

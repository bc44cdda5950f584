namespace Etcd.TestKit;

/// <summary>A copy of a file that shows whether any program has read it.</summary>
public sealed class WatchedFile
{
    private static readonly DateTime s_longAgo = new(2001, 1, 1, 0, 0, 0, DateTimeKind.Utc);

    public WatchedFile(string original, string path)
    {
        File.Copy(original, Path = path);
        File.SetLastAccessTimeUtc(path, s_longAgo);
    }

    public string Path { get; }

    /// <summary>Only once, because it reads the file.</summary>
    public void AssertUnread()
    {
        Assert.Equal(s_longAgo, File.GetLastAccessTimeUtc(Path));
        File.ReadAllBytes(Path);
        Assert.SkipWhen(File.GetLastAccessTimeUtc(Path) == s_longAgo, "this file system does not note when a file is read");
    }
}

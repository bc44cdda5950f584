namespace Etcd.Foundation.Platform;

/// <summary>The paths in <c>file:</c> URLs.</summary>
public static class FileUrl
{
    /// <summary>Removes the slash that a URL has before a drive of Windows, as in <c>file:///C:/etcd</c>.</summary>
    public static string ToLocalPath(string path) => !Os.IsUnix && path is ['/', _, ':', ..] ? path[1..] : path;
}

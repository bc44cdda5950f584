namespace Etcd.Foundation.Platform;

/// <summary>Looks for a library's file. Loading the library would succeed for one that this process has loaded and that is gone.</summary>
public static class SharedLibraries
{
    private static readonly string[] s_folders =
        ["/usr/lib/x86_64-linux-gnu", "/usr/lib/aarch64-linux-gnu", "/usr/lib64", "/usr/lib", "/usr/local/lib", "/lib64", "/lib"];

    /// <summary>Whether it is in one of the folders in which distributions install libraries.</summary>
    public static bool IsInstalled(string name) => s_folders.Any(folder => FileStatus.Read(Path.Join(folder, name)) is not null);
}

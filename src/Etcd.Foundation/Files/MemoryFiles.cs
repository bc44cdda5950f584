namespace Etcd.Foundation.Files;

/// <summary>Tells the files that a power cut erases from those on a disk.</summary>
public static class MemoryFiles
{
    private const long Tmpfs = 0x01021994, Ramfs = 0x858458f6, Pipes = 0x50495045;

    /// <summary>Whether a path leads to a pipe or into a file system in memory. False if that is not known.</summary>
    public static bool Has(string path) => OperatingSystem.IsLinux() && FreeSpace.TypeOf(path) is Tmpfs or Ramfs or Pipes;
}

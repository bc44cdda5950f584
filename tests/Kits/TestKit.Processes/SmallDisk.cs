namespace Etcd.TestKit.Processes;

/// <summary>A small file system of one member's own, which can be full.</summary>
public sealed class SmallDisk : IDisposable
{
    // The log alone takes two segments of 64 MB.
    private const string Size = "size=400m";

    private readonly string _ballast;

    public SmallDisk(string path)
    {
        Path = path;
        _ballast = System.IO.Path.Combine(path, "ballast");
        Directory.CreateDirectory(path);
        Mount("mount", "-t", "tmpfs", "-o", Size, "etcd-test", path).Succeeded();
    }

    public string Path { get; }

    public long UsedMegabytes => new DriveInfo(Path) is var drive ? (drive.TotalSize - drive.TotalFreeSpace) >> 20 : 0;

    /// <summary>Takes all the room that is left.</summary>
    public void Fill()
    {
        byte[] block = new byte[1 << 20];
        using var file = new FileStream(_ballast, FileMode.Append, FileAccess.Write, FileShare.Read, bufferSize: 0);
        for (int bytes = block.Length; bytes >= 512; bytes /= 2)
        {
            try
            {
                while (true)
                    file.Write(block, 0, bytes);
            }
            catch (IOException)
            {
                // No room for a piece of this size: a smaller one may fit.
            }
        }
    }

    public void MakeRoom() => File.Delete(_ballast);

    public void Dispose() => Mount("umount", "--lazy", Path);

    private static ToolResult Mount(string program, params string[] arguments) => RealTool.Run("/usr/bin/env", [program, .. arguments]);
}

using Etcd.TestKit;

namespace FileSystems;

/// <summary>A small file system of a chosen kind, mounted for one test. The test is skipped where the machine cannot mount it.</summary>
internal sealed class Volume : IDisposable
{
    private const long Bytes = 640 << 20;

    private readonly TempDirectory _folder = new();
    private readonly Stack<string> _mounts = new();

    /// <param name="kind">As in <c>/proc/filesystems</c>, or "thin" for an ext4 whose device runs out of space first.</param>
    public Volume(string kind)
    {
        try
        {
            RealTool.RequirePrivileges("only root can mount a file system");
            Path = Mount(kind);
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    public string Path { get; }

    /// <summary>The file that fills the volume. For an overlay it is in the file system underneath.</summary>
    private string Ballast => System.IO.Path.Combine(_mounts.Last(), "ballast");

    public string Combine(string name) => System.IO.Path.Combine(Path, name);

    /// <summary>Takes all the space that is left.</summary>
    public void Fill()
    {
        foreach (string block in (string[])["1M", "4k"])
        {
            ToolResult filling = Run("dd", "if=/dev/zero", $"of={Ballast}", $"bs={block}", "oflag=append", "conv=notrunc,fsync");
            Assert.Contains("No space left", filling.Error, StringComparison.Ordinal);
        }
    }

    public void MakeRoom()
    {
        File.Delete(Ballast);
        Run("sync", "--file-system", Path); // Btrfs frees the space with its next commit.
    }

    public void Dispose()
    {
        while (_mounts.TryPop(out string? mount))
            Run("umount", "--lazy", mount);
        _folder.Dispose();
    }

    private static ToolResult Run(params string[] command) => RealTool.Run("/usr/bin/env", ["LC_ALL=C", .. command]);

    private string Mount(string kind)
    {
        string path = Directory.CreateDirectory(_folder.Combine(kind)).FullName;
        string[] command = kind switch
        {
            "tmpfs" => ["mount", "-t", "tmpfs", "-o", $"size={Bytes}", "etcd-test"],
            "thin" => ["mount", "-o", "loop,noinit_itable", MakeThinImage()],
            "overlay" => ["mount", "-t", "overlay", "-o", MakeLayers(), "etcd-test"],
            "fuse" => [RealTool.Require("fuse-overlayfs", "fuse-overlayfs"), "-o", MakeLayers()],
            "xfs" => ["mount", "-o", "loop", MakeImage(RealTool.Require("mkfs.xfs", "xfsprogs"))],
            "btrfs" => ["mount", "-o", "loop", MakeImage(RealTool.Require("mkfs.btrfs", "btrfs-progs"))],
            _ => ["mount", "-o", "loop", MakeImage(RealTool.Require("mkfs.ext4", "e2fsprogs"))],
        };
        ToolResult mounting = Run([.. command, path]);
        Assert.SkipUnless(mounting.ExitCode == 0, $"this machine cannot mount {kind}: {mounting.Error}");
        _mounts.Push(path);
        return path;
    }

    /// <returns>The mount options of an overlay whose layers are on a tmpfs.</returns>
    private string MakeLayers()
    {
        string below = Mount("tmpfs");
        string[] layers = ["lowerdir", "upperdir", "workdir"];
        return string.Join(',', layers.Select(layer => $"{layer}={Directory.CreateDirectory($"{below}/{layer}").FullName}"));
    }

    private string MakeThinImage()
    {
        string image = $"{Mount("tmpfs")}/image";
        Run(RealTool.Require("mkfs.ext4", "e2fsprogs"), "-q", "-b", "4096", image, "1G").Succeeded();
        // The tables and the journal get their space, so that only writes of data fail.
        Run("fallocate", "--length", "64M", image).Succeeded();
        Run("fallocate", "--offset", "512M", "--length", "34M", image).Succeeded();
        return image;
    }

    private string MakeImage(string mkfs)
    {
        string image = _folder.Combine("image");
        using (FileStream file = File.Create(image))
            file.SetLength(Bytes);
        Run(mkfs, "-q", image).Succeeded();
        return image;
    }
}

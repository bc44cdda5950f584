using System.ComponentModel;
using System.Runtime.InteropServices;
using Etcd.TestKit;
using Etcd.TestKit.Disks;
using Microsoft.Win32.SafeHandles;

namespace ClusterFaults.Hosts;

/// <summary>An ext4 file system of one member's own, whose syncs can be delayed, and which loses unsynced writes in a power cut.</summary>
/// <remarks>Its image is a file in a second ext4, whose page cache plays the drive's write cache. So writes with <c>O_DIRECT</c> are lost
/// too, unless a sync has flushed the drive. The test is skipped where the machine cannot mount an image.</remarks>
internal sealed partial class VolatileDisk : IDisposable
{
    // The images are sparse.
    private const long Bytes = 2L << 30;

    private readonly string _path, _drive;

    public VolatileDisk(string path)
    {
        (_path, _drive) = (path, $"{path}.drive");
        Format(DriveImage, 2 * Bytes);
        ToolResult mounting = MountDrive();
        Assert.SkipUnless(mounting.ExitCode == 0, $"this machine cannot mount an image: {mounting.Error}");
        Format(Image, Bytes);
        Mount(Image, _path, "barrier").Succeeded();
    }

    public SyncDelayer Syncs { get; } = new();

    private string DriveImage => $"{_drive}.image";

    private string Image => Path.Combine(_drive, "image");

    /// <summary>Drops what was not synced, and mounts what is left. The member must have been killed.</summary>
    public void LosePower()
    {
        // Both are opened first, because nothing can be opened on a drive without power.
        using (SafeFileHandle onDrive = OpenFileIn(_drive), onImage = OpenFileIn(_path))
        {
            ShutDown(onDrive);
            ShutDown(onImage);
        }
        Unmount(_path);
        Unmount(_drive);
        MountDrive().Succeeded();
        Mount(Image, _path, "barrier").Succeeded();
        Syncs.Heal();
    }

    public void Dispose() => Run("umount", "--lazy", _path, _drive);

    /// <summary>Without barriers, because the real disk keeps its power.</summary>
    private ToolResult MountDrive() => Mount(DriveImage, _drive, "nobarrier");

    private static void Format(string image, long bytes)
    {
        using (FileStream file = File.Create(image))
            file.SetLength(bytes);
        Run(RealTool.Require("mkfs.ext4", "e2fsprogs"), "-q", "-N", "1024", "-E", "lazy_journal_init", image).Succeeded();
    }

    /// <summary>The journal's timer is set to an hour, so that it does not save what the member has not synced.</summary>
    private static ToolResult Mount(string image, string path, string option) =>
        Run("mount", "-t", "ext4", "-o", $"loop,noinit_itable,commit=3600,{option}", image, Directory.CreateDirectory(path).FullName);

    private static void Unmount(string path)
    {
        // A loop device may release its image a moment after it was unmounted.
        Wait.Until(() => Run("umount", path).ExitCode == 0, $"{path} stays busy");
        // `ip netns exec` has given the other members copies of the mount. Deleting the mount point unmounts those too.
        Directory.Delete(path);
    }

    private static SafeFileHandle OpenFileIn(string path) => File.OpenHandle($"{path}/power", FileMode.OpenOrCreate, FileAccess.Write);

    /// <summary>Makes the file's file system stop writing at once, as xfstests does for a power cut.</summary>
    private static void ShutDown(SafeFileHandle file)
    {
        const uint Ext4Shutdown = 0x8004587d, WithoutFlushingTheJournal = 2;
        if (Control(file, Ext4Shutdown, WithoutFlushingTheJournal) != 0)
            throw new Win32Exception();
    }

    private static ToolResult Run(params string[] command) => RealTool.Run("/usr/bin/env", command);

    [LibraryImport("libc", EntryPoint = "ioctl", SetLastError = true)]
    private static partial int Control(SafeFileHandle file, nuint request, in uint flags);
}

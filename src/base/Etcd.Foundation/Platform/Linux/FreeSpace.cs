namespace Etcd.Foundation.Platform;

/// <summary>What <c>statfs</c> says about a file system on 64-bit Linux, and what that means for this process.</summary>
/// <param name="Type">The file system's magic number.</param>
/// <param name="FreeBlocks">With those that are reserved.</param>
/// <param name="AvailableBlocks">Free for any user.</param>
public readonly unsafe record struct FreeSpace(long Type, long BlockBytes, long Blocks, long FreeBlocks, long AvailableBlocks)
{
    /// <summary>The <see cref="Type"/> of ext2, ext3 and ext4.</summary>
    public const long Ext = 0xEF53;

    private const long Xfs = 0x58465342;

    private static readonly Lazy<bool> s_isRoot = new(IsRootOfTheMachine);

    /// <summary>Bytes that this process can still write where a directory is; null if the system does not say.</summary>
    public static long? Of(string directory)
    {
        // struct statfs: type, block size, blocks, free, available, files, free files, id, name length, fragment size, ...
        long* status = stackalloc long[16];
        // Without blocks, as ramfs and some FUSE drivers, there is no limit to tell.
        if (!TryRead(directory, status) || status[2] == 0)
            return null;
        return new FreeSpace(status[0], status[9] > 0 ? status[9] : status[1], status[2], status[3], status[4]).BytesFor(s_isRoot.Value);
    }

    /// <summary>Whether a directory is on ext4 or XFS. File systems that copy on write need room for each write.</summary>
    public static bool OverwritesInPlace(string directory) => TypeOf(directory) is Ext or Xfs;

    public static bool MayCompress(string directory)
    {
        const long Btrfs = 0x9123683E, Zfs = 0x2FC12FC1, Bcachefs = 0xCA451A4E;
        return TypeOf(directory) is Btrfs or Zfs or Bcachefs;
    }

    internal static long? TypeOf(string directory)
    {
        long* status = stackalloc long[16];
        return TryRead(directory, status) ? status[0] : null;
    }

    private static bool TryRead(string directory, long* status) =>
        Os.IsLinux && Environment.Is64BitProcess && LinuxLibc.statfs(directory, status) == 0;

    /// <summary>Root may use the reserved blocks of ext4, except those that the file system keeps for itself. Elsewhere the blocks that
    /// are free and not available are nobody's: btrfs counts there what only metadata can use.</summary>
    public long BytesFor(bool isRoot)
    {
        const long MostKeptBlocks = 4096, KeptShare = 50;
        long blocks = isRoot && Type == Ext ? FreeBlocks - Math.Min(Blocks / KeptShare, MostKeptBlocks) : 0;
        return long.CreateSaturating((Int128)Math.Max(blocks, AvailableBlocks) * BlockBytes);
    }

    // Root in a user namespace is an ordinary user to the file system.
    private static bool IsRootOfTheMachine()
    {
        try
        {
            return Environment.IsPrivilegedProcess && File.ReadLines("/proc/self/uid_map")
                .Any(static line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries) is ["0", "0", _]);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return true; // A kernel without user namespaces.
        }
    }
}

using System.Globalization;
using System.Runtime.InteropServices;

namespace Etcd.Foundation.Platform;

/// <summary>Whose a file is, what it is, and what its owner lets others do with it.</summary>
/// <param name="UserId">Of the owner.</param>
/// <param name="Mode">Type and permissions, as <c>stat</c> gives them.</param>
public readonly unsafe record struct FileStatus(uint UserId, int Mode)
{
    private const int TypeMask = 0xF000, Socket = 0xC000, Pipe = 0x1000, CharacterDevice = 0x2000;
    private const int CurrentDirectory = -100; // AT_FDCWD
    private const int OfDescriptor = 0x1000, AskTheServer = 0x2000; // AT_EMPTY_PATH, AT_STATX_FORCE_SYNC
    private const uint BasicFields = 0x7FF; // STATX_BASIC_STATS
    private const int StatusBytes = 256, UserOffset = 20, GroupOffset = 24, ModeOffset = 28, InodeOffset = 32, DeviceOffset = 136;

    public uint GroupId { get; internal init; }

    public bool IsSocket => (Mode & TypeMask) == Socket;

    /// <summary>A pipe, a socket or a device like a terminal: it has no length and no positions.</summary>
    public bool IsStream => (Mode & TypeMask) is Socket or Pipe or CharacterDevice;

    public UnixFileMode Permissions => (UnixFileMode)(Mode & 0xFFF);

    /// <summary>The owner's name, or number where it has none.</summary>
    public string Owner => UserName(UserId);

    /// <summary>The group's name, or number where it has none.</summary>
    public string Group => NameIn("/etc/group", GroupId);

    /// <summary>The user that this process acts as.</summary>
    public static string CurrentUser => Os.IsLinux ? UserName(Libc.geteuid()) : Environment.UserName;

    /// <returns>Null if the file is not there, or the system does not say.</returns>
    public static FileStatus? Read(string path) =>
        Os.IsLinux ? Read(CurrentDirectory, path, 0) : Os.IsUnix ? RuntimeStat.Read(path) : null;

    /// <summary>As <see cref="IsStream"/>, and also for the devices and pipes of Windows, such as <c>NUL</c>.</summary>
    public static bool IsStreamAt(string path) => Os.IsUnix
        ? Read(path) is { IsStream: true }
        : !string.IsNullOrWhiteSpace(path) && Path.GetFullPath(path) is ['\\', '\\', '.', '\\', _, not ':', ..];

    /// <summary>What tells a file or folder from a copy under the same name.</summary>
    /// <returns>Null if it is not there, or the system does not say.</returns>
    public static (ulong Device, ulong Inode)? IdentityOf(string path) => IdentityOf(CurrentDirectory, path, 0);

    /// <summary>What changes with each write to a file, or when its path leads to another, also if the size and the date are kept.
    /// </summary>
    /// <returns>Null if it is not there, or the system does not say.</returns>
    public static (ulong Inode, long Bytes, DateTime ChangedAt)? VersionOf(string path)
    {
        const int SizeOffset = 40, ChangeSecondsOffset = 96, ChangeNanosecondsOffset = 104;
        byte* status = stackalloc byte[StatusBytes];
        if (!Os.IsLinux || LinuxLibc.statx(CurrentDirectory, path, 0, BasicFields, status) != 0)
            return null;
        long ticks =
            (*(long*)(status + ChangeSecondsOffset) * TimeSpan.TicksPerSecond) + (*(uint*)(status + ChangeNanosecondsOffset) / 100);
        return (*(ulong*)(status + InodeOffset), *(long*)(status + SizeOffset), DateTime.UnixEpoch.AddTicks(ticks));
    }

    internal static (ulong Device, ulong Inode)? IdentityOf(SafeHandle file) =>
        IdentityOf((int)file.DangerousGetHandle(), "", OfDescriptor);

    private static (ulong Device, ulong Inode)? IdentityOf(int folder, string path, int flags)
    {
        byte* status = stackalloc byte[StatusBytes];
        return Os.IsLinux && LinuxLibc.statx(folder, path, flags, BasicFields, status) == 0
            ? (*(ulong*)(status + DeviceOffset), *(ulong*)(status + InodeOffset))
            : null;
    }

    internal static FileStatus? Read(SafeHandle file) => Read((int)file.DangerousGetHandle(), "", OfDescriptor);

    private static FileStatus? Read(int folder, string path, int flags)
    {
        if (!Os.IsLinux)
            return null;
        byte* status = stackalloc byte[StatusBytes];
        return LinuxLibc.statx(folder, path, flags, BasicFields, status) == 0
            ? new FileStatus(*(uint*)(status + UserOffset), *(ushort*)(status + ModeOffset)) { GroupId = *(uint*)(status + GroupOffset) }
            : null;
    }

    /// <summary>Whether the last link to an open file is gone; false if the system does not say.</summary>
    internal static bool HasNoName(SafeHandle file) => CountNames((int)file.DangerousGetHandle(), "", OfDescriptor) == 0;

    /// <summary>Asks the server of a network file system; false if the system does not say.</summary>
    internal static bool HasTwoNames(string path) => CountNames(CurrentDirectory, path, AskTheServer) == 2;

    /// <summary>Whether this process may do all that a mask of <c>access</c> names.</summary>
    /// <returns>0, or the number of the error.</returns>
    internal static int CheckAccess(string path, int mode) => Os.IsUnix && Libc.access(path, mode) != 0 ? Errno.Last : 0;

    private static uint? CountNames(int folder, string path, int flags)
    {
        const int LinksOffset = 16;
        byte* status = stackalloc byte[StatusBytes];
        return Os.IsLinux && LinuxLibc.statx(folder, path, flags, BasicFields, status) == 0 ? *(uint*)(status + LinksOffset) : null;
    }

    /// <summary>Whether a path leads to an open file; true if the system does not say.</summary>
    internal static bool IsAt(SafeHandle file, string path) => IdentityOf(file) is not { } open || IdentityOf(path)?.Inode == open.Inode;

    /// <summary>macOS keeps its users elsewhere than in that file.</summary>
    private static string UserName(uint id) =>
        Os.IsUnix && !Os.IsLinux && id == Libc.geteuid() ? Environment.UserName : NameIn("/etc/passwd", id);

    private static string NameIn(string table, uint id)
    {
        string number = id.ToString(CultureInfo.InvariantCulture);
        try
        {
            // name:password:id:…
            return File.ReadLines(table).Select(static line => line.Split(':')).FirstOrDefault(entry => entry.Length > 2 && entry[2] == number)?[0] ?? number;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return number; // Containers often have no such file.
        }
    }
}

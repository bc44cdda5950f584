using System.Globalization;
using System.Runtime.InteropServices;
using System.Runtime.Versioning;

namespace Etcd.Foundation.Platform;

/// <summary>The user and the group that a file belongs to.</summary>
public readonly record struct FileOwner(uint UserId, uint GroupId)
{
    /// <summary>Only root may give files away.</summary>
    public static bool CanBeSet => Os.IsUnix && Libc.geteuid() == 0;

    public bool IsCurrentUser => Os.IsUnix && Libc.geteuid() == UserId;

    /// <summary>The user's name, or number where it has none.</summary>
    public string Name => new FileStatus(UserId, Mode: 0).Owner;

    /// <summary>Whether this process may give its files to that group. Ask first, because a unit with
    /// <c>SystemCallFilter=~@privileged</c> kills a program that tries.</summary>
    [UnsupportedOSPlatform("windows")]
    public static bool CanSetGroup(uint group)
    {
        uint[] groups = new uint[Math.Max(Libc.getgroups(0, []), 0)];
        return CanBeSet || Libc.getegid() == group || (Libc.getgroups(groups.Length, groups) > 0 && groups.Contains(group));
    }

    /// <returns>Null if the file is not there, or the system does not say.</returns>
    public static FileOwner? Of(string path) => FileStatus.Read(path) is { } status ? new FileOwner(status.UserId, status.GroupId) : null;

    /// <param name="user">A name or a number.</param>
    /// <returns>With the user's primary group; null if <c>/etc/passwd</c> has no such user.</returns>
    public static FileOwner? Find(string user) =>
        File.Exists("/etc/passwd")
        && File.ReadLines("/etc/passwd").Select(static line => line.Split(':'))
            .FirstOrDefault(entry => entry.Length > 3 && (entry[0] == user || entry[2] == user)) is { } found
        && uint.TryParse(found[2], CultureInfo.InvariantCulture, out uint userId)
        && uint.TryParse(found[3], CultureInfo.InvariantCulture, out uint groupId)
            ? new FileOwner(userId, groupId)
            : null;

    /// <summary>Of a link, the link itself changes its owner.</summary>
    /// <exception cref="IOException">The system refuses.</exception>
    public void Take(string path)
    {
        if (!Os.IsUnix)
            throw new IOException($"chown {Name} {path}: Windows has no such owners");
        if (Libc.lchown(path, UserId, GroupId) != 0)
            throw new IOException($"chown {Name} {path}: {Marshal.GetLastPInvokeErrorMessage()}");
    }
}

using Etcd.Foundation.Platform;

namespace Etcd.App.Commands.Service;

/// <summary>Lets a member's user enter a folder that is closed to others, and keeps it closed to them.</summary>
internal static class SettingsFolder
{
    /// <returns>False if the folder belongs to a third group, which it would have to be taken from.</returns>
    public static bool TryAdmit(string folder, FileOwner user)
    {
        if (!Os.IsUnix || FileOwner.Of(folder) is not { } owner || owner.UserId == user.UserId)
            return true;
        UnixFileMode mode = File.GetUnixFileMode(folder);
        if (mode.HasFlag(owner.GroupId == user.GroupId ? UnixFileMode.GroupExecute : UnixFileMode.OtherExecute))
            return true;
        if (owner.GroupId != 0 && owner.GroupId != user.GroupId)
            return false;
        File.SetUnixFileMode(folder, (mode | UnixFileMode.GroupExecute) & ~UnixFileMode.GroupWrite);
        // The dot follows a link.
        (owner with { GroupId = user.GroupId }).Take($"{folder}/.");
        return true;
    }
}

using Etcd.Foundation.Platform;
using Etcd.Restoring.Offline;
using Etcd.Settings;

namespace Etcdutl.Restore;

/// <summary>Decides to which user a member's new data belongs.</summary>
internal static class DataOwner
{
    /// <summary>Of the data directory, or of the nearest directory above it that exists. Ask before anything is made there.</summary>
    public static FileOwner? OfPlace(string path) => Path.Exists(path) ? FileOwner.Of(path) : OfPlace(Path.GetDirectoryName(path)!);

    /// <returns>Null if the files stay with the user who runs this.</returns>
    public static FileOwner? Choose(ServiceUnit? unit, string? oldMember, FileOwner? placeOwner)
    {
        FileOwner? known = (oldMember is null ? null : FileOwner.Of(oldMember))
            ?? (unit is { User.Length: > 0 } ? FileOwner.Find(unit.User) : null);
        if (FileOwner.CanBeSet)
            return (known ?? placeOwner) is { IsCurrentUser: false } other ? other : null;
        return known is { IsCurrentUser: false } owner
            ? throw new OfflineException($"the member's data must belong to user {owner.Name}", $"run this as {owner.Name}, or as root")
            : null;
    }
}

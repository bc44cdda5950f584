using Etcd.Store.AtRest;

namespace Etcd.Restoring.Offline;

/// <summary>The folders of a member.</summary>
/// <param name="Snap">Database and snapshots.</param>
/// <param name="Wal">The log.</param>
public sealed record MemberFolders(string Snap, string Wal)
{
    public string Database => Path.Combine(Snap, MemberLayout.Database);

    /// <param name="dataDirectory"><c>--data-dir</c>.</param>
    /// <param name="walDirectory"><c>--wal-dir</c>; empty if the log is in the data directory.</param>
    public static MemberFolders Of(string dataDirectory, string walDirectory = "")
    {
        string member = Path.Combine(dataDirectory, MemberLayout.Member);
        return new MemberFolders(
            Path.Combine(member, MemberLayout.Snap), walDirectory.Length > 0 ? walDirectory : Path.Combine(member, MemberLayout.Wal));
    }
}
